package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/secretaccess"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/archive"
)

// longestWatch is how long kube-apiserver keeps a watch open by default.
const longestWatch = time.Hour

// answerSecret lists who wrote, read or may have read a Secret.
func (s *search) answerSecret(ctx context.Context, q archive.Query) error {
	verbs, err := secretVerbs(s.operations)
	if err != nil {
		return err
	}
	collector := secretaccess.NewCollector(secretaccess.Query{
		Namespace: s.namespace, Name: s.secret, Start: q.Start, End: q.End, Verbs: verbs, Denied: s.denied, Sender: s.wantsSender,
	})
	if len(s.logs) == 0 {
		return s.answerSecretFromArchive(ctx, q, collector)
	}
	coverage, err := s.readLogs(ctx, collector.Add)
	if err != nil {
		return err
	}
	var notes []string
	switch {
	case coverage.Relevant > 0: // they may be in the unreadable lines
	case collector.SecretEvents == 0:
		notes = append(notes, "The log has no events for any Secret. The audit policy may omit them.")
	case collector.SecretReads == 0:
		notes = append(notes, "The log has no reads of any Secret. The audit policy may omit them.")
	}
	if err := s.printAccess(q, collector, append(notes, coverage.summary(s.now.Location()))); err != nil {
		return err
	}
	return coverage.incomplete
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

func (s *search) answerSecretFromArchive(ctx context.Context, q archive.Query, collector *secretaccess.Collector) error {
	wider := q
	if !q.Start.IsZero() {
		wider.Start = q.Start.Add(-longestWatch)
	}
	at, stop := printable.Progress(s.progress)
	at("querying VictoriaLogs …")
	found, err := s.archived.SecretRequests(ctx, wider, s.secret, collector.Add)
	stop()
	if err != nil {
		return err
	}
	var notes []string
	if !found.HasReads {
		notes = append(notes, "VictoriaLogs has no reads of any Secret in this period. mintlog does not archive reads, and the platform's audit policy may omit them.")
	}
	notes = append(notes, fmt.Sprintf("Searched VictoriaLogs since %s: %s, %d unreadable. Signatures were not checked.",
		q.Start.In(s.now.Location()).Format(time.DateTime), quantity(found.Rows, "matching row"), found.Unreadable))
	if err := s.printAccess(q, collector, notes); err != nil {
		return err
	}
	return unless(found.Unreadable == 0, "the result may be incomplete: some rows are not readable audit events")
}

// printAccess prints the rows. The notes follow a table, and go to stderr with the other formats.
func (s *search) printAccess(q archive.Query, collector *secretaccess.Collector, notes []string) error {
	rows := collector.Rows(s.limit)
	if collector.Refused > 0 {
		notes = slices.Insert(notes, 0, quantity(int64(collector.Refused), "refused request")+" not shown; use --denied.")
	}
	if len(rows) == 0 {
		notes = slices.Insert(notes, 0, s.nothing(q))
	} else if !collector.Named {
		notes = slices.Insert(notes, 0, "No request names this Secret. Check its name and namespace.")
	}
	footer := strings.Join(notes, "\n") + "\n"
	if s.output == "table" {
		_, err := io.WriteString(s.out, s.accessTable(rows)+footer)
		return err
	}
	defer fmt.Fprint(s.progress, footer)
	if s.output == "csv" {
		return writeAccessCSV(s.out, rows)
	}
	for _, r := range rows {
		if err := printable.WriteJSON(s.out, r, ""); err != nil {
			return err
		}
	}
	return nil
}
