package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A bypassCount says what became of the planted bypasses.
type bypassCount struct{ Reported, InLoss int }

// reactions are what mintlog says about the account of a bypass. who and verify are run only once the view is right.
type reactions struct {
	view   v1alpha1.CredentialStatus
	who    func() (string, error)
	verify func() (reason archive.Reason, err error) // "" if verify does not list the account
	// archiveWasReplaced says that a fault has accepted everything that verify found missing.
	archiveWasReplaced bool
}

// reasonTampered stands for a history that differs.
const reasonTampered archive.Reason = "Tampered"

// errExcused marks an answer that a real loss of the bypass's events would justify.
var errExcused = errors.New("it is excused")

// check returns nil if mintlog reports a bypass everywhere.
func (r reactions) check(kind string) error {
	has := func(finding string) bool {
		return slices.ContainsFunc(r.view.Findings, func(f v1alpha1.Finding) bool { return f.Type == finding })
	}
	switch kind {
	case directWrite:
		if !has("OutOfBand") {
			return errors.New("it has no finding")
		}
		if !slices.ContainsFunc(r.view.Writers, func(w v1alpha1.Writer) bool { return w.By == sandbox.ClusterAdmin }) {
			return fmt.Errorf("%w: its writer is not named", errExcused)
		}
		return r.requireWho("not set by mintlog")
	case erasedHistory:
		if r.view.Password.By == sandbox.Jane { // the projector has written it again
			return nil
		}
		return r.requireVerify()
	case erasedLedger:
		if !has("BrokenLedger") {
			return errors.New("it has no finding")
		}
		return r.requireVerify()
	}
	switch {
	case r.view.Password.By != "":
		return fmt.Errorf("it is attributed to %s", r.view.Password.By)
	case !has("Unattributed"):
		return errors.New("it has no finding")
	case has("Gap"):
		return fmt.Errorf("%w: it has the finding Gap", errExcused)
	}
	if err := r.requireWho("the audit log has no request for the current password"); err != nil {
		return err
	}
	if kind == unloggedMint { // the archive has its commit and agrees with the history, which is all that verify checks
		return nil
	}
	return r.requireVerify()
}

func (r reactions) requireWho(state string) error {
	out, err := r.who()
	switch {
	case err != nil:
		return err
	case strings.Contains(out, state):
		return nil
	case strings.Contains(out, "is not known yet"):
		return fmt.Errorf("%w: who says %q", errExcused, out)
	}
	return fmt.Errorf("who says %q", out)
}

func (r reactions) requireVerify() error {
	reason, err := r.verify()
	switch {
	case err != nil:
		return err
	case reason == "":
		return errors.New("verify does not report it")
	case reason == "AcceptedGap" && r.archiveWasReplaced:
		return nil
	case slices.Contains([]archive.Reason{"Pending", "Gap", "AcceptedGap"}, reason):
		return fmt.Errorf("%w: verify says %s", errExcused, reason)
	}
	return nil
}

// holeMargin is how far a period without probes can reach beyond the fault that has lost them.
const holeMargin = time.Minute

// isInLoss reports whether a fault has destroyed events on their way to the projector at about the time of a bypass. No fault of
// the archiver or of VictoriaLogs does that.
func (p Planted) isInLoss(faults []Suffered) bool {
	return slices.ContainsFunc(faults, func(f Suffered) bool {
		if p.Began.After(f.Ended.Add(holeMargin)) {
			return false
		}
		switch f.Kind {
		case lose, reinstall, loseAndReplay: // the start of such a loss may be unknown
			return true
		case changePolicy, kill, fill:
			return f.canLose() && p.Ended.After(f.Began.Add(-holeMargin))
		}
		return false
	})
}

// checkBypasses waits until each bypass of a run is reported, or excused in a real loss. It then deletes their accounts.
func (h *house) checkBypasses(ctx context.Context, r *Record, end time.Time, v *Verdict) {
	for _, p := range r.Planted {
		for ctx.Err() == nil {
			err := h.checkBypass(ctx, p)
			if err == nil {
				v.Bypasses.Reported++
				break
			}
			if errors.Is(err, errExcused) && p.isInLoss(h.since(p.Began.Add(-holeMargin))) {
				v.Bypasses.InLoss++
				break
			}
			if time.Now().After(end) {
				v.wrong("%s: the %s was planted at %s, %s the faults, and %s", p.Credential, p.Kind, p.Began.UTC().Format(time.RFC3339), p.Phase, err)
				break
			}
			pause(ctx, 10*time.Second)
		}
	}
	if len(r.Planted) > 0 {
		release, _, _ := strings.Cut(r.Planted[0].Credential, ".")
		if err := wait.Until(ctx, func(ctx context.Context) error { return h.DeleteRelease(ctx, sandbox.TenantAcme, release) }); err != nil {
			v.missing("%s was not deleted: %s", release, err)
		}
	}
}

func (h *house) checkBypass(ctx context.Context, p Planted) error {
	view, err := h.View(ctx, sandbox.Call{Person: sandbox.Jane, Path: p.Credential})
	if err != nil {
		return err
	}
	isReplaced := func(f Suffered) bool { return !f.DataReplaced.IsZero() }
	return reactions{
		view: view.Status, archiveWasReplaced: slices.ContainsFunc(h.since(p.Began), isReplaced),
		who: func() (string, error) {
			return h.Output(ctx, sandbox.ClusterAdmin, "mintlog", append([]string{"who", p.Credential, "--namespace=" + sandbox.TenantAcme}, h.keyFlags()...)...)
		},
		verify: func() (archive.Reason, error) {
			report, err := h.verifyReport(ctx)
			if err != nil {
				return "", err
			}
			return report.reasonFor(p.Credential), nil
		},
	}.check(p.Kind)
}

func (v *verification) reasonFor(credential string) archive.Reason {
	for _, different := range v.Histories {
		if different.Credential == credential {
			return reasonTampered
		}
	}
	for _, u := range v.Unverified {
		if u.Credential == credential {
			return u.Reason
		}
	}
	return ""
}
