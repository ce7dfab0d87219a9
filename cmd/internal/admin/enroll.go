package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// enrolFlags say as whom namespaces are enrolled, and in which cluster.
type enrolFlags struct {
	kubernetes connect.ClusterFlags
	dryRun     bool
	binds      bool   // the command grants permissions to the identities
	output     string // if set, stdout is reserved for manifests
}

func (f *enrolFlags) Bind(flags *pflag.FlagSet) {
	f.kubernetes.BindPerson(flags)
	f.kubernetes.BindDeprecatedIdentities(flags)
	flags.BoolVar(&f.dryRun, "dry-run", false, "validate the changes on the server without applying them")
}

func (f *enrolFlags) open(ctx context.Context) (*enrolment.Enroller, error) {
	c, err := f.kubernetes.Connect("enroll")
	if err != nil {
		return nil, err
	}
	identities, err := f.kubernetes.FindIdentities(ctx, c)
	return &enrolment.Enroller{Client: c.Client, Identities: identities, DryRun: f.dryRun}, err
}

// forEach does something for each namespace, and goes on with the next where it fails.
func (f *enrolFlags) forEach(c *cobra.Command, namespaces []string, do func(*enrolment.Enroller, context.Context, string) ([]enrolment.Change, error)) error {
	e, err := f.open(c.Context())
	if err != nil {
		return err
	}
	if f.binds {
		if err := f.kubernetes.CheckGivenIdentities(c.Context(), e, c.ErrOrStderr()); err != nil {
			return err
		}
	}
	out := c.OutOrStdout()
	if f.output != "" {
		out = c.ErrOrStderr()
	}
	var failures []error
	for _, namespace := range namespaces {
		changes, err := do(e, c.Context(), namespace)
		for _, change := range changes {
			fmt.Fprintf(out, "%s: %s %s%s\n", change.Namespace, printable.Escape(change.Object), printable.Escape(change.Done), f.note())
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

func (f *enrolFlags) note() string {
	if f.dryRun {
		return " (dry run)"
	}
	return ""
}

func enrollCommand() *cobra.Command {
	f := enrolFlags{binds: true}
	var accounts []string
	var add, existing bool
	c := &cobra.Command{
		Use:   "enroll NAMESPACE…",
		Short: "Authorize mintlog to manage the accounts in namespaces",
		Long: `With --accounts, enroll creates Roles that name exactly the Secrets of those
accounts, and removes any wider access. mintlog then serves AccountSets and can
read no other Secret in the namespace. This needs a cluster administrator, and
is limited to 1,000 accounts per cluster. Without --add, the list replaces the
previous one. If an account that is declared or has a Secret would lose its
grant, enroll warns.

Without it, enroll binds the mintlog-mint and mintlog-accounts ClusterRoles.
mintlog then also serves HelmReleases, and can read every Secret there. You need
permission to write RoleBindings in the namespace, and either to bind these
roles or to do what they grant.

The command is idempotent.`,
		Example: `  mintlog enroll shop --accounts orders.blue,orders.green --add
  mintlog enroll shop --accounts orders.reports --add --dry-run -o yaml
  mintlog enroll tenant-acme tenant-beta`,
		Args: func(c *cobra.Command, namespaces []string) error {
			if existing {
				selects := len(namespaces) > 0 || c.Flags().Changed("accounts")
				return cli.Unless(!selects && f.output == "", "--existing takes no namespaces, --accounts or --output")
			}
			if !c.Flags().Changed("accounts") {
				return cmp.Or(someNamespaces(c, namespaces), cli.Unless(!add && f.output == "", "--add and --output require --accounts"))
			}
			if _, err := namedaccess.SecretNames(accounts, accountsecret.Name); err != nil {
				return fmt.Errorf("--accounts: %w", err)
			}
			return someNamespaces(c, namespaces)
		},
		RunE: func(c *cobra.Command, namespaces []string) error {
			if existing {
				return f.rebindExisting(c, add)
			}
			if !c.Flags().Changed("accounts") {
				return f.forEach(c, namespaces, func(e *enrolment.Enroller, ctx context.Context, namespace string) ([]enrolment.Change, error) {
					changes, err := e.Enroll(ctx, namespace)
					if named, _ := namedaccess.Enrolled(ctx, e.Client.RbacV1().Roles(namespace)); err == nil && len(named) > 0 { // reading Roles is optional
						fmt.Fprintf(c.ErrOrStderr(), "warning: %s was enrolled by name, and this grants every Secret in it; to narrow it again, use --accounts with --add\n", namespace)
					}
					return changes, err
				})
			}
			return f.forEach(c, namespaces, func(e *enrolment.Enroller, ctx context.Context, namespace string) ([]enrolment.Change, error) {
				review, err := reviewAccounts(ctx, e, namespace, accounts, add)
				if err != nil {
					return nil, err
				}
				for _, warning := range review.warnings {
					fmt.Fprintln(c.ErrOrStderr(), "warning:", printable.Escape(warning))
				}
				enroll := e.EnrollAccounts
				if add {
					enroll = e.AddAccounts
				}
				changes, err := enroll(ctx, namespace, review.requested)
				if err == nil && f.output != "" {
					err = printNamedAccess(c.OutOrStdout(), e.Identities, namespace, review.granted)
				}
				return changes, err
			})
		},
	}
	f.Bind(c.Flags())
	c.Flags().StringSliceVar(&accounts, "accounts", nil, "grant only the Secrets of these accounts, each as ACCOUNTSET.USER or as the name of its Secret; replaces the previous list")
	c.Flags().BoolVar(&add, "add", false, "keep the accounts that are already granted by name")
	c.Flags().BoolVar(&existing, "existing", false, "bind all enrollments to the installed ServiceAccounts; with --add, keep the former ones for a rollback")
	c.Flags().BoolP("yes", "y", false, "deprecated: has no effect, because enroll does not ask")
	c.Flags().VarP(cli.Text{Value: &f.output, Check: cli.OneOf("yaml")}, "output", "o", "yaml: print the Roles and RoleBindings of --accounts")
	return c
}

func printNamedAccess(out io.Writer, ids enrolment.Identities, namespace string, accounts []string) error {
	secrets, err := namedaccess.SecretNames(accounts, accountsecret.Name)
	if err != nil {
		return err
	}
	subject := func(name string) rbacv1.Subject {
		return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: ids.Namespace, Name: name}
	}
	roles, bindings := namedaccess.Objects(namespace, secrets, subject(ids.Mint), subject(ids.Accounts), subject(ids.Projector))
	return errors.Join(printManifests(out, roles), printManifests(out, bindings))
}

func printManifests[T any](out io.Writer, objects []T) error {
	for _, object := range objects {
		manifest, err := yaml.Marshal(object)
		if err == nil {
			_, err = fmt.Fprintf(out, "---\n%s", manifest)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func someNamespaces(_ *cobra.Command, namespaces []string) error {
	return cli.Unless(len(namespaces) > 0, "name the namespaces")
}

func unenrollCommand() *cobra.Command {
	var f enrolFlags
	c := &cobra.Command{
		Use:   "unenroll NAMESPACE…",
		Short: "Remove mintlog's access to namespaces",
		Long: `unenroll deletes all RoleBindings and Roles that give mintlog access to each
namespace, as a whole or by name. It runs with your permissions.

Account Secrets remain and their passwords keep working. A RoleBinding that
belongs to a chart returns with that chart's next upgrade.`,
		Example: `  mintlog unenroll tenant-acme --dry-run
  mintlog unenroll tenant-acme`,
		Args: someNamespaces,
		RunE: func(c *cobra.Command, namespaces []string) error {
			return f.forEach(c, namespaces, func(e *enrolment.Enroller, ctx context.Context, namespace string) ([]enrolment.Change, error) {
				changes, err := e.Unenroll(ctx, namespace)
				if err != nil {
					return changes, err
				}
				count, err := e.Remaining(ctx, namespace)
				if err == nil {
					fmt.Fprintf(c.OutOrStdout(), "%s: %d account Secrets stay%s\n", namespace, count, f.note())
				}
				return changes, err
			})
		},
	}
	f.Bind(c.Flags())
	return c
}

func enrolledCommand() *cobra.Command {
	var f enrolFlags
	c := &cobra.Command{
		Use:   "enrolled",
		Short: "List the enrolled namespaces",
		Long: `enrolled lists the namespaces in which the mint server or the accounts
controller is bound. GRANTS counts the applications for which the controller
has given the projector access. OTHERS lists any other subject that holds one of
mintlog's roles. SECRETS is "all", or the names that mintlog can read.`,
		Example: `  mintlog enrolled`,
		RunE: func(c *cobra.Command, _ []string) error {
			e, err := f.open(c.Context())
			if err != nil {
				return err
			}
			all, err := e.Enrolled(c.Context())
			if err != nil {
				return err
			}
			if len(all) == 0 {
				fmt.Fprintln(c.ErrOrStderr(), "no namespace is enrolled")
				return nil
			}
			return printEnrolments(c.OutOrStdout(), all)
		},
	}
	f.kubernetes.BindPerson(c.Flags())
	f.kubernetes.BindDeprecatedIdentities(c.Flags())
	return cli.NoArguments(c)
}

func printEnrolments(out io.Writer, all []enrolment.Enrolment) error {
	yes := map[bool]string{true: "yes", false: "no"}
	rows := [][]string{{"NAMESPACE", "MINT", "ACCOUNTS", "GRANTS", "OTHERS", "SECRETS"}}
	for _, n := range all {
		others := cmp.Or(printable.Escape(strings.Join(n.Others, ", ")), "-")
		secrets := "-"
		if n.ByName {
			secrets = cmp.Or(printable.Escape(strings.Join(n.Secrets, ",")), secrets)
		} else if n.Mint || n.Accounts {
			secrets = "all"
		}
		rows = append(rows, []string{n.Namespace, yes[n.Mint], yes[n.Accounts], strconv.Itoa(n.Grants), others, secrets})
	}
	return printable.WriteTable(out, rows)
}
