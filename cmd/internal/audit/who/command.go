// Package who is the command that lists password changes and access to Secrets. It reaches a cluster only through
// package audit, so it imports neither Kubernetes nor NATS.
package who

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
)

// Options hold the arguments of the who command.
type Options struct {
	Since, Until                             cli.TimeFlag
	Credential, Secret, Namespace, By, Token string
	Logs, Operations, OwnUsers               []string
	Denied, KMS, Follow, Strict              bool
	AllowAccepted                            bool
	Limit, MaxRows                           int
	Deadline                                 time.Duration
	Output                                   string
	Cozystack                                cozystack.Users
	Flags                                    *pflag.FlagSet

	allowUnknown bool
}

// changeOperations are the values of --operation for credentials.
var changeOperations = []string{"mint", "revoke", "create", "write", "delete", "unasked"}

// Command returns the who command. If cluster is nil, it reads only log files.
func Command(cluster audit.Cluster) *cobra.Command {
	f := &Options{Since: "24h", Output: "table", Deadline: attribution.DefaultDeadline}
	c := &cobra.Command{
		Use:   "who [RELEASE.ACCOUNT | secret/NAME]",
		Short: "Show who changed a password, or who accessed a Secret",
		Long: `who lists password changes, newest first: mints and revokes, direct writes of
account Secrets, created and deleted accounts, and passwords stored without a
logged request. For one credential, the last line shows its current state. For
secret/NAME, it lists who wrote, read or may have read any Secret. With --log,
NAME can be a pattern, such as 'orders-*'.

It queries VictoriaLogs, and Kubernetes with your permissions. Signatures are
checked if the public keys are available, and rows without a valid one are
marked "(unsigned)". With --log it reads audit log files and needs no cluster.

A line that starts with "Not covered:" names a period that the source cannot
speak for, and why. A change that is in an account's history but not in
VictoriaLogs is marked "(history only)".

"root, acting as jane" means that root impersonated jane. FROM is the address
that connected to kube-apiserver, which may be a load balancer. WITH is the
client's self-reported user agent. TOKEN is the start of the ID of the token or
certificate. The table shows local time.`,
		Example: `  mintlog who postgres-orders.app --since 1h
  mintlog who secret/orders-db -n shop --log /var/log/kubernetes/
  mintlog who --namespace tenant-acme --since 02:00 --until 03:00
  mintlog who --by jane --operation revoke --since 30d -o csv
  mintlog who --token 0f3a77c1
  mintlog who --denied --follow
  mintlog who --kms --namespace tenant-acme --since 7d`,
		Args: func(_ *cobra.Command, names []string) error { return f.parse(names) },
		RunE: func(c *cobra.Command, _ []string) error {
			out := c.OutOrStdout()
			s := &Search{Options: f, In: c.InOrStdin(), Out: out, Progress: c.ErrOrStderr(), Width: printable.Width(out), Now: time.Now(), cluster: cluster}
			return s.run(c.Context())
		},
	}
	f.bind(c.Flags(), cluster)
	c.SetFlagErrorFunc(explainUnknownFlag)
	if cluster == nil {
		c.Short, c.Long, c.Example = "Show who accessed a Secret, or who changed a password", offlineHelp, offlineExamples
	}
	return c
}

// explainUnknownFlag adds advice for the flags that users of kubectl expect.
func explainUnknownFlag(_ *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	switch unknown.GetSpecifiedName() {
	case "user", "username", "u":
		return fmt.Errorf("%w; to select a user's requests, use --by", err)
	case "all-namespaces", "A":
		return fmt.Errorf("%w; who searches all namespaces unless you pass --namespace", err)
	}
	return err
}

const offlineHelp = `who lists the requests in audit logs that wrote, read or may have read a Secret.
NAME can be a pattern, such as 'orders-*'. With a credential or no argument, it
lists the password changes of mintlog's accounts instead.

A line that starts with "Not covered:" names a period that the logs cannot speak
for, and why. The exit status is 1 if an unreadable line may hold a request.

"root, acting as jane" means that root impersonated jane. ServiceAccounts are
shown as NAMESPACE/NAME. The table shows local time.`

const offlineExamples = `  mintlog-audit who secret/orders-db -n shop --log /var/log/kubernetes/
  mintlog-audit who 'secret/*' --by jane --since 30d --log export.json -o csv`

