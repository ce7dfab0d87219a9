package who

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/secretaccess"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
)

// longestWatch is how long kube-apiserver keeps a watch open by default.
const longestWatch = time.Hour

// answerSecret lists who wrote, read or may have read a Secret.
func (s *Search) answerSecret(ctx context.Context, q change.Query) error {
	verbs, err := secretVerbs(s.Operations)
	if err != nil {
		return err
	}
	query := secretaccess.Query{Namespace: s.Namespace, Name: s.Secret, Start: q.Start, End: q.End, Verbs: verbs, Denied: s.Denied, Sender: s.wantsSender}
	query.EveryAddress = s.Output != "table"
	collector := secretaccess.NewCollector(query)
	wantsReads := len(verbs) == 0 || slices.Contains(verbs, "get") || slices.Contains(verbs, "list")
	if len(s.Logs) == 0 {
		return s.answerSecretFromArchive(ctx, q, collector, wantsReads)
	}
	selection := *secretsAndCredentials
	if selection.Also = query.Words(); s.By != "" && secretaccess.IsPattern(s.Secret) {
		selection.Also, selection.AlsoAfterVerb = []string{s.By[strings.LastIndexByte(s.By, '/')+1:]}, true
	}
	if s.logs, err = s.readLogs(ctx, q, &selection, collector.AddFrom); err != nil {
		return err
	}
	s.logs.NoteSecretPolicy(wantsReads)
	s.coverage = s.logs.Coverage
	return errors.Join(s.printAccess(q, collector, s.logs.Text(s.Now.Location())), s.logs.Incomplete)
}

func secretVerbs(operations []string) (verbs []string, err error) {
	for _, operation := range operations {
		switch {
		case operation == "read":
			verbs = append(verbs, "get", "list", "watch")
		case operation == "write":
			verbs = append(verbs, "create", "update", "patch", "delete", "deletecollection", "mint", "revoke")
		case slices.Contains(secretaccess.Verbs(), operation):
			verbs = append(verbs, operation)
		default:
			return nil, fmt.Errorf("--operation %q: must be read, write or one of %s", operation, strings.Join(secretaccess.Verbs(), ", "))
		}
	}
	return verbs, nil
}

func (s *Search) answerSecretFromArchive(ctx context.Context, q change.Query, collector *secretaccess.Collector, wantsReads bool) error {
	wider := q
	if !q.Start.IsZero() {
		wider.Start = q.Start.Add(-longestWatch)
	}
	at, stop := printable.Progress(s.Progress)
	at("querying VictoriaLogs …")
	found, err := s.archive.SecretRequests(ctx, wider, s.Secret, collector.Add)
	if err == nil {
		err = s.surveyArchive(ctx, q)
	}
	stop()
	if err != nil {
		return err
	}
	if !found.HasReads && wantsReads {
		s.coverage.Exclude(coverage.Span{
			Cause: coverage.ReadsNotLogged, Detail: "VictoriaLogs has no reads of any Secret in this period",
			Remedy: "mintlog does not archive reads, and the platform's audit policy may omit them.",
		})
	}
	if found.Unreadable > 0 {
		s.coverage.Exclude(coverage.Span{Cause: coverage.Unreadable, Detail: "some rows are not readable audit events"})
	}
	summary := fmt.Sprintf("Searched VictoriaLogs since %s: %s, %d unreadable. Signatures were not checked.",
		cli.FormatTime(q.Start, s.Now.Location(), time.DateTime), cli.Quantity(found.Rows, "matching row"), found.Unreadable)
	return errors.Join(s.printAccess(q, collector, summary), cli.Unless(found.Unreadable == 0, "the result may be incomplete: some rows are not readable audit events"))
}

// printAccess prints the rows. The notes and the summary follow a table, and go to stderr with the other formats.
func (s *Search) printAccess(q change.Query, collector *secretaccess.Collector, summary string) error {
	rows, err := collector.Rows(s.Limit)
	if err != nil {
		return err
	}
	for i := 0; i < len(rows) && s.logs != nil; i++ {
		rows[i].Cluster = s.logs.ClusterName(rows[i].Cluster)
	}
	searched := s.coverageOf(q.Start, q.End)
	var notes []string
	if len(rows) == 0 {
		notes = append(notes, s.nothing(searched))
	} else if !collector.Named && !secretaccess.IsPattern(s.Secret) {
		notes = append(notes, "No request names this Secret. Check its name and namespace.")
	}
	if collector.Refused > 0 {
		notes = append(notes, cli.Quantity(int64(collector.Refused), "refused request")+" not shown; use --denied.")
	}
	for _, span := range searched.Missing {
		notes = append(notes, printable.Escape(span.String()))
	}
	if collector.AddressesOmitted() {
		err = fmt.Errorf("the result is incomplete: more than %d addresses; narrow the search with --since, --until or --by", secretaccess.MaxExtraAddresses)
	}
	return errors.Join(s.writeAccess(rows, append(notes, summary)), err, s.enforceStrict(searched))
}

func (s *Search) writeAccess(rows []secretaccess.Row, notes []string) error {
	footer := strings.Join(notes, "\n") + "\n"
	if s.Output == "table" {
		_, err := io.WriteString(s.Out, s.accessTable(rows)+footer)
		return err
	}
	defer fmt.Fprint(s.Progress, footer)
	if s.Output == "csv" {
		return writeAccessCSV(s.Out, rows)
	}
	for _, r := range rows {
		if err := printable.WriteJSON(s.Out, r, ""); err != nil {
			return err
		}
	}
	return nil
}
