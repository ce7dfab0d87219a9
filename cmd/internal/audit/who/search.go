package who

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Search is one run of the who command.
type Search struct {
	*Options
	Source        audit.Source
	OwnNamespace  string // mintlog's; empty is the default
	In            io.Reader
	Out, Progress io.Writer
	Width         int // of Out, in columns; 0 if it is not a terminal
	Now           time.Time

	cluster          audit.Cluster   // nil in mintlog-audit
	view             audit.View      // nil if there is no cluster to ask
	files            *logfile.Source // the Source, with --log
	coverage         audit.Coverage  // of the source, at all times
	archiveStart     time.Time       // replaces the default --since on a younger installation
	unchecked        []coverage.Span // reported with the coverage, but no evidence that anything is missing
	refused          []string        // the permissions that the caller lacks
	sealsRefused     bool            // one of them is for the keys
	accounts         accounts
	hasContradiction bool // a listed row contradicts the ledger

	lines    []line                   // of the table, which is printed at the end
	newest   map[string]*Row          // by namespace: the newest request that set a password, unless it is unsigned
	managers map[string]audit.Manager // by namespace, according to the newest change that shows one
	warned   map[string]bool
	outage   string // the key in warned of the probes' current outage
}

// errEnough ends a listing early.
var errEnough = errors.New("enough changes listed")

// Warn prints a message to stderr, once.
func (s *Search) Warn(format string, a ...any) {
	if s.warned == nil {
		s.warned = map[string]bool{}
	}
	if message := fmt.Sprintf(format, a...); !s.warned[message] {
		s.warned[message] = true
		fmt.Fprintln(s.Progress, message)
	}
}

// eachChange calls handle with the changes that the flags select, newest first.
func (s *Search) eachChange(ctx context.Context, q change.Query, handle func(*Row) error) error {
	check := CheckOptions{Start: q.Start, End: q.End, Coverage: &s.coverage.Coverage, Newest: s.coverage.Newest, Watermark: s.coverage.End, Now: s.Now, Deadline: s.Deadline}
	if s.accounts.lookup != nil {
		check.Listed, check.Lookup, check.Credential = s.accounts.listed, s.accounts.lookup, s.Credential
		q.Start, q.End = audit.MoveBound(q.Start, -Margin), audit.MoveBound(q.End, Margin)
	}
	var known *change.Index
	checker := NewChecker(check, func(c *Row) error {
		if !s.wantsSender(&c.Event) || !s.wantsChange(c.Change) {
			return nil
		}
		if s.Credential != "" && c.Event.IsCollectionDelete() { // it matches any name, in any namespace
			if known == nil {
				index, err := s.Source.Index(ctx, change.Query{Namespace: s.Namespace, Credential: s.Credential})
				if err != nil {
					return err
				}
				known = &index
			}
			if !slices.Contains(known.Namespaces, c.Event.ObjectRef.Namespace) && c.Event.ObjectRef.Namespace != s.Namespace {
				return nil
			}
		}
		return handle(c)
	})
	if err := s.Source.Changes(ctx, q, s.identities(), checker.JoinOptions(), checker.Add); err != nil {
		return err
	}
	return checker.Flush()
}

func (s *Search) wantsSender(e *event.Event) bool {
	return (s.By == "" || cli.IsUser(attribution.ActorOf(e), s.By)) && (s.Token == "" || attribution.HasToken(e, s.Token))
}

func (s *Search) wantsChange(c *attribution.Change) bool {
	return s.Denied == (c.Effect == attribution.EffectRefused) && c.Effect != attribution.EffectDryRun && c.Effect != attribution.EffectMissed &&
		(s.By == "" || c.Class.Kind() != attribution.KindCommit) &&
		(len(s.Operations) == 0 || slices.Contains(s.Operations, strings.ToLower(c.What())))
}

// show prints a change, or adds it to the table.
func (s *Search) show(c *Row) error {
	if len(s.Logs) == 0 && c.Signature == "" && !c.HistoryOnly && !s.sealsRefused {
		s.Warn("Signatures were not checked: no public key is available. Pass --public-key to check them.")
	}
	if len(s.Logs) > 0 && c.Effect == attribution.EffectFailed {
		s.Warn(`"failed" means that these files have no matching Secret write by mintlog. Include the logs of every kube-apiserver, and check --own-user.`)
	}
	if c.Contradicted {
		s.Warn("Ignored unsigned rows that contradict signed ones. The archive may have been tampered with; run mintlog verify%s", cli.ClusterArguments(s.Flags))
	}
	if c.ContradictsLedger {
		s.hasContradiction = true
		s.Warn("An unsigned row names another user than the ledger confirms. A replayed file may have been edited: do not rely on that name.")
	}
	if s.Output != "table" {
		a := newAnswer(c)
		if s.KMS {
			a.Credential = c.Event.ObjectRef.Resource + "/" + c.Event.ObjectRef.Name
		}
		if s.Output == "csv" {
			return cli.WriteCSV(s.Out, a.csvCells())
		}
		return printable.WriteJSON(s.Out, a, "")
	}
	l := newLine(c.Change, s.Now)
	switch {
	case s.KMS:
		l = s.newKMSLine(c.Change)
	case c.HistoryOnly:
		l.markHistoryOnly(c)
	case c.ContradictsLedger:
		l.what = strings.ToLower(c.What()) + " contradicts the ledger"
	}
	if c.Signature == attribution.Unsigned {
		l.what += unsignedMark
	}
	s.lines = append(s.lines, l)
	return nil
}

