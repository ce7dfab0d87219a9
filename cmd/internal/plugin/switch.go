package plugin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/cmd/internal/plugin/adopt"
	"github.com/mintlog/mintlog/cmd/internal/plugin/login"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation"
)

const switchHelp = `Rotate a password without an outage by alternating between two logins that have
the same privileges.

The command mints the idle login, waits until the database accepts it, writes
username and password to the target Secret, restarts the workloads, and revokes
the old login once the old pods are gone. Without --restart, or if a rollout
fails, the old login keeps working. Run the command again to resume, or add
--abort to return to the old login.

Other keys that hold the login are rewritten too: copies, connection strings and
configuration files. If a key or a container would keep a part of the old login,
the command changes nothing.

With --strict, the command acts only on proof. It stops if a key may keep a part
of the login, something else writes the Secret, a container may get a fixed
username, or the new login lacks a privilege of the old one. Without the flag,
those doubts are warnings. It also watches the database's connections, and
revokes only once the old login has been quiet and the clients use the new one.

It refuses to mint or revoke a login that a running pod took from the Secret at
startup. With --strict that includes every pod that mounts the Secret. A pod
that keeps no login can say so with the annotation
mintlog.github.io/keeps-no-login=SECRET.

With --leaked, it finishes or undoes earlier work, moves every workload that it
can restart, names the other pods, and revokes the leaked login last. Open
database sessions survive a revoke.

If the engine's operator does not report which password it has applied, set
--address. The command then checks that the new password logs in, and that the
old one is refused. --settle only waits, and checks nothing.

The Secret and its workloads can be in another namespace or cluster: see
--target-namespace and --target-context. It holds the password in plaintext.`

type switchFlags struct {
	hasApplier           bool // the credentials' kind has no operator
	options              rotation.Options
	login                loginFlags
	target               targetFlags
	restart              []string
	uri, ifOlder, dryRun string
	timeout              time.Duration
	uris                 []string // every value of --uri
}

func newSwitch(c *connection) *cobra.Command {
	var s switchFlags
	cmd := &cobra.Command{
		Use:   "switch NAME NAME --to-secret SECRET",
		Short: "Rotate between two logins without an outage",
		Long:  switchHelp,
		Example: `  kubectl credentials switch orders.blue orders.green --to-secret orders-db --restart deploy/orders
  kubectl credentials switch orders.blue orders.green --to-secret orders-db --restart auto --address orders-rw --strict
  kubectl credentials switch orders.blue orders.green --to-secret orders-db --restart auto --address orders-rw --strict --if-older 30d
  kubectl credentials switch orders.blue orders.green --to-secret orders-db --leaked orders.green
  kubectl credentials switch orders.blue orders.green --to-secret orders-db --target-namespace apps --restart auto
  kubectl credentials switch orders.blue orders.green --to-secret orders-db --uri postgresql://orders-rw/orders --dry-run`,
		Args: twoNames,
		ValidArgsFunction: func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
			return c.complete(cmd, args[min(1, len(args)):], begun)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.parse(cmd, args); err != nil {
				return err
			}
			client, err := c.open()
			if err != nil {
				return err
			}
			if s.options.TargetConfig, err = c.targetConfig(s.target, client); err != nil {
				return err
			}
			return s.run(cmd.Context(), client, c.terminal)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&s.options.Secret, "to-secret", "", "Secret that receives username and password. It is created if missing; keys that do not hold the login are kept.")
	flags.StringSliceVar(&s.restart, "restart", nil, "Workload that uses the Secret: deploy/NAME, sts/NAME or ds/NAME. Repeat for each one, or use auto to find them from the running pods.")
	flags.BoolVar(&s.options.Abort, "abort", false, "Return an unfinished switch to the previous login.")
	flags.StringVar(&s.options.Leaked, "leaked", "", "Move all clients off this credential and revoke it, even if pods that cannot be restarted lose their login. Implies --restart auto.")
	flags.BoolVar(&s.options.Strict, "strict", false, "Stop at any doubt, and revoke only once the database shows that the clients have moved. Requires --address. Recommended.")
	flags.DurationVar(&s.options.QuietPeriod, "quiet-period", time.Minute, "How long the old login must have no connection before it is revoked. Raise it for clients that connect less often.")
	flags.BoolVar(&s.options.StrictPods, "strict-pods", false, "Assume that pods which mount the Secret do not reload it, unless they are annotated. Included in --strict.")
	flags.BoolVar(&s.options.WaitForSessions, "wait-for-sessions", false, "Revoke the old login only once the database shows no connection of it. Requires --address, and PostgreSQL, MySQL or MariaDB. Included in --strict.")
	flags.StringVar(&s.ifOlder, "if-older", "", "Switch only if the password in the Secret is older than this, such as 12h or 30d. All checks run either way.")
	flags.StringVar(&s.options.Idle, "idle", "", "Confirm that this credential has no clients, if the command cannot tell.")
	flags.Var(cli.Text{Value: &s.uri, Check: s.noteURI}, "uri", "Add this connection URI, with the username and password inserted. Later switches update it without this flag.")
	flags.StringVar(&s.options.URIKey, "uri-key", "uri", "Secret key for --uri.")
	flags.DurationVar(&s.options.Settle, "settle", 0, "Time to wait before the Secret is updated. A delay does not prove that the password works: use --address.")
	flags.DurationVar(&s.timeout, "timeout", 15*time.Minute, "Time limit for the whole switch.")
	flags.StringVar(&s.dryRun, "dry-run", "none", `Must be "none" or "server". With "server", run all checks, print the plan and change nothing.`)
	flags.Lookup("dry-run").NoOptDefVal = "server"
	s.target.add(flags)
	s.login.Add(cmd)
	return cmd
}

