// Package verify checks the archive against its seals, and the history on each account Secret against the archive.
package verify

import (
	"context"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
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
	Gaps       []gap.Gap             `json:"gaps,omitempty"` // that are open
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
	// Since is the time from which no day may be missing. If it is zero, VictoriaLogs' retention decides.
	Since    time.Time
	Now      time.Time
	Progress func(day string, rows int) // may be nil
}

// Cluster verifies a running installation.
func Cluster(ctx context.Context, o Options) (*Report, error) {
	if o.Since.IsZero() {
		retention, err := o.Archive.Retention(ctx)
		if err != nil {
			return nil, err
		}
		if retention > 0 {
			o.Since = o.Now.Add(24*time.Hour - retention)
		}
	}
	// Secrets are read first, so that the archive already has the events behind their histories.
	h := newHistories()
	if err := o.Secrets(ctx, h.addSecret); err != nil {
		return nil, err
	}
	verdict, err := o.Archive.Verify(ctx, archive.VerifyOptions{
		Keys: o.Record.Keys, Revoked: o.Record.Revoked, Heads: o.Record.Heads, RecordedSince: o.Record.Created,
		Kept: o.Since, Now: o.Now, Tell: o.Progress,
		Event:        func(e event.Event) { h.addEvent(e, false) },
		ForeignEvent: func(e event.Event) { h.addEvent(e, true) },
	})
	if err != nil {
		return nil, err
	}
	report := &Report{Log: verdict, Gaps: o.Record.OpenGaps(o.Since, time.Time{})}
	var merging sync.Mutex
	if err := h.each(ctx, func(a *account) {
		one := Report{Log: verdict}
		one.compare(a, &o)
		merging.Lock()
		defer merging.Unlock()
		report.Accounts += one.Accounts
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
	return report.conclude(), nil
}
