package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

const (
	// patience is how long a consumer may stand still.
	patience = 10 * time.Second
	// heldBatchPatience applies while the archiver holds a batch. It acknowledges one only 15 s after its insert.
	heldBatchPatience = 30 * time.Second
	// glance is how far apart its looks at the stream are meanwhile.
	glance = time.Second
)

// nearlyFull is the share of a stream's bound from which on it is.
const nearlyFull = 0.8

// streamFacts are two looks at the stream, and the gaps.
type streamFacts struct {
	streams       []stream.StreamState
	before, after []stream.ConsumerState
	apart         time.Duration // the looks
	gaps          []gap.Gap
	limitation    string // of an old NATS server
}

func (d *Doctor) lookAtStream(ctx context.Context, c *cluster) []Finding {
	if d.Stream == nil && c.hasBuiltInStream() {
		return []Finding{skipped("--nats was not given (docs/guides/install.md#connect-to-the-stream)")}
	}
	if d.Stream == nil {
		return []Finding{skipped("--nats was not given (the stream of mintlog all is embedded and has no listener)")}
	}
	var f streamFacts
	var err error
	_, f.before, err = d.Stream.Inspect(ctx)
	if err == nil {
		f.gaps, err = d.Stream.Gaps(ctx)
		stored, _ := d.readLosses(ctx) // without the acceptances, every open gap is reported
		// The coverage check reports a gap that still grows.
		f.gaps = slices.DeleteFunc(stored.Accepted.Overlay(f.gaps), coverage.IsOngoing)
	}
	for began := time.Now(); err == nil; {
		f.streams, f.after, err = d.Stream.Inspect(ctx)
		f.apart = time.Since(began)
		if err == nil && !f.needsAnotherLook(ctx) {
			f.limitation = d.Stream.ServerLimitation()
			return judgeStream(f)
		}
		select {
		case <-ctx.Done():
		case <-time.After(glance):
		}
	}
	return []Finding{fail("check that NATS runs with JetStream, that --nats is reachable from this machine, and that --nats-credentials allows inspecting the streams", "cannot inspect the stream: %s", words(err))}
}

// needsAnotherLook gives up on a held batch shortly before ctx ends, so that a short --timeout does not fail the check.
func (f streamFacts) needsAnotherLook(ctx context.Context) bool {
	deadline, hasDeadline := ctx.Deadline()
	endsSoon := hasDeadline && time.Until(deadline) < 3*glance
	if endsSoon && f.apart >= patience {
		return false
	}
	return slices.ContainsFunc(f.after, f.needsMoreTime)
}

// needsMoreTime reports whether a consumer stands still, but not yet for longer than a healthy one may.
func (f streamFacts) needsMoreTime(c stream.ConsumerState) bool {
	if !f.stands(c) {
		return false
	}
	if c.Name == stream.ArchiverBatches && c.Unsettled > 0 {
		return f.apart < heldBatchPatience
	}
	return f.apart < patience
}

// stands reports whether something waited for a consumer at the first look, and it has handled nothing until the last.
func (f streamFacts) stands(c stream.ConsumerState) bool {
	i := slices.IndexFunc(f.before, func(b stream.ConsumerState) bool { return b.Name == c.Name })
	if i < 0 || waiting(f.before[i]) == 0 || waiting(c) == 0 || c.Handled != f.before[i].Handled {
		return false
	}
	// After a restart, the events that the previous process held wait for their redelivery.
	if isCaughtUp := c.Pending == 0 && c.Readers > 0; isCaughtUp && c.Name == stream.ProjectorEvents {
		return false
	}
	return !c.Name.IsLate() || c.Delivered == f.before[i].Delivered
}

// waiting counts the events that a consumer should be handling. The projector holds a request without a response for longer
// than doctor waits, and fetches no others meanwhile.
func waiting(c stream.ConsumerState) uint64 {
	if c.Name.IsLate() && c.Unsettled > 0 {
		return 0
	}
	return c.Pending + uint64(max(c.Unsettled, 0))
}

