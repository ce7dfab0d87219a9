package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	// longestWatch is how long kube-apiserver keeps a watch open by default. One that began before a range can reach into it.
	longestWatch = time.Hour
	// longestWithoutReads is how long a cluster that logs reads of Secrets may log none.
	longestWithoutReads = time.Hour
)

var unreadableRows = coverage.Span{Cause: coverage.Unreadable, Detail: "some rows are not readable audit events"}

// A Source is the audit.Source for an installation's VictoriaLogs.
type Source struct {
	Archive  *archive.Archive
	Record   *seals.Record // empty if it was not read
	Deadline time.Duration // the installation's; 0 is the default
}

func archiveQuery(q change.Query) archive.Query {
	return archive.Query{Start: q.Start, End: q.End, Namespace: q.Namespace, Credential: q.Credential, KMS: q.KMS}
}

func (s *Source) Changes(ctx context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	o.Gaps = s.Record.Gaps
	return s.Archive.ListChanges(ctx, archiveQuery(q), archive.ChangeOptions{JoinOptions: o, Own: own, Keys: s.Record.TrustedKeys()}, handle)
}

func (s *Source) Index(ctx context.Context, q change.Query) (change.Index, error) {
	index, err := s.Archive.Index(ctx, archiveQuery(q))
	return change.Index(index), err
}

// Coverage is that of the archive at all times.
func (s *Source) Coverage(ctx context.Context, q change.Query, now time.Time) (audit.Coverage, error) {
	known, err := s.survey(ctx, archiveQuery(q), now)
	return s.coverageOf(known, time.Time{}), err
}

func (s *Source) Await(ctx context.Context, at time.Time) { s.Record.Probing.Await(ctx, at) }

// survey collects all that the coverage of any question rests on. It must come before the query for events.
func (s *Source) survey(ctx context.Context, q archive.Query, now time.Time) (known coverage.Archive, err error) {
	from := audit.MoveBound(q.Start, -attribution.CommitAfter)
	if known, err = s.Record.Coverage(ctx, s.Archive, from, now, s.Deadline); err != nil {
		return known, err
	}
	known.Gaps = coverage.InNamespace(known.Gaps, q.Namespace)
	//lint:ignore SA1019 it is deprecated only for other modules
	err = s.Archive.Survey(ctx, q, s.Record.Heads, &known)
	return known, err
}

func (s *Source) coverageOf(known coverage.Archive, from time.Time) audit.Coverage {
	c := audit.Coverage{Coverage: known.Coverage(from, time.Time{}), Newest: known.Newest}
	_, c.End = known.Unprobed()
	c.Unprobed, c.Deadline = s.Record.Probing.Unreached(), s.Record.Probing.DeadlineOr(s.Deadline)
	c.Unproven = s.Record.HasGaps && known.Watermarks.RequiredFrom.IsZero()
	if start := known.Start(); start.Cause == coverage.BeforeArchive && !known.Installed.IsZero() {
		c.BeforeInstallation = &start
	}
	return c
}

// Requests does not check signatures.
func (s *Source) Requests(ctx context.Context, q audit.RequestQuery, c audit.Collector) (audit.Coverage, error) {
	search := s.requestsForSecret
	if q.Secret == "" {
		search = s.requestsOfSender
	}
	merger := audit.NewMerger(c)
	covered, err := search(ctx, q, func(e event.Event) { merger.Add(e, "") })
	if note := covered.EndNote(q.End, q.Now); note != "" {
		covered.Summary = strings.TrimSpace(covered.Summary + " " + note)
	}
	return covered, errors.Join(err, merger.Flush())
}

func (s *Source) requestsForSecret(ctx context.Context, q audit.RequestQuery, handle func(event.Event)) (audit.Coverage, error) {
	known, err := s.survey(ctx, archive.Query{Start: q.Start, End: q.End, Namespace: q.Namespace}, q.Now)
	if err != nil {
		return audit.Coverage{}, err
	}
	found, err := s.Archive.SecretRequests(ctx, archive.Query{Start: audit.MoveBound(q.Start, -longestWatch), End: q.End, Namespace: q.Namespace}, q.Secret, handle)
	if err != nil {
		return audit.Coverage{}, err
	}
	if !audit.IsArchived(q.Secret) {
		known.Removed = nil
	}
	c := s.coverageOf(known, time.Time{})
	if !found.HasReads && q.NeedsReads {
		c.Exclude(coverage.Span{
			Cause: coverage.ReadsNotLogged, Detail: "VictoriaLogs has no reads of any Secret in this period",
			Remedy: "mintlog does not archive reads, and the platform's audit policy may omit them.",
		})
	}
	if found.Unreadable > 0 {
		c.Exclude(unreadableRows)
		c.Incomplete = errors.New("the result may be incomplete: " + unreadableRows.Detail)
	}
	c.Summary = fmt.Sprintf("Searched VictoriaLogs since %s: %s, %d unreadable. Signatures were not checked.",
		cli.FormatTime(q.Start, q.Now.Location(), time.DateTime), cli.Quantity(found.Rows, "matching row"), found.Unreadable)
	return c, nil
}

// requestsOfSender searches all namespaces, up to now.
func (s *Source) requestsOfSender(ctx context.Context, q audit.RequestQuery, handle func(event.Event)) (audit.Coverage, error) {
	s.Await(ctx, q.Now)
	known, err := s.survey(ctx, archive.Query{Start: q.Start}, q.Now)
	if err != nil {
		return audit.Coverage{}, err
	}
	var reads audit.Extent // of any Secret, by anyone
	found, err := s.Archive.RequestsBy(ctx, audit.MoveBound(q.Start, -longestWatch), q.Sender, func(e event.Event) {
		if audit.IsGetOrListOfSecrets(&e) {
			reads.Include(e.RequestReceivedTimestamp)
		}
		handle(e)
	})
	if err != nil {
		return audit.Coverage{}, err
	}
	c := s.coverageOf(known, q.Start)
	if found.Unreadable > 0 {
		c.Exclude(unreadableRows)
	}
	noReads := coverage.Span{
		Cause: coverage.ReadsNotLogged, Detail: "VictoriaLogs has no reads of any Secret", Remedy: "mintlog does not archive reads; use --log.",
	}
	if !found.HasReads {
		c.Exclude(noReads)
		return c, nil
	}
	before, after := noReads, noReads
	before.Until, after.From = reads.First, reads.Last
	if reads.First.Sub(q.Start) > longestWithoutReads {
		c.Exclude(before)
	}
	if cmp.Or(q.End, q.Now).Sub(reads.Last) > longestWithoutReads {
		c.Exclude(after)
	}
	c.Summary = fmt.Sprintf("Searched VictoriaLogs, which has reads from %s to %s. Signatures were not checked.",
		cli.FormatTime(reads.First, q.Now.Location(), time.DateTime), cli.FormatTime(reads.Last, q.Now.Location(), time.DateTime))
	return c, nil
}
