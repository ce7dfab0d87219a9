package plugin

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/common/model"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/plugin/adopt"
)

const adoptHelp = `Move the clients of a database from its owner's login to scheduled rotation.
Name a CloudNativePG Cluster, or the Secret that holds the login of any other
PostgreSQL, MySQL or MariaDB.

The command creates two logins that act as the owner, writes one to a new
Secret, points every workload and CronJob that reads the owner's Secret at it,
and creates a CronJob that runs switch. It prints its plan and asks first. It
ends by running that CronJob once, and prints the edits that your manifests need.

If a client cannot be moved, if Flux, Argo CD or Helm would revert a change, or
if a permission is missing, it changes nothing. Run it again to resume, to add a
new workload, or to repair a Cluster that was reapplied or restored.

For secret/NAME, it also starts an applier, which sets the passwords in place of
an operator. The SQL needs an administrator once: pass --admin-user, or give the
output of --print-sql to one. If this machine cannot reach the database, the
command connects through a temporary pod, even in a dry run.

The old login keeps working until you run the command with --disable-old-login.`

type adoptFlags struct {
	request        adopt.Request
	external       externalFlags
	logins         []string
	dryRun, output string
	yes            bool
	timeout        time.Duration
}

func newAdopt(c *connection) *cobra.Command {
	var f adoptFlags
	cmd := &cobra.Command{
		Use:   "adopt cluster/NAME|secret/NAME --every DURATION",
		Short: "Put an existing database on scheduled rotation",
		Long:  adoptHelp,
		Example: `  kubectl credentials adopt cluster/orders --every 30d
  kubectl credentials adopt cluster/orders --every 30d --dry-run -o yaml
  kubectl credentials adopt cluster/orders --every 30d --target-namespace apps
  kubectl credentials adopt cluster/orders --disable-old-login
  kubectl credentials adopt secret/orders-app --address orders.example.org \
    --every 30d --admin-user postgres`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("target-namespace") && f.request.TargetNamespace == "" {
				return usage("--target-namespace must not be empty")
			}
			if !cmd.Flags().Changed("logins") {
				f.logins = nil
			}
			if err := f.parse(args); err != nil {
				return err
			}
			client, err := c.open()
			if err != nil {
				return err
			}
			return f.run(logr.NewContext(cmd.Context(), logr.Discard()), client, c.terminal) // verbose client-go logging would print Secrets
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.request.Every, "every", "", "Rotate when the password is older than this, such as 12h or 30d.")
	flags.StringVar(&f.request.Schedule, "schedule", "", "Cron schedule on which to check whether a rotation is due. Defaults to the CronJob's own, or else to 03:17 daily (hourly if --every is under 7d).")
	flags.StringVar(&f.request.TimeZone, "time-zone", "", "Time zone of the schedule, such as Europe/Berlin. Defaults to the CronJob's own, or else to UTC.")
	flags.StringVar(&f.request.Secret, "to-secret", "", "Secret that the clients move to. Defaults to NAME-db.")
	flags.StringVar(&f.request.TargetNamespace, "target-namespace", "", "Namespace of the clients, if they read a copy of the owner's Secret outside the Cluster's namespace.")
	flags.StringVar(&f.request.Copy, "from-secret", "", "Name of that copy. Defaults to the name of the owner's Secret.")
	flags.StringSliceVar(&f.logins, "logins", []string{"blue", "green"}, "Names of the two new logins. For secret/NAME, the default is NAME_blue,NAME_green, with the value of --name.")
	flags.BoolVar(&f.request.Prepare, "prepare", false, "Stop once the new Secret holds a login, so that you can move the clients yourself or in Git.")
	flags.BoolVar(&f.request.DisableOldLogin, "disable-old-login", false, "After an adoption, reject the owner with a pg_hba rule, or with NOLOGIN if the Cluster cannot be edited. For secret/NAME, use NOLOGIN or ACCOUNT LOCK. Refuses while it has sessions, or anything references its Secret.")
	flags.StringVar(&f.dryRun, "dry-run", "none", `Must be "none" or "server". With "server", run all checks, print the plan and change nothing.`)
	flags.Lookup("dry-run").NoOptDefVal = "server"
	flags.StringVarP(&f.output, "output", "o", "", `With --dry-run, "yaml" prints the objects and patches, and needs no permission to write them.`)
	flags.BoolVarP(&f.yes, "yes", "y", false, "Skip the confirmation prompt.")
	flags.DurationVar(&f.timeout, "timeout", 15*time.Minute, "Time limit for the changes.")
	f.external.add(flags)
	return cmd
}