func (f *Options) bind(flags *pflag.FlagSet, cluster audit.Cluster) {
	f.Flags = flags
	instead := ""
	if cluster == nil {
		f.Since = ""
	} else {
		instead = " instead of VictoriaLogs"
		cluster.Bind(flags)
		flags.BoolVarP(&f.Follow, "follow", "f", false, "print changes oldest first, and keep printing new ones until interrupted")
		flags.BoolVar(&f.AllowAccepted, "allow-accepted", false, "with --strict, still print accepted losses, but do not exit 1 for them")
		f.bindDeprecated(flags)
	}
	logfile.BindCluster(flags)
	cli.BindRange(flags, &f.Since, &f.Until)
	flags.VarP(cli.Text{Value: &f.Output, Check: cli.OneOf("table", "json", "csv")}, "output", "o", "output format: table, json (one object per line) or csv")
	flags.StringArrayVar(&f.Logs, "log", nil, "read this audit log file, glob or directory (- for stdin)"+instead+", in full unless --since is set; repeatable")
	flags.VarP(cli.Text{Value: &f.Namespace, Check: cli.NotEmpty}, "namespace", "n", "only this namespace; default: all")
	flags.Var(cli.Text{Value: &f.By, Check: cli.NotEmpty}, "by", "only requests by this user, or by someone impersonating this user")
	flags.Var(cli.Text{Value: &f.Token, Check: cli.NotEmpty}, "token", "only requests with a token or certificate whose ID starts with this")
	flags.StringSliceVar(&f.Operations, "operation", nil, "only these operations: "+strings.Join(changeOperations, ", ")+"; for secret/NAME, request verbs")
	flags.BoolVar(&f.Denied, "denied", false, "only refused requests")
	flags.BoolVar(&f.KMS, "kms", false, "list changes to KMSSecrets and Secrets written from a KMS instead")
	flags.BoolVar(&f.Strict, "strict", false, "exit 1 if a part of the time range is not covered, if that cannot be checked, or if a listed row contradicts the ledger")
	flags.IntVar(&f.Limit, "limit", 0, "show only the newest N rows; default: all")
	flags.IntVar(&f.MaxRows, "max-rows", 0, "for secret/NAME, exit 1 beyond N distinct requests; 30000 take about 100 MiB")
	flags.StringSliceVar(&f.OwnUsers, "own-user", nil, "usernames of mintlog's components; default: read from the cluster, otherwise all ServiceAccounts in mintlog's namespace")
	audit.BindCozystackUsers(flags, &f.Cozystack)
	flags.Var(cli.Duration{Value: &f.Deadline, Least: time.Second}, "attribution-deadline", "how long audit events may take to arrive; if unset, the installation's value applies")
}

// parse reads the argument and validates the combination of flags.
func (f *Options) parse(names []string) error {
	if len(names) > 0 {
		name, target := names[0], &f.Credential
		if resource, secret, ok := strings.Cut(name, "/"); ok && (resource == "secret" || resource == "secrets") {
			name, target = secret, &f.Secret
		} else if ok && len(names) == 1 {
			return fmt.Errorf("the argument must be one credential, such as postgres-orders.app, or secret/NAME: other resources (%s) are out of scope", printable.Word(resource))
		}
		if target == &f.Secret && strings.ContainsAny(name, `?[]{}\`) {
			return errors.New("no Secret can have this name: the only wildcard is *")
		}
		if len(names) > 1 || f.Credential != "" || name == "" || strings.ContainsAny(name, " /?#%") {
			return errors.New("the argument must be one credential, such as postgres-orders.app, or secret/NAME; omit it to list all credentials")
		}
		*target = name
	}
	if f.Flags.Changed("operation") && len(f.Operations) == 0 {
		return errors.New("--operation must not be empty")
	}
	for i, operation := range f.Operations {
		if f.Operations[i] = strings.ToLower(operation); f.Secret == "" && !slices.Contains(changeOperations, f.Operations[i]) {
			return fmt.Errorf("--operation %q: must be one of %s", operation, strings.Join(changeOperations, ", "))
		}
	}
	f.applyDeprecated()
	if len(f.Logs) > 0 && !f.Flags.Changed("since") {
		f.Since = ""
	}
	return errors.Join(
		cli.Unless(!f.KMS || f.Credential == "" && f.Secret == "", "--kms cannot be combined with a credential or Secret name"),
		cli.Unless(!audit.IsPattern(f.Secret) || len(f.Logs) > 0, "a pattern of Secrets requires --log"),
		cli.Unless(f.Strict || !f.AllowAccepted, "--allow-accepted requires --strict"),
		cli.Unless(f.Limit >= 0, "--limit must not be negative"),
		cli.Unless(f.MaxRows >= 0, "--max-rows must not be negative"),
		cli.Unless(f.MaxRows == 0 || f.Secret != "", "--max-rows requires secret/NAME"),
		cli.Unless(!f.Follow || f.Until == "" && f.Limit == 0 && len(f.Logs) == 0 && f.Secret == "" && !f.Strict,
			"--follow cannot be combined with --until, --limit, --log, --strict or secret/NAME"),
	)
}

func (s *Search) run(ctx context.Context) (err error) {
	q := change.Query{Namespace: s.Namespace, Credential: s.Credential, KMS: s.KMS}
	if q.Start, q.End, err = cli.Between(s.Since, s.Until, s.Now); err != nil {
		return err
	}
	s.useCozystackUsers(cozystack.DefaultUsers)
	if err := s.open(ctx); err != nil {
		return err
	}
	switch {
	case s.Secret != "":
		return s.answerSecret(ctx, q)
	case len(s.Logs) > 0:
		return s.answerLog(ctx, q)
	case s.Follow:
		return s.followChanges(ctx, q)
	}
	return s.Answer(ctx, q)
}

// answerLog lists password changes from log files. Standard output is the same as from the archive.
func (s *Search) answerLog(ctx context.Context, q change.Query) error {
	logs, err := s.Source.Coverage(ctx, q, s.Now) // before any output, because it reads the files
	if err != nil {
		return err
	}
	err = s.Answer(ctx, q)
	isCredentialName := strings.Contains(s.Credential, ".") && !strings.Contains(s.Credential, "@")
	mayBeCredential := isCredentialName && s.files.HasAccountEvents()
	if s.Credential != "" && !mayBeCredential {
		s.Warn("To ask about a Secret, use secret/%[1]s. To ask about a user, use --by %[1]s.", printable.Word(s.Credential))
	}
	s.Warn("%s", logs.Summary)
	return errors.Join(err, logs.Incomplete)
}
