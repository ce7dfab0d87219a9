package format

import (
	"bytes"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// OpenEnvelope splits a message of the stream of batches into its envelope and its compressed lines.
func OpenEnvelope(value []byte) (e Envelope, body []byte, err error) {
	head, body, _ := bytes.Cut(value, []byte("\n"))
	if err = decodeVersioned("a batch", head, &e, &e.Version); errors.Is(err, ErrNewerFormat) {
		return e, nil, err
	}
	if err != nil || e.Batch == "" {
		return e, nil, errors.Join(errors.New("invalid batch"), err)
	}
	return e, body, nil
}

// CheckedDays holds, by date, the fingerprints of the days in which a comparison found no row missing. Each batch carries
// it on, and earlier releases drop it, so the first start after an upgrade compares everything.
type CheckedDays map[string]string

// Forget removes the days on which a range starts and ends.
func (c CheckedDays) Forget(r timing.Range) {
	delete(c, r.From.UTC().Format(time.DateOnly))
	delete(c, r.To.UTC().Format(time.DateOnly))
}

// An Envelope is what stands before a batch in the stream of batches, on a line of its own.
type Envelope struct {
	Version int       `json:"version,omitempty"`
	Batch   string    `json:"batch"`
	Rows    int       `json:"rows"` // the seal's among them
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`
	Key     []byte    `json:"key"` // that the seal was signed with
	Since   time.Time `json:"since"`
	Heads   Heads     `json:"heads"` // once this batch is there

	SealedAt     time.Time            `json:"sealedAt,omitzero"`
	ProvenFrom   time.Time            `json:"provenFrom,omitzero"`
	RequiredFrom time.Time            `json:"requiredFrom,omitzero"`
	Probes       coverage.ProbeRecord `json:"probes,omitempty"` // a release before 0.6.0 drops it
	// FirstChange and LastChange are the times of the rows in a batch of change rows, which has no others.
	FirstChange time.Time   `json:"firstChange,omitzero"`
	LastChange  time.Time   `json:"lastChange,omitzero"`
	Derived     change.Span `json:"derived,omitzero"` // an archiver that writes no change rows drops it
	Checked     CheckedDays `json:"checked,omitempty"`
}

// GapSource is the source of the gap that the loss of the batch leaves. It lets verify excuse exactly this batch.
func (e Envelope) GapSource() string {
	series, head := HeadOf(e.Heads, e.First.Format(time.DateOnly))
	return coverage.Batches{Series: series, First: head.Number, Last: head.Number}.Source()
}
