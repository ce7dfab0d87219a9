package exposure

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
)

// A Search is one run of the command.
type Search struct {
	*Collector
	Report
	Logs              []string
	Namespace         string
	Since, Until, Now time.Time
	Accounts          []*audit.Account
	Own               attribution.Identities // replaced by --own-user

	command          *cobra.Command
	output           string
	exitCode, strict bool
	ownUsers         []string
	cozystack        cozystack.Users
	incomplete       error           // a log file is damaged
	watermark        time.Time       // where the answer of an archive ends
	rereadable       *logfile.Source // nil unless the search skipped the lines without the subject's name
}

const (
	offlineSources = `It reads only the files of --log. mintlog exposure also checks current passwords.`
	liveSources    = `Current passwords come from the Credential view, with your permissions, and reads
from --log or else VictoriaLogs. mintlog does not archive reads: VictoriaLogs
has them only if the platform's own pipeline stores them.`
)

// Command returns the exposure command. If cluster is nil, it reads only log files.
func Command(cluster audit.Cluster) *cobra.Command {
	program, sources := "mintlog", liveSources
	if cluster == nil {
		program, sources = "mintlog-audit", offlineSources
	}
	s := &Search{output: "table", Own: attribution.InNamespace(audit.DefaultNamespace)}
	var since, until cli.TimeFlag
	s.command = &cobra.Command{
		Use:   "exposure USER | --token ID",
		Short: "List the passwords and Secrets that a user or token may still hold",
		Long: `exposure lists what to rotate when a user leaves or a token leaks. It changes
nothing. Requests count if USER sent them, was impersonated in them, or issued
their token. Write a ServiceAccount as NAMESPACE/NAME.

ROTATE has passwords that are still in use, and Secrets that show no sign of a
new value. CHECK has Secrets that were written or deleted since, lists, passwords
whose holder is unknown, similar names, and every other write or connection
that is not known to be harmless. A line that starts with "Not covered:" names a
source, period or account that could not be searched, or a USER or namespace
that was not found.

` + sources,
		Example: strings.ReplaceAll(`  PROGRAM exposure jane --log /var/log/kubernetes/
  PROGRAM exposure --token 0f3a77c1 --log audit.log --since 7d -o csv`, "PROGRAM", program),
		Args: func(_ *cobra.Command, names []string) error {
			if len(names) == 1 {
				s.User = names[0]
			}
			return cli.Unless(len(names) == 0 && s.Token != "" || s.User != "" && s.Token == "", "specify either one user or --token")
		},
		RunE: func(c *cobra.Command, _ []string) error {
			if err := s.setPeriod(since, until); err != nil {
				return err
			}
			s.Collector = NewCollector(s.inNamespace(s.Namespace), s.Since, s.Until)
			defer s.Close()
			s.useCozystackUsers(cozystack.DefaultUsers)
			if err := s.readSources(c.Context(), cluster); err != nil {
				return err
			}
			return s.finishReport()
		},
	}
	flags := s.command.Flags()
	flags.Var(cli.Text{Value: &s.Token, Check: cli.NotEmpty}, "token", "instead of a user, the token or certificate whose ID starts with this")
	flags.StringArrayVar(&s.Logs, "log", nil, "read this audit log file, glob or directory (- for stdin); repeatable")
	flags.Var(&since, "since", "ignore earlier reads, such as 30d or 2026-03-01; default: search all that the source has")
	flags.Var(&until, "until", "end of the period that the logs must cover; later reads become one CHECK row; default: now")
	flags.VarP(cli.Text{Value: &s.Namespace, Check: cli.NotEmpty}, "namespace", "n", "only this namespace; default: all")
	flags.VarP(cli.Text{Value: &s.output, Check: cli.OneOf("table", "wide", "json", "csv")}, "output", "o", "output format: table, wide, json or csv")
	flags.BoolVar(&s.exitCode, "exit-code", false, "exit 1 if anything is left to rotate, if a source or period is not covered, or if the user is not found")
	flags.BoolVar(&s.strict, "strict", false, "like --exit-code, but also exit 1 if there is a CHECK row or any \"Not covered:\" line")
	flags.StringSliceVar(&s.ownUsers, "own-user", nil, "usernames of mintlog's components; default: all ServiceAccounts in mintlog's namespace")
	audit.BindCozystackUsers(flags, &s.cozystack)
	if cluster != nil {
		cluster.Bind(flags)
	}
	logfile.BindCluster(flags)
	return s.command
}

func (s *Search) setPeriod(since, until cli.TimeFlag) (err error) {
	s.Now = time.Now()
	if s.Since, s.Until, err = cli.Between(since, until, s.Now); err != nil {
		return err
	}
	if s.Until.After(s.Now) {
		s.Until = s.Now
	}
	s.Coverage.From, s.Coverage.Until = s.Since, s.Until
	return cli.Unless(!s.Since.After(s.Now), "--since must not be in the future")
}

// useCozystackUsers applies unless the flag is set.
func (s *Search) useCozystackUsers(users cozystack.Users) {
	if !s.command.Flags().Changed(cozystack.UsersFlag) {
		s.cozystack = users
	}
}

