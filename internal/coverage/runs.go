package coverage

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// A Run is a range of probes of one series that have all arrived. If it has a whole round, it is a period, and covers the
// time from the start of its first whole round to the end of its last. Otherwise it is a fragment, and covers nothing.
type Run struct {
	Series int64     `json:"series"`
	First  int64     `json:"first"`
	Last   int64     `json:"last"`
	From   time.Time `json:"from,omitzero"`  // zero if no round starts in it
	Until  time.Time `json:"until,omitzero"` // zero if no round ends in it
}

// Contains reports whether this run has every probe of the other.
func (r Run) Contains(other Run) bool {
	return r.Series == other.Series && r.First <= other.First && other.Last <= r.Last
}

func (r Run) isFragment() bool { return r.From.IsZero() || r.Until.Before(r.From) }

// JoinRuns merges the runs that no missing probe separates, and sorts them by number. Numbers also decide which times
// bound the result, so the next probe corrects the time from a wrong clock.
func JoinRuns(runs []Run) (joined []Run) {
	byNumber := func(a, b Run) int {
		return cmp.Or(cmp.Compare(a.Series, b.Series), cmp.Compare(a.First, b.First), a.From.Compare(b.From))
	}
	for _, r := range slices.SortedFunc(slices.Values(runs), byNumber) {
		if len(joined) == 0 {
			joined = append(joined, r)
			continue
		}
		last := &joined[len(joined)-1]
		if last.Series != r.Series || r.First > last.Last+1 {
			joined = append(joined, r)
			continue
		}
		last.From = cmp.Or(last.From, r.From)
		if r.Last > last.Last {
			last.Last, last.Until = r.Last, cmp.Or(r.Until, last.Until)
		}
	}
	return joined
}

// Periods joins runs, and leaves out the fragments.
func Periods(runs []Run) []Run { return slices.DeleteFunc(JoinRuns(runs), Run.isFragment) }

// Bounds of a ProbeRecord.
const (
	maxPeriods = 512
	// maxFragments lasts for at least 25 hours while one kube-apiserver's log is not read.
	maxFragments = 6000
	// fragmentAge is how long after the end of a hole its fragments wait for the missing probes.
	fragmentAge = 7 * day
)

// A ProbeRecord holds the runs that have arrived, as compressed JSON. The envelope of each batch in the stream carries it
// on, so the archivers update it by a conditional append.
type ProbeRecord []byte

// NewProbeRecord encodes joined runs, without the oldest ones beyond its bounds.
func NewProbeRecord(runs []Run, now time.Time) ProbeRecord {
	var kept []Run
	periodsLeft, fragmentsLeft := maxPeriods, maxFragments
	for _, r := range slices.Backward(runs) {
		left := &periodsLeft
		if r.isFragment() {
			left = &fragmentsLeft
		} else if now.Sub(r.From) > fragmentAge {
			fragmentsLeft = 0
		}
		if *left > 0 {
			*left--
			kept = append(kept, r)
		}
	}
	slices.Reverse(kept)
	var record bytes.Buffer // writing to it cannot fail
	compressor, _ := flate.NewWriter(&record, flate.BestSpeed)
	_ = json.NewEncoder(compressor).Encode(kept)
	_ = compressor.Close()
	return record.Bytes()
}

// Runs decodes the record.
func (p ProbeRecord) Runs() (runs []Run, err error) {
	if len(p) == 0 {
		return nil, nil
	}
	if err := json.NewDecoder(flate.NewReader(bytes.NewReader(p))).Decode(&runs); err != nil {
		return nil, fmt.Errorf("read the record of probes: %w", err)
	}
	return runs, nil
}

// RunsOfBatch decodes the record in the envelope that starts a batch.
func RunsOfBatch(batch []byte) ([]Run, error) {
	var envelope struct{ Probes ProbeRecord }
	if err := json.NewDecoder(bytes.NewReader(batch)).Decode(&envelope); err != nil {
		return nil, fmt.Errorf("read a batch: %w", err)
	}
	return envelope.Probes.Runs()
}