func judgeStream(f streamFacts) []Finding {
	const parts = "check that mintlog streams or mintlog all runs: they create streams and consumers"
	var findings []Finding
	var bytes uint64
	for _, s := range f.streams {
		bytes += s.Bytes
		if s.Missing {
			findings = append(findings, fail(parts, "%s is missing", s.Name))
		}
		if full := float64(s.Bytes) / float64(s.MaxBytes); s.MaxBytes > 0 && !s.Discards && full >= nearlyFull {
			findings = append(findings, fail("check that projector and archiver read it; raise --stream-max-bytes or --evidence-max-bytes", "%s is %.0f %% full: it rejects new messages when full", s.Name, 100*full))
		}
		if s.Offline > 0 || s.Current > 0 && s.Current < s.Replicas {
			findings = append(findings, warn("check that every server of the NATS cluster runs", "%s has %d of %d replicas in sync", s.Name, s.Current, s.Replicas))
		}
	}
	for i, c := range f.after {
		part, _, _ := strings.Cut(string(c.Name), "-")
		switch {
		case c.Missing:
			findings = append(findings, fail(parts, "the consumer %s is missing: events are kept for existing consumers only", c.Name))
		case !f.stands(c):
		case c.Pending > 0 && c.Unsettled == 0 && c.Readers == 0 && c.Delivered == f.before[i].Delivered:
			findings = append(findings, fail("check that the "+part+" runs", "%d events wait for the %s (%s) and nobody reads them", waiting(c), part, c.Name))
		default:
			findings = append(findings, warn("see the log of the "+part+": its destination may be down", "%d events wait for the %s (%s), and it handled none for %s", waiting(c), part, c.Name, f.apart.Round(time.Second)))
		}
	}
	if f.limitation != "" {
		findings = append(findings, warn("upgrade NATS (deploy/nats/README.md)", "%s", f.limitation))
	}
	findings = append(findings, judgeGaps(f.gaps)...)
	if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Verdict != OK }) {
		gaps := "no gap open"
		if slices.ContainsFunc(f.gaps, gap.Gap.Open) {
			gaps = "every open gap is accepted"
		}
		findings = append(findings, good("%d streams with %d KiB, %d consumers that keep up, %s", len(f.streams), bytes>>10, len(f.after), gaps))
	}
	return findings
}

func judgeGaps(list []gap.Gap) []Finding {
	var open []string
	for _, g := range coverage.Outstanding(list) {
		from := "the beginning"
		if !g.From.IsZero() {
			from = g.From.UTC().Format(time.RFC3339)
		}
		open = append(open, fmt.Sprintf("%s from %s to %s (%s)", g.Source, from, g.End().UTC().Format(time.RFC3339), coverage.Reason(g)))
	}
	if len(open) == 0 {
		return nil
	}
	return []Finding{warn("mintlog gaps says which of them mintlog replay can close, and mintlog gaps accept accepts the others", "%s open in audit logs: %s", counted(len(open), "gap is", "gaps are"), some(open))}
}

// settled is the age from which an operation's event should be in the archive, and its name in the history.
const settled = attribution.DefaultDeadline

func (d *Doctor) lookAtArchive(ctx context.Context, _ *cluster) []Finding {
	if d.Archive == nil {
		return []Finding{warn("pass --victorialogs", "not checked: --victorialogs was not given")}
	}
	keeps, err := d.Archive.Retention(ctx)
	if err != nil {
		return []Finding{fail("check that VictoriaLogs runs and accepts your credentials, and that --victorialogs is reachable from this machine and is not vlinsert", "cannot query the archive: %s", words(err))}
	}
	findings := []Finding{judgeRetention(keeps, d.Retention)}
	if d.Archive.HasDiskLimit(ctx) {
		findings = append(findings, warn("check that VictoriaLogs' -retention.maxDisk… limit leaves room for the whole retention, or remove it",
			"the archive has a disk limit, which can delete days before the retention ends"))
	}
	switch err := d.Archive.CheckInsert(ctx); {
	case err == nil:
	case strings.Contains(err.Error(), "disk is full"):
		findings = append(findings, fail("free disk space for VictoriaLogs, or expand its volume; events wait in the stream meanwhile", "cannot insert into the archive: %s", words(err)))
	case d.HasInsertURL:
		findings = append(findings, fail("check that vlinsert runs, and that --victorialogs-insert-url is its URL", "cannot insert into the archive: %s", words(err)))
	default: // the archiver may have another URL, or other credentials
		findings = append(findings, warn("if this is vlselect, set the chart's victorialogs.insertUrl and pass --victorialogs-insert-url: otherwise nothing is archived",
			"--victorialogs refuses inserts: %s", words(err)))
	}
	return findings
}

