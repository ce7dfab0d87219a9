package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/gap"
)

// A Fault is a way in which an archive can differ from what was signed.
type Fault string

const (
	Removed  Fault = "Removed"
	Altered  Fault = "Altered"
	Inserted Fault = "Inserted"
	// Contradicting is an unsigned row that says something else about a request than a signed row does.
	Contradicting Fault = "Contradicting"
)

// A Difference is what was done to rows of one namespace and one day.
type Difference struct {
	Fault     Fault     `json:"fault"`
	Namespace string    `json:"namespace,omitempty"` // empty: of any
	First     time.Time `json:"first"`               // the times that the rows are filed under, or those around them
	Last      time.Time `json:"last"`
	Rows      int       `json:"rows,omitempty"` // 0: nobody knows
	// ChangeRows is true if the rows are derived ones, and not events or seals.
	ChangeRows bool `json:"changeRows,omitempty"`
}

// A Reason says why something could not be verified.
type Reason string

const (
	ReasonNothingSigned    Reason = "NothingSigned"
	ReasonUnknownKey       Reason = "UnknownKey"
	ReasonRevokedKey       Reason = "RevokedKey"
	ReasonEarlierKey       Reason = "EarlierKey"
	ReasonPending          Reason = "Pending"
	ReasonUnsigned         Reason = "Unsigned"
	ReasonPartialDay       Reason = "PartialDay"
	ReasonUnknownRetention Reason = "UnknownRetention"
	ReasonAddedField       Reason = "AddedField"
	ReasonExpired          Reason = "Expired"
	ReasonAbandoned        Reason = "Abandoned"
	ReasonDiskLimit        Reason = "DiskLimit"
	ReasonChangeRows       Reason = "ChangeRows"
	ReasonShorterRetention Reason = "ShorterRetention"
)

// A Doubt is something that could not be verified, but is no evidence of tampering.
type Doubt struct {
	Reason  Reason    `json:"reason"`
	Message string    `json:"message"` // completes "Cannot tell, because"
	First   time.Time `json:"first,omitzero"`
	Last    time.Time `json:"last,omitzero"`
	Rows    int       `json:"rows,omitempty"`
	// Fatal is true if normal operation does not explain it, so that the verification must not pass.
	Fatal bool `json:"fatal,omitempty"`
}

// A Verdict is what became of an archive.
type Verdict struct {
	Rows        int          `json:"rows"`          // that are as they were signed
	Batches     int          `json:"batches"`       // that they came in
	Since       time.Time    `json:"since"`         // from when on rows are signed; zero: none is
	Unsigned    int          `json:"unsigned"`      // rows that are older, or another pipeline's
	First       time.Time    `json:"first"`         // the oldest row
	Last        time.Time    `json:"last,omitzero"` // the newest signed row
	Differences []Difference `json:"differences"`
	Doubts      []Doubt      `json:"doubts,omitempty"`

	ChangeRows          int `json:"changeRows,omitempty"`          // with a valid signature
	UnwrittenChangeRows int `json:"unwrittenChangeRows,omitempty"` // that are not due yet, or could not be backfilled

	// Skipped is the number of rows of an export that are of another cluster or log source, and were not checked.
	Skipped int `json:"skipped,omitempty"`

	// Losses are the missing batches and rows that nobody has accepted, whether they are differences or doubts.
	Losses []gap.Gap `json:"-"`
	// Confirmed is the newest row of the batches that VerifyOptions.Heads confirms.
	Confirmed time.Time `json:"-"`
}

// A tally merges the differences of one namespace and day, and the doubts with one message.
type tally struct {
	differences map[differenceKey]*Difference
	doubts      map[Doubt]*Doubt
}

type differenceKey struct {
	fault          Fault
	namespace, day string
	changeRows     bool
}

func (t *tally) report(fault Fault, namespace string, at time.Time, rows int) {
	t.add(differenceKey{fault, namespace, at.Format(time.DateOnly), false}, at, rows)
}

func (t *tally) reportChangeRow(fault Fault, namespace string, at time.Time) {
	t.add(differenceKey{fault, namespace, at.Format(time.DateOnly), true}, at, 1)
}

func (t *tally) add(key differenceKey, at time.Time, rows int) {
	d := t.differences[key]
	if d == nil {
		d = &Difference{Fault: key.fault, Namespace: key.namespace, First: at, Last: at, ChangeRows: key.changeRows}
		t.differences[key] = d
	}
	d.First, d.Last, d.Rows = timing.Earliest(d.First, at), timing.Latest(d.Last, at), d.Rows+rows
}

func (t *tally) doubt(kind Doubt, at time.Time, rows int) {
	d := t.doubts[kind]
	if d == nil {
		d = &Doubt{Reason: kind.Reason, Message: kind.Message, Fatal: kind.Fatal, First: at, Last: at}
		t.doubts[kind] = d
	}
	d.First, d.Last, d.Rows = timing.Earliest(d.First, at), timing.Latest(d.Last, at), d.Rows+rows
}

func (t *tally) addTo(v *Verdict) {
	for _, d := range t.differences {
		v.Differences = append(v.Differences, *d)
	}
	slices.SortFunc(v.Differences, func(a, b Difference) int {
		return cmp.Or(a.First.Compare(b.First), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Fault, b.Fault))
	})
	for _, d := range t.doubts {
		v.Doubts = append(v.Doubts, *d)
	}
	slices.SortFunc(v.Doubts, func(a, b Doubt) int { return cmp.Or(a.First.Compare(b.First), cmp.Compare(a.Message, b.Message)) })
}

// The doubts whose message is fixed.
var (
	doubtPending    = Doubt{Reason: ReasonPending, Message: "recent rows or seals may still be on their way to VictoriaLogs"}
	doubtUnsigned   = Doubt{Reason: ReasonUnsigned, Message: "some changes appear only in unsigned rows, which anyone with insert access can write"}
	doubtPartialDay = Doubt{Reason: ReasonPartialDay, Message: "the export covers only part of this day: export whole UTC days and pass the first one as --since"}
	doubtRetention  = Doubt{Reason: ReasonUnknownRetention, Message: "the oldest signed days are gone and VictoriaLogs does not report its retention: pass --since"}

	doubtExpired          = Doubt{Reason: ReasonExpired, Message: "all signed days are older than the retention or --since and have expired, so there is no row to check"}
	doubtBeforeSince      = Doubt{Reason: ReasonExpired, Message: "signed rows are missing from before the checked range"}
	doubtAbandoned        = Doubt{Reason: ReasonAbandoned, Fatal: true, Message: "the archiver abandoned batches that VictoriaLogs did not store"}
	doubtShorterRetention = Doubt{Reason: ReasonShorterRetention, Fatal: true, Message: "the oldest signed days are gone, and may have expired under a shorter retention: accept the loss, or pass the oldest day you expect as --since"}
	doubtDiskLimit        = Doubt{Reason: ReasonDiskLimit, Fatal: true, Message: "the oldest signed days are gone and VictoriaLogs has a disk limit: raise it, or pass the oldest day you expect as --since"}
)
