package plugin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// firstMints is how often a mint that replaces no password in use is asked for when somebody else was faster: the read
// may have been stale. A 409 says that nothing was written.
const firstMints = 3

// reserved is the room made in a file for what will stand there: names have at most 1,024 bytes, and no format makes more than
// six of one.
const reserved = 16 << 10

// betweenFirstMints is the time between two of them, in which the mint server learns of the other's write.
const betweenFirstMints = 300 * time.Millisecond

var origins = []string{v1alpha1.OriginNotIssued, v1alpha1.OriginMigrated, v1alpha1.OriginMinted, v1alpha1.OriginRevoked}

// A minting is one command `mint`, as its flags say.
type minting struct {
	changeFlags
	form
	origin string // of the password to replace; empty: any
	toFile string // empty: standard output
	vault  vault  // instead of both
	yes    bool

	unlessSwitched bool
	login          loginFlags
	timeout        time.Duration // of the login check
}

func newMint(c *connection) *cobra.Command {
	var m minting
	cmd := &cobra.Command{
		Use:     "mint NAME",
		Aliases: []string{"rotate"},
		Short:   "Generate a new password and show it once",
		Long: `Generate a new password and show it once. It cannot be retrieved later.

The old password stops working once the database applies the new one. If the old
password may be in use, the command asks for confirmation. In scripts, use:
  --if-origin NotIssued   only if no password was ever issued
  --if-id ID              only if ID is still the newest history entry
  --yes                   unconditionally
To rotate without locking clients out, use switch.

With --address the command delivers the password, then waits until it logs in.

With --to-kms the password is stored in a KMS and never shown. If the KMS
already has the current password, nothing changes, unless --yes, --if-id or an
--if-origin other than NotIssued asks for a rotation.

Only the password goes to standard output; messages go to standard error.`,
		Example: `  kubectl credentials mint postgres-orders.app
  PGPASSWORD=$(kubectl credentials mint postgres-orders.app --if-origin NotIssued) psql -h HOST -U app
  kubectl credentials mint postgres-orders.app --to-file password
  kubectl credentials mint postgres-orders.app --yes -o secret | kubectl apply --server-side -f -
  kubectl credentials mint postgres-orders.app --yes -o pgpass --host HOST --to-file ~/.pgpass-orders
  kubectl credentials mint postgres-orders.app --if-origin NotIssued --to-kms kms.kms:9999/tenant-acme
  kubectl credentials mint postgres-orders.app --dry-run=server`,
		Args:              oneName,
		ValidArgsFunction: c.complete,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.CalledAs() == "rotate" {
				fmt.Fprintln(c.terminal.err, "Note: rotate is an alias of mint, which locks out clients of the old password. To rotate without an outage, use switch.")
			}
			if err := m.check(cmd, c.terminal); err != nil {
				return err
			}
			client, a, preconditions, err := m.open(cmd, c, v1alpha1.MintSubresource, args[0])
			if err != nil {
				return err
			}
			if m.unlessSwitched {
				if err := client.refuseSwitched(cmd.Context(), a); err != nil {
					return err
				}
			}
			if m.vault.wanted() {
				return m.vault.fill(cmd.Context(), &m, client, c.terminal, a, preconditions)
			}
			return m.run(cmd.Context(), client, c.terminal, a, preconditions)
		},
	}
	m.changeFlags.add(cmd)
	m.form.add(cmd)
	m.vault.add(cmd)
	m.login.Add(cmd)
	flags := cmd.Flags()
	flags.DurationVar(&m.timeout, "timeout", 3*time.Minute, "Time limit for the login check.")
	flags.StringVar(&m.origin, "if-origin", "", "Proceed only if the current password has this origin: "+strings.Join(origins, ", ")+".")
	flags.StringVar(&m.toFile, "to-file", "", "Write to a new file with mode 0600 instead of standard output.")
	flags.BoolVarP(&m.yes, "yes", "y", false, "Replace a password that may be in use without asking.")
	flags.BoolVar(&m.unlessSwitched, "unless-switched", false, "Exit with code 5 if a switch rotates this login. Lists the namespace's Secrets.")
	_ = cmd.RegisterFlagCompletionFunc("if-origin", cobra.FixedCompletions(origins, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func (m *minting) check(cmd *cobra.Command, t terminal) error {
	flags := cmd.Flags()
	switch {
	case flags.Changed("if-origin") && !slices.Contains(origins, m.origin):
		return usage("--if-origin must be one of %s, not %q", strings.Join(origins, ", "), m.origin)
	case flags.Changed("to-file") && m.toFile == "":
		return usage("--to-file must not be empty")
	case m.toFile == "-":
		return usage("--to-file must name a file: omit it for standard output, or use ./- for a file named -")
	case t.nowhere && m.toFile == "" && !m.vault.wanted() && m.dryRun != "server":
		return usage("standard output is closed or %s, so the password would be lost: use --to-file, or revoke to discard it", os.DevNull)
	case m.onScreen(t) && !t.interactive:
		return usage("standard output is a terminal, but the session is not interactive: use --to-file or a pipe")
	}
	if err := m.form.check(cmd); err != nil {
		return err
	}
	if err := m.checkLoginFlags(cmd); err != nil {
		return err
	}
	return m.vault.check(cmd, m)
}

// onScreen reports whether the password goes to a terminal.
func (m *minting) onScreen(t terminal) bool {
	return t.screen != nil && m.toFile == "" && !m.vault.wanted() && m.dryRun != "server"
}

// run makes ready what the password goes to, and then asks for it.
func (m *minting) run(ctx context.Context, c *client, t terminal, a call, preconditions *v1alpha1.Preconditions) error {
	account, err := m.prepareLogin(ctx, c, a.credential)
	if err != nil {
		return err
	}
	var file *os.File
	var kept bool
	if m.toFile != "" {
		file, err = os.OpenFile(m.toFile, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600) // it never follows or replaces what is there
		if errors.Is(err, os.ErrExist) {
			return other("Nothing was changed. Choose another file name.", "%s already exists", m.toFile)
		}
		if err != nil {
			return other("Nothing was changed.", "creating the password file: %w", err)
		}
		defer func() {
			if _ = file.Close(); !kept {
				_ = os.Remove(m.toFile)
			}
		}()
		_, err = file.Write(bytes.Repeat([]byte("\n"), reserved)) // a full disk fails before a password is changed
		if err := errors.Join(err, file.Sync()); err != nil {
			return other("Nothing was changed.", "reserving space for the password in %s: %w", m.toFile, err)
		}
	}
	answer, r, err := m.mint(ctx, c, t, a, preconditions)
	if err != nil {
		return err
	}
	if a.dryRun {
		sayDryRun(t, a, "a new password would be generated", answer)
		return nil
	}
	if err := m.deliver(ctx, t, a, answer, file); err != nil {
		return err
	}
	kept = true
	where := "shown only once"
	if m.toFile != "" {
		where = "written to " + printable.Escape(m.toFile)
	}
	t.say("New password for %s of %s in %s, %s.", printable.Name(answer.Username), printable.Name(a.credential), printable.Name(a.namespace), where)
	if r.first {
		t.say("It works once the database applies it.")
	} else {
		t.say("The old one stops working once the database applies the new one.")
	}
	t.sayHistory(a)
	if account == nil {
		return nil
	}
	return m.awaitLogin(ctx, t, account, answer)
}

// deliver writes the answer to where it was asked for. Nothing here quotes the password.
func (m *minting) deliver(ctx context.Context, t terminal, a call, answer v1alpha1.MintStatus, file *os.File) error {
	const lost = "The password was changed but not delivered: mint again."
	text, err := m.form.write(a, answer)
	if err != nil {
		return other(lost, "writing it as %s: %w", m.form.name, err)
	}
	switch {
	case file != nil:
		if m.form.name == "" { // a Secret made from the file would hold the line break, too
			text = answer.Password
		}
		_, err = file.WriteAt([]byte(text), 0)
		err = errors.Join(err, file.Truncate(int64(len(text))), file.Sync())
	case t.screen != nil:
		err = t.screen.show(ctx, text)
	default:
		_, err = io.WriteString(t.out, text)
	}
	if err != nil {
		return other(lost, "writing the password: %w", err)
	}
	return nil
}

// mint finds out what is replaced, asks whoever has to be asked, and mints.
func (m *minting) mint(ctx context.Context, c *client, t terminal, a call, given *v1alpha1.Preconditions) (v1alpha1.MintStatus, replacement, error) {
	for tries := 1; ; tries++ {
		r, err := m.replace(ctx, c, t, a, given)
		if err != nil {
			return v1alpha1.MintStatus{}, r, err
		}
		a.conditional = a.conditional || r.preconditions != nil
		if tries == 1 && hasRotation(&r.current) {
			warnOfRotation(t, a, &r.current)
		} else if tries == 1 && !r.unused {
			wasRead := r.current.Name != ""
			c.warnOfClients(ctx, t, a, m.yes || wasRead)
		}
		if err := m.ask(ctx, c, t, a, r); err != nil {
			return v1alpha1.MintStatus{}, r, err
		}
		answer, err := c.mint(ctx, a, r.preconditions)
		if !r.unused || !apierrors.IsConflict(err) || tries == firstMints {
			return answer, r, err
		}
		select {
		case <-time.After(betweenFirstMints):
		case <-ctx.Done():
			return v1alpha1.MintStatus{}, r, err
		}
	}
}

// ask asks whether clients may be locked out, and for a key where the password is shown. A dry run comes before: whoever may
// not mint is told so, and not asked.
func (m *minting) ask(ctx context.Context, c *client, t terminal, a call, r replacement) error {
	if r.inUse == "" && !m.onScreen(t) {
		return nil
	}
	rehearsed := a
	rehearsed.dryRun = true
	if _, err := c.mint(ctx, rehearsed, r.preconditions); err != nil {
		return err
	}
	if r.inUse != "" {
		if err := confirmMint(ctx, t, a, r.inUse); err != nil {
			return err
		}
	}
	if m.onScreen(t) {
		if err := t.screen.ready(ctx); err != nil {
			return other("", "no key was pressed, nothing was changed: %w", err)
		}
	}
	return nil
}