var (
	clusterArgument = regexp.MustCompile(`^clusters?(?:\.postgresql\.cnpg\.io)?/([a-z](?:[a-z0-9-]*[a-z0-9])?)$`)
	loginName       = regexp.MustCompile(`^[a-z]([a-z0-9_]{0,61}[a-z0-9])?$`)
)

func (f *adoptFlags) parse(args []string) error {
	r := &f.request
	if err := f.parseSubject(strings.Join(args, " ")); err != nil {
		return err
	}
	if r.Secret == "" {
		r.Secret = r.Cluster + "-db"
	}
	if f.logins == nil {
		defaults := defaultLogins(*r)
		f.logins = defaults[:]
	}
	every, err := model.ParseDuration(r.Every)
	invalidLogin := slices.ContainsFunc(f.logins, func(name string) bool { return !loginName.MatchString(name) })
	switch {
	case r.DisableOldLogin && (r.Every != "" || r.Prepare):
		return usage("--disable-old-login is a separate step, and cannot be used with --every or --prepare")
	case r.Schedule+r.TimeZone != "" && (r.DisableOldLogin || r.Prepare):
		return usage("--schedule and --time-zone cannot be used with --prepare or --disable-old-login, which create no CronJob")
	case r.Every == "" && !r.DisableOldLogin && !r.Prepare:
		return usage("--every is required")
	case r.Every != "" && (err != nil || time.Duration(every) < time.Hour):
		return usage("--every must be a duration of at least 1h, such as 30d, not %q", r.Every)
	case len(f.logins) != 2 || f.logins[0] == f.logins[1] || invalidLogin:
		return usage("--logins must be two different names of lowercase letters, digits and inner underscores")
	case len(validation.IsDNS1123Subdomain(r.Secret)) > 0 || strings.HasSuffix(r.Secret, ".account"):
		return usage("--to-secret must be a Secret name that does not end in .account, not %q", r.Secret)
	case f.dryRun != "none" && f.dryRun != "server":
		return usage("--dry-run must be server or none, not %q", f.dryRun)
	case f.output != "" && (f.output != "yaml" || f.dryRun == "none"):
		return usage("--output must be yaml, and requires --dry-run")
	case r.PrintsSQL() && f.dryRun != "none":
		return usage("--print-sql cannot be used with --dry-run, because the SQL needs the applier's Secret")
	case f.timeout <= 0:
		return usage("--timeout must be positive")
	case r.Copy != "" && r.TargetNamespace == "":
		return usage("--from-secret requires --target-namespace")
	}
	r.Logins = [2]string(f.logins)
	return checkTargetNamespace(r.TargetNamespace)
}

func (f *adoptFlags) parseSubject(argument string) (err error) {
	r := &f.request
	if match := secretArgument.FindStringSubmatch(argument); match != nil {
		r.Cluster, r.External, err = f.external.parse(match[1])
		return err
	}
	match := clusterArgument.FindStringSubmatch(argument)
	if match == nil {
		return usage("expected one argument, cluster/NAME or secret/NAME")
	}
	if given := f.external.server.Given(); given != "" {
		return usage("--%s is only for secret/NAME", given)
	}
	r.Cluster = match[1]
	return nil
}

// defaultLogins are distinctive for an external server, which may have other databases.
func defaultLogins(r adopt.Request) [2]string {
	if r.External == nil {
		return [2]string{"blue", "green"}
	}
	prefix := strings.ReplaceAll(r.Cluster, "-", "_")
	return [2]string{prefix + "_blue", prefix + "_green"}
}

// adoptCommand suggests another run for the same database, Secret and logins.
func adoptCommand(c *client, r adopt.Request, flags ...string) string {
	words := append([]string{"adopt", "cluster/" + r.Cluster}, flags...)
	if r.External != nil {
		words[1] = "secret/" + r.External.Secret
	}
	if r.Secret != r.Cluster+"-db" {
		words = append(words, "--to-secret", r.Secret)
	}
	if r.TargetNamespace != "" {
		words = append(words, "--target-namespace", r.TargetNamespace)
	}
	if r.Copy != "" {
		words = append(words, "--from-secret", r.Copy)
	}
	if r.Logins != defaultLogins(r) {
		words = append(words, "--logins", strings.Join(r.Logins[:], ","))
	}
	return c.call("").command(words...)
}
