package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

const auditInterval = 20 * time.Second

// auditRepeatedly checks the whole installation while faults are injected, until ctx is done.
func (h *house) auditRepeatedly(ctx context.Context, t *table) {
	for pause(ctx, auditInterval); ctx.Err() == nil; pause(ctx, auditInterval) {
		if err := h.audit(ctx, t); err != nil && ctx.Err() == nil {
			t.found(err.Error())
		}
	}
}

// audit requires verify to accuse nothing but the forgeries, and who to account for the backdated changes. It waits
// until a loss in VictoriaLogs has been accepted, because verify cannot tell that from tampering before.
func (h *house) audit(ctx context.Context, t *table) error {
	h.archiveChange.Lock()
	defer h.archiveChange.Unlock()
	rows, histories, err := h.verify(ctx)
	if err != nil {
		return err
	}
	for _, unexplained := range append(rows, histories...) {
		t.found("mintlog verify: " + unexplained)
	}
	return retry(ctx, func(ctx context.Context) error {
		v, _, err := h.checkPast(ctx)
		if err == nil {
			t.audited(v)
		}
		return err
	})
}

// checkSpans requires who to report no span that the faults do not explain, once the archiver has caught up.
func (h *house) checkSpans(ctx context.Context) error {
	return retry(ctx, func(ctx context.Context) error {
		_, spans, err := h.checkPast(ctx)
		if lines := unexplainedSpans(spans, h.since(time.Time{}), h.keptFrom()); len(lines) > 0 {
			return fmt.Errorf("no fault explains these spans of who: %q", lines)
		}
		return err
	})
}

// A verification is the report and the exit status of one run of mintlog verify.
type verification struct {
	verify.Report
	exitStatus int
}

func (h *house) verifyReport(ctx context.Context) (*verification, error) {
	out, failed := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", append([]string{"verify", "-o=json"}, h.keyFlags()...)...)
	var v verification
	if err := json.Unmarshal([]byte(out), &v.Report); err != nil {
		return nil, errors.Join(failed, err)
	}
	if exit, hasExited := errors.AsType[*exec.ExitError](failed); hasExited {
		v.exitStatus = exit.ExitCode()
		return &v, ctx.Err()
	}
	return &v, failed
}

// accusedHistories returns the accounts without a planted bypass for which verify fails.
func (v *verification) accusedHistories() (accusations []string) {
	for _, different := range v.Histories {
		if !isPlanted(different.Credential) {
			accusations = append(accusations, fmt.Sprintf("a history differs: %+v", different))
		}
	}
	for _, u := range v.Unverified {
		isAccused := u.Fatal || u.Reason == verify.ReasonBrokenLedger
		if isAccused && !isPlanted(u.Credential) {
			accusations = append(accusations, fmt.Sprintf("%s is unverified (%s): %s", u.Credential, u.Reason, u.Message))
		}
	}
	return accusations
}

// checkExitStatus requires status 1 if the report has a difference or a fatal doubt, and 0 otherwise.
func (v *verification) checkExitStatus() error {
	hasDifference := len(v.Log.Differences)+len(v.Histories) > 0
	hasFatalDoubt := slices.ContainsFunc(v.Log.Doubts, func(d archive.Doubt) bool { return d.Fatal })
	hasFatalAccount := slices.ContainsFunc(v.Unverified, func(u verify.Unverified) bool { return u.Fatal })
	want := 0
	if hasDifference || hasFatalDoubt || hasFatalAccount {
		want = 1
	}
	if v.exitStatus != want {
		return fmt.Errorf("the exit status is %d, but its report calls for %d", v.exitStatus, want)
	}
	return nil
}

// verify runs mintlog verify, and returns where its report differs from what the forgeries explain.
func (h *house) verify(ctx context.Context) (rows, histories []string, err error) {
	var report *verification
	var before, after []map[string]string // forged rows
	list := func(into *[]map[string]string) error {
		return attempt(func(t require.TestingT) {
			*into = victorialogs.Rows(t, h.VictoriaLogsURL(), `log_source:=audit_log eventID:=""`)
		})
	}
	if err := retry(ctx, func(ctx context.Context) (err error) {
		if err := list(&before); err != nil {
			return err
		}
		if report, err = h.verifyReport(ctx); err != nil {
			return err
		}
		return list(&after)
	}); err != nil {
		return nil, nil, err
	}
	detected := 0
	for _, d := range report.Log.Differences {
		if d.Fault == archive.Contradicting {
			detected += d.Rows
		} else if !d.ChangeRows || d.Fault != archive.Removed || !h.wasReplaced { // a restore can lose change rows alone
			rows = append(rows, fmt.Sprintf("%d rows %s from %s to %s", d.Rows, strings.ToLower(string(d.Fault)), d.First, d.Last))
		}
	}
	// A forgery contradicts nothing while its original is being delivered, or after the original is lost.
	pending := slices.ContainsFunc(report.Log.Doubts, func(d archive.Doubt) bool { return d.Reason == archive.ReasonPending })
	most := max(len(before), len(after))
	due := slices.DeleteFunc(before, func(row map[string]string) bool { // after its end, verify does not report a delivery as pending
		at, _ := time.Parse(time.RFC3339Nano, row["_time"])
		return !report.Until.IsZero() && at.After(report.Until)
	})
	isMissed := detected < min(len(due), len(after)) && !h.wasReplaced && !pending
	if detected > most || isMissed {
		rows = append(rows, fmt.Sprintf("%d contradicting rows, but %d were forged; until %s, doubts: %+v", detected, len(after), report.Until, report.Log.Doubts))
	}
	for _, d := range report.Log.Doubts {
		if d.Fatal && (d.Reason != archive.ReasonNothingSigned || !h.wasReplaced) {
			rows = append(rows, d.Message)
		}
	}
	if err := report.checkExitStatus(); err != nil {
		rows = append(rows, err.Error())
	}
	histories = report.accusedHistories()
	if report.Result == verify.Tampered && len(report.Log.Differences)+len(rows)+len(histories) == 0 {
		rows = append(rows, "the result is Tampered, but nothing was forged")
	}
	return rows, histories, nil
}
