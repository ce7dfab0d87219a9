// Package verify checks the archive against its seals, and the history on each account Secret against the archive.
//
// A repair asks the projector instead of writing Secrets, because the last writer of a Secret need not have set the
// password.
package verify

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// A Result sums up a report.
type Result string

const (
	// Intact means that everything was checked and nothing differs.
	Intact Result = "Intact"
	// Inconclusive means that nothing differs, but something could not be checked.
	Inconclusive Result = "Inconclusive"
	// Tampered means that rows or histories differ from what mintlog wrote.
	Tampered Result = "Tampered"
)

// A Report is the outcome of a verification, as "mintlog verify -o json" prints it.
type Report struct {
	Result     Result                `json:"result"`
	Log        archive.Verdict       `json:"log"`
	Accounts   int                   `json:"accounts"`  // with a readable ledger
	Histories  []projector.Rewritten `json:"histories"` // that differ from the archive
	Unverified []Unverified          `json:"unverified,omitempty"`
	Gaps       []gap.Gap             `json:"gaps,omitempty"` // that are open, accepted or not
	Losses     []Loss                `json:"losses,omitempty"`
	// Until is the time up to which probes prove that the check is complete. Later changes were not compared.
	Until time.Time `json:"until,omitzero"`
	// Unproven is true if no probe shows that the archive, or the export, has the newest events.
	Unproven bool `json:"unproven,omitempty"`
	// Unprobed are the addresses of the kube-apiservers that probes do not reach.
	Unprobed []string `json:"unprobed,omitempty"`
	Export   bool     `json:"-"` // was checked, and no cluster
}

// A Loss is an open gap, or something missing from the archive, that nobody has accepted.
type Loss struct {
	ID string `json:"id"` // selects it in "mintlog gaps accept"
	gap.Gap
}

func (r *Report) addLosses(gaps []gap.Gap) {
	for _, g := range gaps {
		if id := coverage.LossID(g); !slices.ContainsFunc(r.Losses, func(l Loss) bool { return l.ID == id }) {
			r.Losses = append(r.Losses, Loss{id, g})
		}
	}
}

// ForExport is the report on an export, which contains no histories.
func ForExport(verdict archive.Verdict) *Report {
	return (&Report{Log: verdict}).conclude()
}

func (r *Report) conclude() *Report {
	switch {
	case len(r.Log.Differences)+len(r.Histories) > 0:
		r.Result = Tampered
	case len(r.Log.Doubts)+len(r.Unverified)+len(r.Gaps) > 0:
		r.Result = Inconclusive
	default:
		r.Result = Intact
	}
	return r
}

// Options describe the installation to verify.
type Options struct {
	Archive *archive.Archive
	Record  *seals.Record
	// Secrets calls its argument with every account Secret.
	Secrets func(context.Context, func(*corev1.Secret)) error
	// OwnUsers are the usernames of mintlog's components.
	OwnUsers []string
	// Deadline is the attribution deadline. Zero means the one in Record, or the default.
	Deadline time.Duration
	// Since is the time from which no day may be missing. If it is zero, VictoriaLogs' retention decides.
	Since    time.Time
	Now      time.Time
	Progress func(day string, rows int) // may be nil

	extent
	proof proof
}

// Cluster verifies a running installation. Unless GOGC is set, it lowers the process's GC percentage meanwhile.
func Cluster(ctx context.Context, o Options) (*Report, error) {
	retention, err := o.Archive.Retention(ctx)
	if err != nil {
		return nil, err
	}
	if o.Since.IsZero() && retention > 0 {
		o.Since = o.Now.Add(24*time.Hour - retention)
	}
	o.Deadline = o.Record.Probing.DeadlineOr(o.Deadline)
	o.Record.Probing.Await(ctx, o.Now)
	if o.proof, err = readProof(ctx, &o, retention); err != nil {
		return nil, err
	}
	// Secrets are read first, so that the archive already has the events behind their histories.
	h := newHistories()
	if err := o.Secrets(ctx, h.addSecret); err != nil {
		return nil, err
	}
	gc := startGCTuner(len(h.listed))
	defer gc.stop()
	addEvent := func(e event.Event, unsigned bool) {
		h.addEvent(e, unsigned)
		gc.countEvent()
	}
	verdict, err := o.Archive.Verify(ctx, archive.VerifyOptions{
		Keys: o.Record.Keys, Revoked: o.Record.Revoked, Heads: o.Record.Heads, RecordedSince: o.Record.Created,
		Gaps: o.Record.Gaps, Kept: o.Since, Now: o.Now, Tell: o.Progress,
		Own: attribution.Components(o.OwnUsers), Deadline: o.Deadline, ChangeRows: o.Record.ChangeRows,
		Event:         func(e event.Event) { addEvent(e, false) },
		UnsignedEvent: func(e event.Event) { addEvent(e, true) },
	})
	if err != nil {
		return nil, err
	}
	o.extent = newExtent(&o, &verdict, retention)
	report := &Report{Log: verdict, Gaps: o.Record.OpenGaps(o.Since, time.Time{}), Unprobed: o.Record.Probing.Unreached()}
	report.addLosses(slices.Concat(slices.DeleteFunc(coverage.Outstanding(report.Gaps), coverage.IsOngoing), verdict.Losses))
	report.addProof(o.proof)
	var merging sync.Mutex
	if err := h.each(ctx, func(a *account) {
		var one Report
		one.compare(a, &o)
		merging.Lock()
		defer merging.Unlock()
		report.Accounts += one.Accounts
		report.Losses = append(report.Losses, one.Losses...)
		report.Histories, report.Unverified = append(report.Histories, one.Histories...), append(report.Unverified, one.Unverified...)
	}); err != nil {
		return nil, err
	}
	slices.SortFunc(report.Histories, func(a, b projector.Rewritten) int {
		return slices.Compare([]string{a.Namespace, a.Credential}, []string{b.Namespace, b.Credential})
	})
	slices.SortFunc(report.Unverified, func(a, b Unverified) int {
		return slices.Compare([]string{a.Namespace, a.Credential}, []string{b.Namespace, b.Credential})
	})
	slices.SortFunc(report.Losses, func(a, b Loss) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.ID, b.ID)) })
	return report.conclude(), nil
}
