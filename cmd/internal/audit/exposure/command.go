package exposure

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
)

// A Search is one run of the command.
type Search struct {
	*Collector
	Report
	Logs       []string
	Namespace  string
	Since, Now time.Time
	Accounts   []*audit.Account
	Own        attribution.Identities // replaced by --own-user

	command    *cobra.Command
	output     string
	exitCode   bool
	ownUsers   []string
	incomplete error // a log file is damaged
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
	var since cli.TimeFlag
	s.command = &cobra.Command{
		Use:   "exposure USER | --token ID",
		Short: "List the passwords and Secrets that a user or token may still hold",
		Long: `exposure lists what to rotate when a user leaves or a token leaks. It changes
nothing. Requests count if USER sent them or was impersonated in them.

ROTATE has passwords that are still in use and Secrets that nobody has written
since. CHECK has Secrets that were written or deleted since, lists, passwords
whose holder is unknown, and indirect routes: exec, attach, pod creation and
ServiceAccount tokens. A line that starts with "Not covered:" names a source or
a period that could not be searched.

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
			s.Now = time.Now()
			if s.Since = since.Time(s.Now); s.Since.After(s.Now) {
				return errors.New("--since must not be in the future")
			}
			s.Collector, s.Coverage.From = NewCollector(s.Subject, s.Since), s.Since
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
	flags.VarP(cli.Text{Value: &s.Namespace, Check: cli.NotEmpty}, "namespace", "n", "only this namespace; default: all")
	flags.VarP(cli.Text{Value: &s.output, Check: cli.OneOf("table", "json", "csv")}, "output", "o", "output format: table, json or csv")
	flags.BoolVar(&s.exitCode, "exit-code", false, "exit 1 if anything is left to rotate, or if a source or period is not covered")
	flags.StringSliceVar(&s.ownUsers, "own-user", nil, "usernames of mintlog's components; default: all ServiceAccounts in mintlog's namespace")
	if cluster != nil {
		cluster.Bind(flags)
	}
	logfile.BindCluster(flags)
	return s.command
}

func (s *Search) finishReport() error {
	if len(s.ownUsers) > 0 {
		s.Own = attribution.Components(s.ownUsers)
	}
	rows, replaced, err := s.Collector.Rows(s.Accounts, s.Own, s.Namespace)
	if err != nil {
		return err
	}
	for i := range rows {
		rows[i].Command = s.rotation(&rows[i])
	}
	switch {
	case !s.hasEvent && s.Token != "":
		s.exclude(audit.NotChecked("passwords that were minted with this token are unknown", errors.New("no request with it was found, so its user is unknown")))
	case !s.hasEvent && replaced == 0 && !slices.ContainsFunc(rows, func(r Row) bool { return r.Action == Rotate }):
		s.Notes = append(s.Notes, "Found no request by "+printable.Word(s.User)+". Check that this is the name in the audit log.")
	case s.hasReads && !slices.ContainsFunc(rows, func(r Row) bool { return r.Kind == Pod }):
		s.Notes = append(s.Notes, "Found no exec, attach or pod creation, which the audit policy may omit.")
	}
	s.Report.Rows, s.Replaced, s.Complete = append([]Row{}, rows...), replaced, s.Coverage.Complete()
	s.Coverage.Missing = append([]coverage.Span{}, s.Coverage.Missing...) // an array in JSON, even if it is empty
	return errors.Join(s.write(s.command.OutOrStdout()), s.incomplete,
		cli.Unless(!s.exitCode || s.toRotate() == 0, "--exit-code: "+cli.Quantity(int64(s.toRotate()), "item")+" left to rotate"),
		cli.Unless(!s.exitCode || s.Complete, "--exit-code: the search is incomplete"))
}

// rotation returns the command that ends a password's exposure.
func (s *Search) rotation(r *Row) string {
	if r.Kind != Password || r.State == Deleted || r.Namespace == "" || strings.HasPrefix(r.Name, "-") { // a client chooses the name in its request
		return ""
	}
	words := []string{"kubectl", "credentials", "mint", r.Name, "-n", r.Namespace}
	if r.State == NotApplied {
		words[2] = "wait"
	} else if r.ID != "" {
		words = append(words, "--if-id", r.ID)
	}
	return cli.Suggest(s.command.Flags(), words...)
}

func (s *Search) write(out io.Writer) error {
	switch s.output {
	case "json":
		return printable.WriteJSON(out, s.Report, "  ")
	case "csv":
		defer fmt.Fprint(s.command.ErrOrStderr(), s.footer())
		return s.writeCSV(out)
	}
	return s.writeTable(out, s.Now.Location())
}