// noteURI leaves the error to parse, because that of a flag would quote a URI that may have a password.
func (s *switchFlags) noteURI(uri string) error {
	s.uris = append(s.uris, uri)
	return nil
}

func twoNames(cmd *cobra.Command, args []string) error {
	if len(args) != 2 {
		return usage("expected two credential names, got %d", len(args))
	}
	if err := oneName(cmd, args[:1]); err != nil {
		return err
	}
	return oneName(cmd, args[1:])
}

func (s *switchFlags) parse(cmd *cobra.Command, args []string) error {
	o, given := &s.options, cmd.Flags().Changed
	switch {
	case o.Secret == "":
		return usage("--to-secret is required")
	case s.dryRun != "none" && s.dryRun != "server":
		return usage("--dry-run must be server or none, not %q", s.dryRun)
	case s.timeout <= 0:
		return usage("--timeout must be positive")
	case given("settle") && (o.Settle <= 0 || o.Settle >= s.timeout):
		return usage("--settle must be positive and shorter than --timeout")
	case given("restart") && len(s.restart) == 0:
		return usage("--restart must not be empty")
	case given("leaked") && credentialName(o.Leaked) == "":
		return usage("--leaked must not be empty")
	case o.WaitForSessions && s.login.Address == "":
		return usage("--wait-for-sessions requires --address")
	case o.Strict && s.login.Address == "":
		return usage("--strict requires --address")
	case given("quiet-period") && !o.Strict && !o.WaitForSessions:
		return usage("--quiet-period requires --strict")
	case given("uri-key") && !given("uri"):
		return usage("--uri-key requires --uri")
	}
	if err := s.checkQuietPeriod(given("quiet-period")); err != nil {
		return err
	}
	if err := s.target.check(cmd.Flags()); err != nil {
		return err
	}
	o.TargetNamespace = s.target.namespace
	o.Credentials = [2]string{credentialName(args[0]), credentialName(args[1])}
	o.Idle, o.Leaked, o.DryRun = credentialName(o.Idle), credentialName(o.Leaked), s.dryRun == "server"
	for _, text := range s.restart {
		if text == "auto" {
			o.AutoRestart = true
			continue
		}
		w, err := rotation.ParseWorkload(text)
		if err != nil {
			return usage("--restart: %s", err)
		}
		if !slices.Contains(o.Restart, w) {
			o.Restart = append(o.Restart, w)
		}
	}
	if given("if-older") {
		age, err := model.ParseDuration(s.ifOlder)
		if err != nil {
			return usage("--if-older must be a duration such as 12h or 30d, not %q", s.ifOlder)
		}
		o.IfOlder = time.Duration(age)
	}
	if given("uri") {
		var err error
		if o.URI, err = url.Parse(s.uri); err != nil {
			return usage("--uri must be SCHEME://HOST[:PORT][/DATABASE]")
		}
	}
	if s.login.Given() == "" {
		return nil
	}
	o.Hooks.OpenEngine = s.openEngine
	return invalidLoginFlags(s.login.Validate())
}