// list shows changes until enough returns true for one. It returns their namespaces, and the coverage of the part of the
// range that it has searched.
func (s *Search) list(ctx context.Context, q change.Query, enough func(*attribution.Change) bool) (namespaces []string, searched coverage.Coverage, err error) {
	if err := s.survey(ctx, q); err != nil {
		return nil, searched, err
	}
	s.newest, s.managers = map[string]*Row{}, map[string]audit.Manager{}
	from := q.Start
	err = s.eachChange(ctx, q, func(c *Row) error {
		namespace, _ := c.Event.Account()
		if !slices.Contains(namespaces, namespace) {
			namespaces = append(namespaces, namespace)
		}
		s.managers[namespace] = cmp.Or(s.managers[namespace], audit.ManagerOf(c.Change))
		if s.newest[namespace] == nil && c.Class.IsRequest() && !c.PasswordUnchanged() && c.Signature != attribution.Unsigned {
			s.newest[namespace] = c
		}
		if err := s.show(c); err != nil || !enough(c.Change) {
			return err
		}
		from = c.Event.RequestReceivedTimestamp
		return errEnough
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return namespaces, s.coverageOf(from, q.End), err
}

// Answer lists the changes. An unfiltered table of one credential ends with its current state.
func (s *Search) Answer(ctx context.Context, q change.Query) error {
	if err := s.writeHeader(); err != nil {
		return err
	}
	s.readAccounts(ctx, true)
	s.await(ctx, q)
	if s.files == nil {
		at, stop := printable.Progress(s.Progress)
		defer stop()
		at("querying VictoriaLogs …")
	}
	count := 0
	namespaces, searched, err := s.list(ctx, q, func(*attribution.Change) bool { count++; return count == s.Limit })
	if err != nil {
		return err
	}
	s.report(searched)
	if note := s.coverage.EndNote(q.End, s.Now); note != "" {
		s.Warn("%s", note)
	}
	withState := s.Credential != "" && s.Output == "table" && s.By == "" && s.Token == "" && !s.Denied && s.Until == "" && len(s.Operations) == 0
	if count == 0 {
		fmt.Fprintln(s.Progress, s.nothing(searched))
		s.describeSearch()
	}
	if count == 0 && withState && !q.Start.IsZero() {
		var earlier coverage.Coverage
		q.Start = time.Time{}
		if namespaces, earlier, err = s.list(ctx, q, func(c *attribution.Change) bool { return !c.PasswordUnchanged() }); err != nil {
			return err
		}
		if len(namespaces) > 0 {
			s.report(s.unreported(earlier))
			fmt.Fprintln(s.Progress, "The last change before:")
		}
	}
	if len(namespaces) == 0 && !s.KMS {
		return errors.Join(s.explainEmpty(ctx, q), s.enforceStrict(searched))
	}
	text := table(s.lines, s.Credential == "" && !s.KMS, s.Width)
	for _, namespace := range namespaces {
		if withState {
			text += s.currentState(ctx, namespace) + "\n"
		}
	}
	if s.KMS && s.Output == "table" {
		text += "This log does not show who changed a value inside the KMS. Check the KMS's own audit log.\n"
	}
	_, err = io.WriteString(s.Out, text)
	return errors.Join(err, s.enforceStrict(searched))
}

// explainEmpty looks for a mistyped name. An unknown credential is an error; a user or namespace may just be idle.
func (s *Search) explainEmpty(ctx context.Context, q change.Query) error {
	if s.By != "" || s.Namespace != "" {
		index, err := s.Source.Index(ctx, change.Query{Start: q.Start, End: q.End})
		if err != nil {
			return err
		}
		if hint := similarName(s.By, index.Users); hint != "" {
			s.Warn("No requests by %s%s", printable.Word(s.By), hint)
		}
		if hint := similarName(s.Namespace, index.Namespaces); hint != "" {
			s.Warn("No requests in the namespace %s%s", printable.Word(s.Namespace), hint)
		}
	}
	if s.Credential == "" || s.allowUnknown {
		return nil
	}
	index, err := s.Source.Index(ctx, change.Query{Namespace: s.Namespace})
	if err != nil || slices.Contains(index.Credentials, s.Credential) {
		return err
	}
	problem := "the audit log has no credential " + s.Credential
	if s.Namespace != "" {
		problem += " in " + s.Namespace
	}
	existing := s.accounts.listed // their events may have expired
	for i := 0; i < len(existing) && s.Output == "table" && err == nil; i++ {
		_, err = fmt.Fprintln(s.Out, s.currentState(ctx, existing[i].Namespace))
	}
	if len(existing) > 0 {
		return err
	}
	return errors.New(problem + similarName(s.Credential, index.Credentials))
}

// similarName returns a suggestion to append to a message, or "" if the name is known or none resembles it.
func similarName(name string, known []string) string {
	if near := printable.Near(name, known); name != "" && near != "" && !slices.Contains(known, name) {
		return "; is it " + printable.Escape(near) + "?"
	}
	return ""
}
