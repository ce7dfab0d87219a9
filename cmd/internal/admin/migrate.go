package admin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/migrate"
	"github.com/mintlog/mintlog/mint/webhook"
)

// migrateFlags say as whom applications are converted, and which.
type migrateFlags struct {
	kubernetes  connect.ClusterFlags
	definitions []string
	converted   map[string]string
	rotate      []string
	timeout     time.Duration
}

func migrateCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "migrate",
		Short: "Migrate the passwords of existing applications",
		Long: `migrate moves the passwords of existing applications into account Secrets
without changing them. It runs with your own permissions. Every subcommand can
be interrupted and run again.

Without NAMESPACE arguments it covers all enrolled namespaces.`,
		Example: `  mintlog migrate plan
  mintlog migrate convert
  mintlog migrate finish
  mintlog migrate status`,
	}
	var f migrateFlags
	plan := f.command("plan", "Show what convert would do", `plan shows what convert would do for each account. It uses server-side dry runs,
so it also checks your permissions. It lists the platform passwords that tenants
can read.

The exit status is 0 if every account can be converted.`, (*migrate.Migration).Plan)
	convert := f.command("convert", "Create account Secrets from the passwords in use", `convert creates an account Secret with each account's current password, in
stored form. If a password has changed since an earlier run, it converts it
again. It also stops Helm from deleting the legacy Secret.

Anything left out is listed in the namespace's mintlog-migration ConfigMap. The
exit status is 0 if every account has an up-to-date Secret and every legacy
password belongs to an account.`, (*migrate.Migration).Convert)
	finish := f.command("finish", "Remove the plaintext where the new chart runs", `finish removes the plaintext passwords of each application that runs a chart
that reads account Secrets, and hides the remaining ones from tenants. It
removes a password only if it matches the account Secret, or if a later mint or
revoke replaced it.

It waits for upgrades. If a release fails without the passwords in its values,
they are restored. If the new chart is not recognized, give --chart-version.

The exit status is 0 if nothing is left out.`, func(m *migrate.Migration, ctx context.Context) ([]migrate.Note, error) {
		return m.Finish(ctx, f.rotate, f.timeout)
	})
	finish.PreRunE = func(*cobra.Command, []string) error {
		if slices.Contains(f.rotate, "root") {
			return errors.New("--rotate root: not supported, because the database would keep the old password and its pods could not log in")
		}
		return nil
	}
	finish.Example += `
  mintlog migrate finish --chart-version Postgres=0.12.0
  mintlog migrate finish --rotate backup --timeout 1h`
	finish.Flags().StringSliceVar(&f.rotate, "rotate", nil, "have the chart regenerate this platform password, once")
	finish.Flags().DurationVar(&f.timeout, "timeout", 10*time.Minute, "how long to wait for applications that are being upgraded")
	status := f.command("status", "List what is left out, and why", `status lists unconverted accounts, remaining plaintext, and the Roles and values
through which tenants can still read a password. It changes nothing.

The exit status is 0 if nothing is left out.`, (*migrate.Migration).Status)
	undo := f.command("undo", "Revert convert where the old chart still runs", `undo deletes the account Secrets that convert created, unless they have been
minted or revoked since. Applications that may run the new chart keep theirs.`, (*migrate.Migration).Undo)
	for _, one := range []*cobra.Command{finish, status, undo} {
		one.Flags().StringToStringVar(&f.converted, "chart-version", nil, "`KIND=VERSION`: the first chart version that reads account Secrets, compared as a semantic version")
	}
	c.AddCommand(plan, convert, finish, status, undo)
	return c
}

func (f *migrateFlags) command(name, short, long string, do func(*migrate.Migration, context.Context) ([]migrate.Note, error)) *cobra.Command {
	c := &cobra.Command{
		Use: name + " [NAMESPACE…]", Short: short, Long: long, Example: "  mintlog migrate " + name + "\n  mintlog migrate " + name + " tenant-acme",
		RunE: func(c *cobra.Command, namespaces []string) error {
			m, err := f.open(c, namespaces)
			if err != nil {
				return err
			}
			at, stop := printable.Progress(c.ErrOrStderr())
			applications := 0
			tell := func(notes []migrate.Note) {
				for _, n := range notes {
					fmt.Fprintln(c.OutOrStdout(), printable.Escape(n.String()))
				}
			}
			m.Tell = func(notes []migrate.Note) {
				tell(notes)
				applications++
				at("application checks so far: %d", applications)
			}
			left, err := do(m, c.Context())
			stop()
			tell(left)
			switch {
			case errors.Is(err, context.Canceled):
				return errors.New("interrupted: run the command again to continue")
			case err != nil:
				return err
			case len(left) > 0:
				return fmt.Errorf("left out: %d", len(left))
			case applications == 0:
				return errors.New("found no application whose kind has spec.credentials: if the definition is not installed yet, pass it with --definition")
			}
			fmt.Fprintln(c.ErrOrStderr(), "nothing is left out")
			return nil
		},
	}
	f.kubernetes.BindPerson(c.Flags())
	c.Flags().StringArrayVar(&f.definitions, "definition", nil, "`FILE` with an ApplicationDefinition that is not in the cluster yet")
	return c
}

func (f *migrateFlags) open(c *cobra.Command, namespaces []string) (*migrate.Migration, error) {
	if err := migrate.CheckVersions(f.converted); err != nil {
		return nil, fmt.Errorf("--chart-version %w", err)
	}
	cluster, err := f.kubernetes.Connect("migrate")
	if err != nil {
		return nil, err
	}
	m := &migrate.Migration{
		Client: cluster.Client, Objects: cluster.Objects, Definitions: map[string]*informers.Definition{}, Converted: f.converted,
		Webhooks: webhook.New(webhook.Options{}), Random: rand.Reader,
	}
	if m.Namespaces, err = migrate.Enrolled(c.Context(), m.Client, namespaces); err != nil {
		return nil, err
	}
	definitions, err := cluster.List(c.Context(), informers.DefinitionResource, "")
	if err != nil {
		return nil, err
	}
	for _, u := range definitions {
		d := informers.ReadDefinition(u)
		if m.Definitions[d.Kind] != nil {
			d.Err = errors.New("several ApplicationDefinitions define this kind")
		}
		m.Definitions[d.Kind] = d
	}
	for _, path := range f.definitions {
		definitions, err := readDefinitions(c.InOrStdin(), path)
		if err != nil {
			return nil, fmt.Errorf("--definition %s: %w", path, err)
		}
		for _, u := range definitions {
			d := informers.ReadDefinition(u)
			m.Definitions[d.Kind] = d
		}
	}
	for kind := range f.converted {
		if m.Definitions[kind] == nil {
			fmt.Fprintf(c.ErrOrStderr(), "warning: --chart-version names the kind %q, which no ApplicationDefinition defines\n", kind)
		}
	}
	return m, nil
}
