package plugin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/kms/wire"
)

// kmsPatience is how long a new password is offered to a KMS that does not take it.
const kmsPatience = 5 * time.Minute

// A vault is the path of a KMS that a password goes to, without anybody seeing it. Beside the password, NAME, lies the id
// of the operation that made it, NAME.id.
type vault struct {
	written, credentials string // the flags
	requireTLS           bool
	address              string
	scope                wire.Scope
	who                  wire.Credentials
}

func (v *vault) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&v.written, "to-kms", "", "Store the password under NAME in the KMS at ADDRESS/PATH[?env=ENV] instead of showing it. An https:// address uses TLS on port 9999.")
	cmd.Flags().StringVar(&v.credentials, "kms-credentials", "", "For --to-kms: a directory, such as a mounted Secret, with any of tls.crt, tls.key, ca.crt and clientId.")
	cmd.Flags().BoolVar(&v.requireTLS, "require-tls", false, "For --to-kms: use TLS even without certificates in --kms-credentials, trusting the system's CAs.")
}

func (v *vault) wanted() bool { return v.written != "" }

func (v *vault) check(cmd *cobra.Command, m *minting) error {
	flags := cmd.Flags()
	switch {
	case flags.Changed("to-kms") && !v.wanted():
		return usage("--to-kms must not be empty")
	case !v.wanted() && v.credentials != "":
		return usage("--kms-credentials requires --to-kms")
	case !v.wanted() && v.requireTLS:
		return usage("--require-tls requires --to-kms")
	case !v.wanted():
		return nil
	case m.toFile != "" || m.form.name != "":
		return usage("--to-kms cannot be combined with --to-file or -o")
	}
	written := v.written
	if !strings.Contains(written, "://") {
		written = "zap://" + written
	}
	u, err := url.Parse(written)
	if err == nil {
		v.address, err = wire.Address(u.Scheme + "://" + u.Host)
	}
	if err != nil || strings.Trim(u.Path, "/") == "" {
		return usage("--to-kms %q must be ADDRESS/PATH, such as kms.kms:9999/tenant-acme", v.written)
	}
	v.scope = wire.Scope{Path: strings.TrimSuffix(u.Path, "/"), Env: "default"}
	if env := u.Query().Get("env"); env != "" {
		v.scope.Env = env
	}
	if err := v.readCredentials(); err != nil {
		return err
	}
	if v.who.TLS == nil && (v.requireTLS || u.Scheme == "https") {
		v.who.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return nil
}

func (v *vault) readCredentials() error {
	if v.credentials == "" {
		return nil
	}
	data := map[string][]byte{}
	for _, name := range []string{wire.CertificateKey, wire.PrivateKeyKey, wire.AuthorityKey, wire.ClientIDKey} {
		text, err := os.ReadFile(filepath.Join(v.credentials, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return usage("--kms-credentials: %v", err)
		}
		data[name] = text
	}
	var err error
	if v.who, err = wire.ReadCredentials(data); err != nil {
		return usage("--kms-credentials %s: %v", v.credentials, err)
	}
	if v.who.TLS == nil && v.who.NodeID == "" {
		return usage("--kms-credentials %s: must contain tls.crt and tls.key, ca.crt or clientId", v.credentials)
	}
	return nil
}

// fill mints a password into the KMS, unless that has the current one and no flag asks for a rotation.
func (v *vault) fill(ctx context.Context, m *minting, c *client, t terminal, a call, preconditions *v1alpha1.Preconditions) error {
	firstOnly := m.origin == v1alpha1.OriginNotIssued
	rotate := !firstOnly && (m.yes || m.origin != "" || preconditions != nil)
	state, err := v.inspect(ctx, c, a)
	switch {
	case err != nil:
		return err
	case state.current && !rotate:
		state.sayCurrent(t, a)
		return nil
	case firstOnly && state.newest != "" && state.origin != m.origin:
		return v.missing(a, state.newest, fmt.Errorf("the password of %s is %s, and the KMS does not have it", printable.Name(a.credential), printable.Name(state.origin)))
	}
	// Write the ID back unchanged, so that a caller who cannot write to the KMS changes no password.
	if err := v.open(ctx, func(c *wire.Conn) error { return c.Put(v.scope, a.credential+".id", state.storedID) }); err != nil {
		return v.unwilling(err)
	}
	if len(state.storedID) > 0 && !state.current {
		fmt.Fprintf(t.err, "The KMS does not have the current password of %s.\n", printable.Name(a.credential))
	}
	answer, _, err := m.mint(ctx, c, t, a, preconditions)
	if f := (*failure)(nil); !rotate && errors.As(err, &f) && f.code == exitConflict { // a concurrent run may have stored it
		if state, err := v.inspect(ctx, c, a); err == nil && state.current {
			state.sayCurrent(t, a)
			return nil
		}
	}
	if err != nil {
		return err
	}
	if a.dryRun {
		sayDryRun(t, a, "a new password would be generated and stored in the KMS", answer)
		return nil
	}
	if answer.Password == "" || answer.ID == "" {
		return other(a.unknown(), "the server's response has no password")
	}
	if err := v.deliver(ctx, a.credential, answer); err != nil {
		return v.missing(a, answer.ID, fmt.Errorf("the password was changed, but could not be stored in the KMS: %w", err))
	}
	t.say("New password for %s of %s in %s, stored in the KMS as %s in %s. Nobody has seen it.",
		printable.Name(answer.Username), printable.Name(a.credential), printable.Name(a.namespace), printable.Name(a.credential), printable.Name(v.scope.Path))
	t.sayHistory(a)
	return nil
}

// A kmsState compares an account with what the KMS holds for it.
type kmsState struct {
	origin, newest string // of the account's password; empty if it has no Secret
	storedID       []byte
	current        bool // the KMS has a password, and it is of the newest operation
}

func (v *vault) inspect(ctx context.Context, c *client, a call) (kmsState, error) {
	present, err := c.credential(ctx, a.credential)
	if err != nil && !apierrors.IsNotFound(err) {
		return kmsState{}, err
	}
	s := kmsState{origin: present.Status.Password.Origin}
	if len(present.Status.History) > 0 {
		s.newest = present.Status.History[0].ID
	}
	err = v.open(ctx, func(c *wire.Conn) (err error) {
		if s.storedID, err = c.Get(v.scope, a.credential+".id"); err != nil || s.newest == "" || string(s.storedID) != s.newest {
			return err
		}
		password, err := c.Get(v.scope, a.credential)
		s.current = len(password) > 0
		return err
	})
	if err != nil && !errors.Is(err, wire.ErrNotFound) {
		return s, v.unwilling(err)
	}
	return s, nil
}

func (s kmsState) sayCurrent(t terminal, a call) {
	fmt.Fprintf(t.err, "The KMS has the current password of %s (operation %s). Nothing was changed.\n", printable.Name(a.credential), printable.Name(s.newest))
}

// deliver puts the password and then its operation's id, again and again while the KMS does not take them.
func (v *vault) deliver(ctx context.Context, credential string, answer v1alpha1.MintStatus) error {
	ctx, cancel := context.WithTimeout(ctx, kmsPatience)
	defer cancel()
	for pause := time.Second; ; pause = min(2*pause, 15*time.Second) {
		err := v.open(ctx, func(c *wire.Conn) error {
			if err := c.Put(v.scope, credential, []byte(answer.Password)); err != nil {
				return err
			}
			return c.Put(v.scope, credential+".id", []byte(answer.ID))
		})
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}

func (v *vault) open(ctx context.Context, do func(*wire.Conn) error) error {
	c, err := wire.Dial(ctx, v.address, v.who)
	if err != nil {
		return err
	}
	defer c.Close()
	return do(c)
}

// unwilling is the failure where the KMS takes nothing, before anything was minted.
func (v *vault) unwilling(err error) error {
	f := other("Nothing was changed.", "the KMS at %s: %w", v.address, err)
	if v.who.TLS != nil {
		f = other("Nothing was changed.", "the KMS at %s, over TLS: %w", v.address, err)
	}
	f.code = exitLater
	if errors.Is(err, wire.ErrForbidden) {
		f.code = exitRefused
	}
	return f
}

// missing is the failure where a password was made that the KMS does not have, and so nobody.
func (v *vault) missing(a call, id string, err error) error {
	words := []string{"mint", a.credential, "--if-id", id, "--to-kms", v.written}
	if v.credentials != "" {
		words = append(words, "--kms-credentials", v.credentials)
	}
	if v.requireTLS {
		words = append(words, "--require-tls")
	}
	f := other("To replace it, run: "+a.command(words...), "%w", err)
	f.code = exitConflict
	return f
}