func (s *Search) finishReport() error {
	if len(s.ownUsers) > 0 {
		s.Own = attribution.Components(s.ownUsers)
	}
	if err := s.searchSkippedLines(s.command.Context()); err != nil {
		return err
	}
	rows, replaced, err := s.Collector.Rows(s.Accounts, s.Own.WithCozystack(s.cozystack), s.Namespace)
	if err != nil {
		return err
	}
	for i := range rows {
		rows[i].Command, rows[i].SafeCommand = s.rotation(&rows[i])
	}
	switch {
	case !s.identity.found && s.Token != "":
		s.Coverage.Exclude(audit.NotChecked("passwords that were minted with this token are unknown", errors.New("no request with it was found, so its user is unknown")))
	case !s.identity.found:
		s.Coverage.Exclude(coverage.Span{Cause: coverage.NotChecked, Detail: "no request or history has the name " + printable.Word(s.User), Remedy: s.identity.advice()})
	case s.hasReads && !slices.ContainsFunc(rows, func(r Row) bool { return r.Kind == Pod }):
		s.Notes = append(s.Notes, "Found no exec, attach or pod creation, which the audit policy may omit.")
	}
	if len(s.Accounts) == 0 && slices.ContainsFunc(rows, func(r Row) bool { return r.target != nil }) {
		s.Notes = append(s.Notes, "If the engine does not report its state, a switch also needs --address or --settle.")
	}
	if account, ok := strings.CutPrefix(s.subject.serviceAccount, serviceAccountPrefix); ok {
		s.Notes = append(s.Notes, "Other namespaces were not searched. To search them, omit --namespace and name it "+strings.Replace(account, ":", "/", 1)+".")
	}
	s.Report.Rows, s.Replaced, s.Complete = append([]Row{}, rows...), replaced, s.Coverage.Complete()
	s.Doubts = s.doubts()
	s.Coverage.Missing = append([]coverage.Span{}, s.Coverage.Missing...) // an array in JSON, even if it is empty
	return errors.Join(s.write(s.command.OutOrStdout()), s.incomplete, s.enforce())
}

// enforce applies --exit-code and --strict.
func (s *Search) enforce() error {
	flag := "--exit-code: "
	if s.strict {
		flag = "--strict: "
	} else if !s.exitCode {
		return nil
	}
	toCheck, isDoubted := len(s.Report.Rows)-s.toRotate(), s.strict && len(s.Doubts) > 0
	return errors.Join(
		cli.Unless(s.toRotate() == 0, flag+cli.Quantity(int64(s.toRotate()), "item")+" left to rotate"),
		cli.Unless(!s.strict || toCheck == 0, flag+cli.Quantity(int64(toCheck), "item")+" left to check"),
		cli.Unless(s.Complete && !isDoubted, flag+"the search is incomplete"))
}

// rotation returns the command that ends a password's exposure. A switch can be older than the log, so the safe form of a
// mint asks the cluster first.
func (s *Search) rotation(r *Row) (command, safe string) {
	var words []string
	switch {
	case r.Kind != Password, r.State == Deleted, r.Namespace == "":
		return "", ""
	case r.isCozystacks:
		request := cli.Suggest(s.command.Flags(), "kubectl", "create", "--raw", cozystack.RequestPath(url.PathEscape(r.Namespace), url.PathEscape(r.Name), "mint"), "-f", "-")
		command = "echo " + cli.Quote(cozystack.RequestBody) + " | " + request
		return command, command
	case r.State == NotApplied:
		words = []string{"wait", r.Name, "-n", r.Namespace}
	case r.target != nil: // a mint would lock out the clients of the Secret
		if !r.target.hasKnownPair() {
			r.addSwitchNeed("the pair of logins, which the log does not show")
			return "", ""
		}
		if s.isEngineSilent(r.target) {
			r.addSwitchNeed("--address or --settle")
		}
		if r.target.ref.NamespaceUID != "" {
			r.addSwitchNeed("the context of the cluster whose namespace has the UID " + r.target.ref.NamespaceUID)
		}
		if r.target.ref.IsRemote() { // whoever minted has chosen that name, and the new password goes there
			r.addSwitchNeed("your check that " + r.target.ref.Namespace + " is the clients' namespace")
		}
		logins := []string{"switch", slices.Min(r.target.logins), slices.Max(r.target.logins)}
		words = slices.Concat(logins, r.target.ref.Flags(), []string{"-n", r.Namespace, "--leaked", r.Name})
	case r.ID != "":
		words = []string{"mint", r.Name, "-n", r.Namespace, "--if-id", r.ID}
	default:
		words = []string{"mint", r.Name, "-n", r.Namespace}
	}
	if strings.HasPrefix(r.Name, "-") || strings.HasPrefix(words[1], "-") { // a client chooses the name in its request
		return "", ""
	}
	words = append([]string{"kubectl", "credentials"}, words...)
	command = cli.Suggest(s.command.Flags(), words...)
	if words[2] == "mint" {
		words = append(words, "--unless-switched")
	}
	return command, cli.Suggest(s.command.Flags(), words...)
}

// addSwitchNeed names an argument of the row's switch that only the user can supply.
func (r *Row) addSwitchNeed(argument string) {
	r.Reason = strings.TrimPrefix(r.Reason+"; its switch --leaked needs "+argument, "; ")
}

func (t *target) hasKnownPair() bool {
	isGuessed := slices.ContainsFunc(t.publications, func(p publication) bool { return p.mints[0].name != p.mints[len(p.mints)-1].name })
	return len(t.logins) == 2 && !isGuessed
}

// isEngineSilent reports whether the Credential view shows that the engine reports the state of neither login.
func (s *Search) isEngineSilent(t *target) bool {
	mayReport := func(login string) bool {
		return !slices.ContainsFunc(s.Accounts, func(a *audit.Account) bool {
			return a.Namespace == t.loginNamespace && a.Name == login && a.EngineSilent
		})
	}
	return !slices.ContainsFunc(t.logins, mayReport)
}

func (s *Search) write(out io.Writer) error {
	switch s.output {
	case "json":
		return printable.WriteJSON(out, s.Report, "  ")
	case "csv":
		defer fmt.Fprint(s.command.ErrOrStderr(), s.footer())
		return s.writeCSV(out)
	}
	return table{zone: s.Now.Location(), wide: s.output == "wide"}.write(out, &s.Report)
}
