package who

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
)

// answerSecret lists who wrote, read or may have read a Secret.
func (s *Search) answerSecret(ctx context.Context, q change.Query) error {
	verbs, err := secretVerbs(s.Operations)
	if err != nil {
		return err
	}
	query := AccessQuery{Namespace: s.Namespace, Name: s.Secret, Start: q.Start, End: q.End, Verbs: verbs, Denied: s.Denied, Sender: s.wantsSender}
	query.EveryAddress, query.MaxRows, query.Warn = s.Output != "table", s.MaxRows, s.Warn
	collector := NewCollector(query)
	wantsReads := len(verbs) == 0 || slices.Contains(verbs, "get") || slices.Contains(verbs, "list")
	s.await(ctx, q)
	at, stop := printable.Progress(s.Progress)
	if s.files == nil {
		at("querying VictoriaLogs …")
	}
	covered, err := s.Source.Requests(ctx, audit.RequestQuery{
		Start: q.Start, End: q.End, Now: s.Now, Namespace: s.Namespace, Secret: s.Secret,
		Sender: s.By[strings.LastIndexByte(s.By, '/')+1:], NeedsReads: wantsReads,
	}, collector)
	stop()
	if err != nil {
		return err
	}
	if collector.TooLarge() {
		return fmt.Errorf("the answer has more than %d rows; narrow the search with a name, --namespace, --by, --operation, --since or --until", s.MaxRows)
	}
	s.setCoverage(covered)
	return errors.Join(s.printAccess(q, collector, covered.Summary), covered.Incomplete)
}

func secretVerbs(operations []string) (verbs []string, err error) {
	for _, operation := range operations {
		switch {
		case operation == "read":
			verbs = append(verbs, "get", "list", "watch")
		case operation == "write":
			verbs = append(verbs, "create", "update", "patch", "delete", "deletecollection", "mint", "revoke")
		case slices.Contains(Verbs(), operation):
			verbs = append(verbs, operation)
		default:
			return nil, fmt.Errorf("--operation %q: must be read, write or one of %s", operation, strings.Join(Verbs(), ", "))
		}
	}
	return verbs, nil
}

// printAccess prints the rows. The notes and the summary follow a table, and go to stderr with the other formats.
func (s *Search) printAccess(q change.Query, collector *Collector, summary string) (err error) {
	rows := collector.Rows(s.Limit)
	for i := 0; i < len(rows) && s.files != nil; i++ {
		rows[i].Cluster = s.files.Logs.ClusterName(rows[i].Cluster)
	}
	searched := s.coverageOf(q.Start, q.End)
	var notes []string
	if len(rows) == 0 {
		notes = append(notes, s.nothing(searched))
	} else if !collector.Named && !audit.IsPattern(s.Secret) {
		notes = append(notes, "No request names this Secret. Check its name and namespace.")
	}
	if collector.Refused > 0 {
		notes = append(notes, cli.Quantity(int64(collector.Refused), "refused request")+" not shown; use --denied.")
	}
	for _, span := range searched.Missing {
		notes = append(notes, printable.Escape(span.String()))
	}
	if collector.AddressesOmitted() {
		err = fmt.Errorf("the result is incomplete: more than %d addresses; narrow the search with --since, --until or --by", MaxExtraAddresses)
	}
	return errors.Join(s.writeAccess(rows, append(notes, summary)), err, s.enforceStrict(searched))
}

func (s *Search) writeAccess(rows []AccessRow, notes []string) error {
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