func judgeRetention(keeps, wanted time.Duration) Finding {
	days := func(t time.Duration) string { return fmt.Sprintf("%.4g days", t.Hours()/24) }
	switch {
	case keeps == 0:
		return warn("check that VictoriaLogs' -retentionPeriod is at least "+days(wanted), "the archive responds but does not report its retention, as is normal for a VictoriaLogs cluster")
	case keeps < wanted:
		return fail("raise VictoriaLogs' -retentionPeriod, or lower the mint server's --retention", "the archive keeps events for %s, but the mint server expects %s: older operations become Unattributed when histories are rebuilt", days(keeps), days(wanted))
	}
	return good("the archive responds and keeps events for %s; the mint server expects %s", days(keeps), days(wanted))
}

func (d *Doctor) checkHistories(ctx context.Context, c *cluster) []Finding {
	stored, _ := d.readLosses(ctx) // if it is unreadable, every operation needs a name
	return d.lookAtHistories(ctx, c, coverage.UpToNow(stored.Gaps, d.now()))
}

// lookAtHistories looks whether the newest operation of each account bears a name, once its event has had the time to come.
func (d *Doctor) lookAtHistories(ctx context.Context, c *cluster, gaps []gap.Gap) []Finding {
	var unnamed []string
	var newest *secret // of those of which nothing says why
	named, notLogged, deadline := 0, 0, max(settled, d.AttributionDeadline)
	for i := range c.secrets {
		s := &c.secrets[i]
		missing, _ := coverage.Excuse(gaps, coverage.Change{Stored: s.newest.At, IsCurrent: true, LastDirectWrite: s.writtenDirectly})
		switch {
		case !s.labelled || s.leaving || s.newest.ID == "" || s.newest.Operation.ByPlatform() || d.now().Sub(s.newest.At) < deadline:
			continue
		case s.named:
			named++
			continue
		case coverage.IsUnlogged(missing) && !s.judged:
			notLogged++
			continue
		case !s.judged && (newest == nil || s.newest.At.After(newest.newest.At)):
			newest = s
		}
		unnamed = append(unnamed, s.Namespace+"/"+s.credential())
	}
	if len(unnamed) == 0 && named == 0 && notLogged > 0 {
		return []Finding{skipped("the newest operations were not logged")}
	}
	if len(unnamed) == 0 && named == 0 {
		return []Finding{skipped("no account's newest mint or revoke is older than " + deadline.String())}
	}
	if len(unnamed) == 0 {
		return []Finding{good("%s", counted(named, "account has its newest operation attributed", "accounts have their newest operation attributed"))}
	}
	if newest != nil && d.archived(ctx, newest) {
		return []Finding{fail("check the projector's pod, its log and mintlog_projector_failures_total",
			"the newest operation, on %s/%s, is unattributed although the archive has its audit event: the projector does not write histories", newest.Namespace, newest.credential())}
	}
	return []Finding{warn("run kubectl credentials history for each, and follow docs/alerts.md: MintlogUserNotKnownYet if it says \"not known yet\", otherwise MintlogUnattributedOperation",
		"%s whose newest operation is unattributed: %s", counted(len(unnamed), "account", "accounts"), some(unnamed))}
}

// archived reports whether the archive has the event of an account's newest operation.
func (d *Doctor) archived(ctx context.Context, s *secret) (found bool) {
	if d.Archive == nil {
		return false
	}
	q := archive.Query{
		Namespace: s.Namespace, Credential: s.credential(), AuditID: s.newest.AuditID,
		Start: s.newest.At.Add(-clocksApart), End: s.newest.At.Add(clocksApart),
	}
	err := d.Archive.Query(ctx, q, func(e event.Event) error {
		_, is := e.Operation()
		found = found || is && e.Eligible()
		return nil
	})
	return found && err == nil // if it cannot be asked, the check archive says why
}