// checkQuietPeriod refuses a period that no run could complete, because each run starts it again.
func (s *switchFlags) checkQuietPeriod(given bool) error {
	period := s.options.QuietPeriod
	if period <= 0 {
		return usage("--quiet-period must be positive")
	}
	if given && period >= s.timeout {
		return usage("--quiet-period must be shorter than --timeout")
	}
	return nil
}

func (s *switchFlags) openEngine(kind, format string) (switching.Engine, error) {
	s.hasApplier = slices.Contains(slices.Collect(maps.Values(database.Kinds)), kind)
	account, err := s.login.Account(v1alpha1.CredentialSpec{Application: v1alpha1.ApplicationReference{Kind: kind}, Format: format})
	if err != nil {
		return nil, invalidLoginFlags(err)
	}
	return login.NewDatabase(*account), nil
}

func (s *switchFlags) run(ctx context.Context, c *client, t terminal) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if len(slices.Compact(s.uris)) > 1 {
		fmt.Fprintln(t.err, "Warning: only the last --uri is used. Add one URI per switch, and later switches update them all.")
	}
	hint := "Nothing was changed."
	s.options.Namespace = c.namespace
	s.options.Hooks.Report = func(event switching.Event) {
		if event.Underway {
			hint = "The switch is unfinished. Run the same command again to resume it."
		}
		fmt.Fprintln(t.err, printable.Escape(event.String()))
	}
	err := rotation.Switch(ctx, c.config, s.options)
	if err == nil {
		if s.options.Leaked != "" && !s.options.DryRun {
			fmt.Fprintf(t.err, endSessions, printable.Name(s.options.Leaked))
		}
		return nil
	}
	f := c.pointToCozystack(ctx, c.call(""), s.explain(ctx, c, err, hint))
	if leaked := s.options.Leaked; slices.Contains(s.options.Credentials[:], leaked) {
		f.hint += fmt.Sprintf("\nThe leaked password may still work. To revoke it now and lock its clients out, run: kubectl credentials revoke -n %s %s%s",
			printable.Name(c.namespace), printable.Name(leaked), c.clusterFlags)
	}
	return f
}

const endSessions = `The leaked password of %s is revoked. A session that is still open can set a new one, so end that user's sessions on every instance:
  PostgreSQL: SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'USER'
  MySQL and MariaDB: KILL each of its connections in SHOW PROCESSLIST
Then run this command again, and repeat both until no session is left.
`

func (s *switchFlags) explain(ctx context.Context, c *client, err error, hint string) *failure {
	if f, explained := errors.AsType[*failure](err); explained {
		return f
	}
	if f := unfinishedWait(err, s.timeout, hint); f != nil {
		return f
	}
	f := &failure{err: err, code: c.call("").failed(err).code, hint: hint}
	switch {
	case errors.Is(err, rotation.ErrInvalid):
		f.code = exitUsage
	case errors.Is(err, rotation.ErrInUse):
		f.code, f.hint = exitUsage, hint+" Check which login has no clients, and name it with --idle."
	case errors.Is(err, rotation.ErrConcurrent):
		f.code, f.hint = exitConflict, "Another switch may be running. This one has stopped."
	case api.IsTransient(err) && !errors.Is(err, context.DeadlineExceeded): // an outage that outlasted --timeout keeps its code
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		f.code = exitTime
	}
	podHoldsLogin := errors.Is(err, rotation.ErrInUse) && errors.Is(err, rotation.ErrInvalid)
	unlisted := errors.Is(err, rotation.ErrUnlistedClient) || podHoldsLogin && len(s.restart) == 0
	switch scheduled := s.ifOlder != "" && s.options.TargetConfig == nil; {
	case !unlisted, !scheduled:
	case s.hasApplier:
		f.hint += "\nIf adopt created this schedule, add the workload by running the same adopt secret/NAME command again."
	default:
		cluster, first, _ := strings.Cut(s.options.Credentials[0], ".")
		_, second, _ := strings.Cut(s.options.Credentials[1], ".")
		request := adopt.Request{Cluster: cluster, Secret: s.options.Secret, TargetNamespace: s.target.namespace, Logins: [2]string{roleOf(first), roleOf(second)}}
		f.hint += "\nIf adopt created this schedule, add the workload with: " + adoptCommand(c, request, "--every", s.ifOlder)
	}
	if errors.Is(err, api.ErrEngineUnknown) {
		f.hint += " Set --address for a login check, or --settle DURATION to wait without one."
	}
	return f
}

// roleOf returns the role for which adopt has created an account.
func roleOf(account string) string { return strings.ReplaceAll(account, "-", "_") }
