package plugin

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// changeFlags are what mint and revoke have in common.
type changeFlags struct {
	id, dryRun string
	revision   int64
}

func (f *changeFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.id, "if-id", "", "Proceed only if the newest history entry has this ID. Recommended for scripts.")
	cmd.Flags().Int64Var(&f.revision, "if-revision", 0, "Proceed only if the newest history entry has this revision. 0 requires that the account Secret does not exist.")
	cmd.Flags().StringVar(&f.dryRun, "dry-run", "none", `Must be "none" or "server". With "server", run all checks and change nothing.`)
}

// preconditions returns nil if no flag sets one.
func (f *changeFlags) preconditions(cmd *cobra.Command) *v1alpha1.Preconditions {
	var p v1alpha1.Preconditions
	if cmd.Flags().Changed("if-id") {
		p.ID = &f.id
	}
	if cmd.Flags().Changed("if-revision") {
		p.Revision = &f.revision
	}
	if p == (v1alpha1.Preconditions{}) {
		return nil
	}
	return &p
}

// open is what the flags ask for, and a connection to ask it on.
func (f *changeFlags) open(cmd *cobra.Command, c *connection, subresource, argument string) (*client, call, *v1alpha1.Preconditions, error) {
	preconditions := f.preconditions(cmd)
	a := call{credential: credentialName(argument), subresource: subresource, dryRun: f.dryRun == "server", conditional: preconditions != nil}
	switch {
	case cmd.Flags().Changed("if-id") && f.id == "": // a script's unset variable must not mean "whatever it is"
		return nil, a, nil, usage("--if-id must not be empty")
	case f.dryRun != "none" && f.dryRun != "server":
		return nil, a, nil, usage("--dry-run must be server or none, not %q", f.dryRun)
	case f.revision < 0:
		return nil, a, nil, usage("--if-revision must not be negative")
	}
	client, err := c.open()
	if err != nil {
		return nil, a, nil, err
	}
	a.namespace, a.clusterFlags = client.namespace, client.clusterFlags
	return client, a, preconditions, nil
}

func newRevoke(c *connection) *cobra.Command {
	var flags changeFlags
	var yes bool
	var ifOlder ageLimit
	cmd := &cobra.Command{
		Use:   "revoke NAME",
		Short: "Invalidate a password",
		Long: `Replace the password with a random one that is never shown. To restore access,
mint a new password.

The old password stops working once the database applies the change. Open
connections may survive. Without a terminal, --yes is required.

--if-older exits with code 0 if the password is newer, revoked or never issued,
and with 5 if its age is unknown or it changed while the command ran. A migrated
or directly written password is revoked once that change is old enough.`,
		Example: `  kubectl credentials revoke postgres-orders.app
  kubectl credentials revoke postgres-orders.app --yes --if-id "$id"
  kubectl credentials revoke postgres-orders.oncall --yes --if-older 8h
  kubectl credentials revoke postgres-orders.app --dry-run=server`,
		Args:              oneName,
		ValidArgsFunction: c.complete,
		RunE: func(cmd *cobra.Command, args []string) error {
			client, a, preconditions, err := flags.open(cmd, c, v1alpha1.RevokeSubresource, args[0])
			if err != nil {
				return err
			}
			if !yes && !a.dryRun && !c.terminal.interactive {
				return usage("cannot confirm without a terminal: pass --yes to revoke %s", printable.Name(a.credential))
			}
			if ifOlder.text != "" {
				if preconditions, err = client.ifOverdue(cmd.Context(), c.terminal, a, ifOlder); preconditions == nil {
					return err
				}
			}
			client.warnOfClients(cmd.Context(), c.terminal, a, yes)
			if !yes && !a.dryRun {
				question := fmt.Sprintf("Revoke the password of %s in %s? Clients that use it will be locked out.", printable.Name(a.credential), printable.Name(a.namespace))
				if err := confirm(cmd.Context(), c.terminal, question); err != nil {
					return err
				}
			}
			status, err := client.typed.Revoke(cmd.Context(), a.credential, api.ChangeOptions{Preconditions: preconditions, DryRun: a.dryRun})
			switch {
			case err != nil:
				return client.explain(cmd.Context(), a, err)
			case a.dryRun:
				sayDryRun(c.terminal, a, "the password would be revoked", v1alpha1.MintStatus{Username: status.Username, Revision: status.Revision})
				return nil
			}
			c.terminal.say("Revoked the password for %s of %s in %s.", printable.Name(status.Username), printable.Name(a.credential), printable.Name(a.namespace))
			c.terminal.say("It stops working once the database applies the change. Open connections may survive.")
			c.terminal.sayHistory(a)
			return nil
		},
	}
	flags.add(cmd)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "Skip the confirmation prompt.")
	cmd.Flags().Var(&ifOlder, "if-older", "Revoke only if the password is older than this, such as 8h or 30d.")
	cmd.MarkFlagsMutuallyExclusive("if-older", "if-id")
	cmd.MarkFlagsMutuallyExclusive("if-older", "if-revision")
	return cmd
}

// ifOverdue returns preconditions that hold only for the overdue password that it read, or nil if it must not be revoked.
func (c *client) ifOverdue(ctx context.Context, t terminal, a call, limit ageLimit) (*v1alpha1.Preconditions, error) {
	current, err := c.credential(ctx, a.credential)
	if err != nil {
		return nil, err
	}
	name, password := printable.Name(a.credential), current.Status.Password
	switch known := ageOf(&current); {
	case known.overdue(t.now(), limit.Duration):
		return api.Unchanged(&current), nil
	case known.State == v1alpha1.AgeUnknown:
		err := fmt.Errorf("the age of the password of %s is unknown", a.credential)
		return nil, &failure{err: err, code: exitConflict, hint: "Nothing was changed. To revoke it now, omit --if-older. See " + a.history()}
	case known.State == v1alpha1.AgeKnown:
		t.say("The password of %s is %s old, not older than %s. Nothing was changed.", name, age(t.now(), known.Changed), limit.text)
	default:
		t.say("%s has no password to revoke (%s). Nothing was changed.", name, printable.Name(password.Origin))
		if password.Origin == v1alpha1.OriginRevoked && password.Waiting != "" {
			t.say("Warning: %s", printable.Escape(password.Waiting))
		}
	}
	return nil, nil
}

// confirm asks a question on the terminal, and gives up when the context ends.
func confirm(ctx context.Context, t terminal, question string) error {
	if cli.Confirm(ctx, t.in, t.err, question) {
		return nil
	}
	return other("", "not confirmed, nothing was changed")
}

func (c *client) mint(ctx context.Context, a call, preconditions *v1alpha1.Preconditions) (v1alpha1.MintStatus, error) {
	status, err := c.typed.Mint(ctx, a.credential, api.ChangeOptions{Preconditions: preconditions, DryRun: a.dryRun})
	if err != nil {
		return status, c.explain(ctx, a, err)
	}
	return status, nil
}

func sayDryRun(t terminal, a call, would string, answer v1alpha1.MintStatus) {
	fmt.Fprintf(t.err, "Dry run: for user %s of %s in %s, %s", printable.Name(answer.Username), printable.Name(a.credential), printable.Name(a.namespace), would)
	if answer.Revision > 0 {
		fmt.Fprintf(t.err, ", as revision %d", answer.Revision)
	}
	fmt.Fprintln(t.err, ". Nothing was changed.")
}
