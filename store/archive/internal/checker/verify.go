package checker

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// VerifyOptions say against what an archive is checked.
type VerifyOptions struct {
	Keys []ed25519.PublicKey
	// Revoked are leaked keys. A seal signed by one counts only if Heads or a trusted seal confirms it.
	Revoked []ed25519.PublicKey
	// Heads are the newest seals as they were kept elsewhere.
	Heads format.Heads
	// RecordedSince is when the record of Keys and Heads was created. It is zero if there is no such record.
	RecordedSince time.Time
	// Gaps are the recorded and the accepted gaps. They must not come from VictoriaLogs, where they are unsigned.
	Gaps []gap.Gap
	// Kept is from when on the archive should have all; zero: from its first row on.
	Kept time.Time
	Now  time.Time
	// Event receives signed events, and unsigned ones that no signed row describes. It may be nil.
	Event func(event.Event)
	// ForeignEvent, if set, receives the events that only other pipelines have, in place of Event.
	ForeignEvent func(event.Event)
	// UnsignedEvent, if set, receives the events of all unsigned rows, in place of Event and ForeignEvent.
	UnsignedEvent func(event.Event)
	// Own and Deadline must be the archiver's, so that the same changes follow from the events.
	Own      attribution.Identities
	Deadline time.Duration
	// ChangeRows is what ChangeRowSpan returned, as it was kept elsewhere.
	ChangeRows change.Span
	// Until, if set, is the time up to which a watermark must prove that an export is complete.
	Until time.Time
	// Tell reports progress. It may be nil.
	Tell func(day string, rows int)
}

// A rowKind selects the rows for one pass of a verification.
type rowKind int

const (
	sealRows rowKind = iota
	batchedRows
	unbatchedRows
	watermarkRows // of an export
)

// A rowSource streams the rows of one kind from whole days, in any order.
type rowSource func(kind rowKind, handle func(format.Fields) error) error

// A checker first reads every seal and decides which to trust (seals.go). Then it compares rows with seals, a day
// at a time (rows.go), and the remaining rows with the signed ones (unsigned.go).
type checker struct {
	VerifyOptions
	tally
	cluster string
	export  bool // the rows may start and end in the middle of a day
	verdict Verdict

	links     map[string]*link // by the seal's digest
	expect    format.Heads     // the newest seals that are known to have existed
	cutSeries map[string]bool  // series with sealed rows from before the start of the export

	expectedAt   map[string]time.Time // by series, when another series' seal first named its head in expect
	lastRecorded time.Time            // when the newest batch that Heads confirms was sealed

	batchGaps    map[string][]batchGap // by series
	oldestDay    time.Time             // that has any row
	hasDiskLimit func() bool           // nil for an export
	changes      *changeChecker        // nil for an export, and if no change rows are expected
}

func newChecker(cluster string, o VerifyOptions) *checker {
	if o.Tell == nil {
		o.Tell = func(string, int) {}
	}
	if o.Event == nil {
		o.Event = func(event.Event) {}
	}
	if o.ForeignEvent == nil {
		o.ForeignEvent = o.Event
	}
	c := &checker{
		VerifyOptions: o, cluster: cluster, tally: tally{map[differenceKey]*Difference{}, map[Doubt]*Doubt{}},
		links: map[string]*link{}, expect: format.Heads{}, cutSeries: map[string]bool{}, expectedAt: map[string]time.Time{},
		batchGaps: batchGaps(o.Gaps),
	}
	maps.Copy(c.expect, o.Heads)
	return c
}

func (c *checker) run(sources ...rowSource) (Verdict, error) {
	for _, source := range sources {
		if err := source(sealRows, c.addSeal); err != nil {
			return Verdict{}, err
		}
	}
	c.extendTrust()
	for _, source := range sources {
		if err := c.checkRows(source); err != nil {
			return Verdict{}, err
		}
	}
	c.checkChains()
	c.checkKeys()
	if c.changes != nil {
		if err := c.changes.finish(); err != nil {
			return Verdict{}, err
		}
	}
	c.addTo(&c.verdict)
	slices.SortFunc(c.verdict.Losses, func(a, b gap.Gap) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Source, b.Source)) })
	return c.verdict, nil
}

// Verify checks what VictoriaLogs has, one day after the other, newest first.
func Verify(ctx context.Context, a *search.Archive, o VerifyOptions) (Verdict, error) {
	days, err := daysWithRows(ctx, a)
	if err != nil {
		return Verdict{}, err
	}
	c := newChecker(a.Cluster(), o)
	c.hasDiskLimit = sync.OnceValue(func() bool { return a.HasDiskLimit(ctx) })
	if c.changes, err = newChangeChecker(ctx, a, c); err != nil {
		return Verdict{}, err
	}
	var sources []rowSource
	for _, day := range slices.Backward(days) {
		sources = append(sources, func(kind rowKind, handle func(format.Fields) error) error {
			return readDay(ctx, a, day, kind, rowsTogether, handle, c.changes.endWindow)
		})
	}
	if len(days) > 0 {
		c.oldestDay = days[0]
	}
	return c.run(sources...)
}

// rowsTogether is how many rows are asked for at a time, about. Their events are held in memory and sorted.
const rowsTogether = 5000

// selection returns the log source and the filter of a kind. Other pipelines' rows are selected only if mintlog would
// archive the same request.
func (k rowKind) selection() (source, filter string) {
	switch k {
	case sealRows:
		return format.SealSource, ""
	case batchedRows:
		return format.LogSource, search.InBatch
	}
	return format.LogSource, vlogs.Exactly(format.FieldBatch, "") + " (!" + vlogs.Exactly(format.FieldEventID, "") + " or " + search.Filter(search.Query{}) + " or " + search.Filter(search.Query{KMS: true}) + ")"
}

// readDay calls handle with each row of one kind on a day. It reads windows newest first, and calls endWindow after each.
func readDay(ctx context.Context, a *search.Archive, day time.Time, kind rowKind, together int, handle func(format.Fields) error, endWindow func() error) error {
	source, filter := kind.selection()
	windows, err := a.Split(ctx, wholeDay(day), source, filter, together)
	for _, w := range windows {
		if err := a.ScanFields(ctx, w.Range, source, filter, handle); err != nil {
			return err
		}
		if err := endWindow(); err != nil {
			return err
		}
	}
	return err
}

func wholeDay(day time.Time) timing.Range { return timing.Range{From: day, To: day.Add(timing.Day)} }

// daysWithRows are those with rows of this cluster, the oldest first.
func daysWithRows(ctx context.Context, a *search.Archive) ([]time.Time, error) {
	counts := map[time.Time]int{}
	for _, source := range []string{format.SealSource, format.LogSource} {
		if err := a.Count(ctx, time.Time{}, time.Time{}, source, "", "1d", counts); err != nil {
			return nil, err
		}
	}
	return slices.SortedFunc(maps.Keys(counts), time.Time.Compare), nil
}
