package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const (
	day = 24 * time.Hour
	// pastDays is the number of days before today that have backdated changes.
	pastDays = 9
)

// archivePast has ingest read a generated audit log with mints at the start, middle and end of earlier days. VictoriaLogs
// always keeps today and yesterday, so no change that a run makes could fall out of its retention.
func (h *house) archivePast(ctx context.Context) error {
	var lines []string
	first := time.Now().Truncate(day).Add(-pastDays * day)
	for d := range time.Duration(pastDays) {
		for _, offset := range []time.Duration{time.Millisecond, day / 2, day - 50*time.Millisecond} {
			at := first.Add(d*day + offset)
			e := auditlog.At(auditlog.Mint(at, len(h.past)), at)
			e.ObjectRef.Namespace, e.RequestURI = sandbox.TenantBeta, strings.Replace(e.RequestURI, sandbox.TenantAcme, sandbox.TenantBeta, 1)
			lines = append(lines, auditlog.Lines(auditlog.Received(e), auditlog.Commit(e, time.Millisecond), e)...)
			h.past = append(h.past, Answer{Request: Request{Caller: byJane, Operation: ledger.Mint, AuditID: e.AuditID}, Began: at, Ended: at})
		}
	}
	state := filepath.Join(h.Directory(), "past")
	log := filepath.Join(state, "audit.log")
	if err := errors.Join(os.Mkdir(state, 0o700), os.WriteFile(log, []byte(strings.Join(lines, "\n")+"\n"), 0o600)); err != nil {
		return err
	}
	ingest := h.Command(ctx, sandbox.ClusterAdmin, "mintlog", "ingest", "--nats="+h.nats, "--state="+state, "--audit-log="+log, "--metrics-address=")
	if err := ingest.Start(); err != nil {
		return err
	}
	defer func() { _, _ = ingest.Process.Kill(), ingest.Wait() }()
	if err := retry(ctx, func(ctx context.Context) error {
		v, _, err := h.checkPast(ctx)
		if err == nil && v.Who.FromArchive < len(h.past) {
			err = fmt.Errorf("who lists %d of %d backdated changes", v.Who.FromArchive, len(h.past))
		}
		return err
	}); err != nil {
		return err
	}
	return h.awaitArchiver(ctx) // it would resend an unconfirmed batch of an expired day for an hour
}

// shortenRetention restarts VictoriaLogs with two days less, down to its minimum. It deletes the expired days at once.
func (h *house) shortenRetention(ctx context.Context) error {
	h.archiveChange.Lock()
	defer h.archiveChange.Unlock()
	h.retainedDays = max(1, h.retainedDays-2)
	return h.restart(ctx, victoriaLogs, 0, func() error {
		h.Process(victoriaLogs).AddArguments(fmt.Sprintf("-retentionPeriod=%dd", h.retainedDays))
		return nil
	})
}

// keptFrom is the start of the oldest day that must still have its rows.
func (h *house) keptFrom() time.Time {
	kept := time.Now().Truncate(day).Add(-time.Duration(h.retainedDays) * day)
	if len(h.past) > 0 && kept.Before(h.past[0].Began) {
		return h.past[0].Began
	}
	return kept
}

// checkPast checks who's output for the backdated changes, and returns the spans that it reports from then until now.
func (h *house) checkPast(ctx context.Context) (v Verdict, spans []span, err error) {
	out, err := h.who(ctx, time.Now().Add(-2*pastDays*day), "--namespace="+sandbox.TenantBeta)
	if err != nil {
		return v, nil, err
	}
	for _, a := range h.past {
		v.accountFor("backdated", a, out, h.wasEmptied || a.Began.Before(h.keptFrom()))
	}
	return v, out.spans, nil
}
