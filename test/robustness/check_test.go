package main

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const credential = "postgres-run.u0"

// settled is the record of a run in which each caller minted once, one after the other, and all is as it should be.
func settled(t *testing.T, callers ...Caller) *Record {
	t.Helper()
	r := &Record{Accounts: []Account{{Credential: credential}}}
	a := &r.Accounts[0]
	id := func() string {
		id, err := ledger.NewID(rand.Reader)
		require.NoError(t, err)
		return id
	}
	book := ledger.Ledger{Account: id()}
	book = book.Append(ledger.Entry{ID: id(), Operation: ledger.Create, At: time.Now(), Stored: book.StoredDigest("", []byte("nobody's"))})
	a.Versions = []Version{{Ledger: book, Stored: []byte("nobody's")}}
	scram, _ := format.Built("scram-sha-256")
	for n, caller := range callers {
		password, err := format.NewPassword(rand.Reader)
		require.NoError(t, err)
		stored, err := scram.Format(rand.Reader, "u0", password)
		require.NoError(t, err)
		e := auditlog.Mint(time.Now(), n)
		e.User.Username = caller.Person
		if caller.As != "" {
			e.ImpersonatedUser = &event.User{Username: caller.As}
		}
		book = book.Append(ledger.Entry{ID: id(), Operation: ledger.Mint, At: time.Now(), AuditID: e.AuditID,
			Caller: book.CallerDigest(e.AuditID, caller.Effective()), Stored: book.StoredDigest(e.AuditID, stored)})
		newest := book.Newest()
		h := a.Versions[len(a.Versions)-1].History
		h.Entries = append([]history.Entry{{ID: newest.ID, Revision: newest.Revision, By: caller.Effective(), ImpersonatedBy: caller.Through()}}, h.Entries...)
		a.Versions = append(a.Versions, Version{Ledger: book, Stored: stored, History: h})
		a.Changes = append(a.Changes, *attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, attribution.Identities{})}))
		a.Panel = append(a.Panel, "tenant-acme/"+credential+": new password, by "+strings.Replace(caller.String(), " as ", ", acting as ", 1)+" from 10.0.0.7")
		r.Answers = append(r.Answers, Answer{
			Request: Request{Caller: caller, Operation: ledger.Mint, AuditID: e.AuditID}, Code: 201, ID: newest.ID, Password: password,
			Began: time.Now(), Ended: time.Now().Add(time.Millisecond),
		})
	}
	for _, e := range book.Entries {
		o := v1alpha1.Operation{ID: e.ID, Revision: e.Revision, Operation: string(e.Operation), Attribution: v1alpha1.AttributionPlatform}
		for _, h := range a.Versions[len(a.Versions)-1].History.Entries {
			if h.ID == e.ID {
				o.By, o.ImpersonatedBy, o.Attribution = h.By, h.ImpersonatedBy, v1alpha1.AttributionAuditLog
			}
		}
		a.View.Status.History = append(a.View.Status.History, o)
	}
	return r
}

func TestARunInWhichAllIsAsItShouldBePasses(t *testing.T) {
	v := Check(*settled(t, byJane, byRoot, asJane, byJane))
	assert.Empty(t, v.Wrong)
	assert.Empty(t, v.Missing)
	assert.Equal(t, 4, v.Checked)
}

func TestTheCheckerFinds(t *testing.T) {
	for what, c := range map[string]struct {
		spoil func(r *Record, a *Account, last *Version)
		says  string
	}{
		"an acknowledged mint that no ledger has": {func(r *Record, a *Account, last *Version) {
			r.Answers = append(r.Answers, Answer{Request: Request{Caller: byJane, AuditID: "x"}, Code: 201, ID: "lost"})
		}, "no ledger has it"},
		"a password that is not the one that was answered": {func(r *Record, a *Account, last *Version) {
			r.Answers[2].Password = r.Answers[1].Password
		}, "not the one that was answered"},
		"a password without its ledger entry": {func(r *Record, a *Account, last *Version) {
			last.Stored = a.Versions[1].Stored
		}, "not the one of its ledger"},
		"a name in a history of somebody who did not do it": {func(r *Record, a *Account, last *Version) {
			last.History.Entries[0].By = sandbox.Ivan
		}, `the history names "ivan"`},
		"a history that forgets who acted for another": {func(r *Record, a *Account, last *Version) {
			last.History.Entries[0].ImpersonatedBy = ""
		}, `the history names "jane" through ""`},
		"a view that forgets who acted for another": {func(r *Record, a *Account, last *Version) {
			a.View.Status.History[0].ImpersonatedBy = ""
		}, `the view names "jane" through ""`},
		"an operation of which the log is there and the name is not": {func(r *Record, a *Account, last *Version) {
			a.View.Status.History[1].By, a.View.Status.History[1].Attribution = "", v1alpha1.AttributionPending
		}, "it is Pending"},
		"a warning for nothing": {func(r *Record, a *Account, last *Version) {
			a.View.Status.Findings = []v1alpha1.Finding{{Type: "Conflict", Revision: 3}}
		}, "the warning Conflict"},
		"a view that is behind": {func(r *Record, a *Account, last *Version) {
			a.View.Status.History = a.View.Status.History[1:]
		}, "the view is behind"},
		"an archive that lacks a request": {func(r *Record, a *Account, last *Version) {
			a.Changes = a.Changes[1:]
		}, "the archive does not know"},
		"an archive that names another": {func(r *Record, a *Account, last *Version) {
			a.Changes[1].Event.User.Username = sandbox.Olga
		}, `the archive has it by "olga"`},
		"an archive that names another where a restore erased the request": {func(r *Record, a *Account, last *Version) {
			a.Changes[1].Event.User.Username = sandbox.Ivan
			r.Faults = []Suffered{{Fault: Fault{Kind: restoreArchive}, Erased: map[string]bool{r.Answers[1].AuditID: true}}}
		}, `the archive has it by "ivan"`},
		"what a fault's own procedure saw": {func(r *Record, a *Account, last *Version) {
			r.Violations = []string{"closed the gap"}
		}, "closed the gap"},
		"an entry that nobody asked for": {func(r *Record, a *Account, last *Version) {
			r.Answers = r.Answers[:2]
		}, "nobody asked for it"},
		"an answer to somebody who may not ask": {func(r *Record, a *Account, last *Version) {
			r.Answers = append(r.Answers, Answer{Request: Request{Caller: Caller{Person: sandbox.Ivan}, DryRun: true}, Code: 201})
		}, "ivan was answered 201"},
	} {
		t.Run(what, func(t *testing.T) {
			r := settled(t, byJane, byRoot, asJane)
			a := &r.Accounts[0]
			c.spoil(r, a, &a.Versions[len(a.Versions)-1])
			v := Check(*r)
			assert.Contains(t, strings.Join(append(v.Wrong, v.Missing...), "\n"), c.says)
		})
	}
}

func TestARequestThatWasCutOffMayHaveDoneIt(t *testing.T) {
	r := settled(t, byJane, byRoot)
	cut := &r.Answers[1]
	cut.Code, cut.ID, cut.Password = 504, "", ""
	v := Check(*r)
	assert.Empty(t, v.Wrong)
	assert.Empty(t, v.Missing)
}

func TestATimedOutRequestWithoutEvidenceIsPerhaps(t *testing.T) {
	r := settled(t, byJane)
	r.Answers[0].Code, r.Answers[0].ID, r.Answers[0].Password = 504, "", ""
	change := &r.Accounts[0].Changes[0]
	change.Effect, change.Signature = attribution.EffectUnknown, attribution.Signed
	assert.Empty(t, Check(*r).Missing)
	change.Effect = attribution.EffectFailed
	assert.Contains(t, strings.Join(Check(*r).Missing, "\n"), "the archive does not know")
}

func TestOnlyTheLongQueryMayPassACommitToARival(t *testing.T) {
	r := settled(t, byJane)
	rival := r.Answers[0]
	rival.Caller, rival.Code, rival.ID, rival.Password = byRoot, 503, "", ""
	r.Answers = append(r.Answers, rival)
	a := &r.Accounts[0]
	a.Panel[0] = strings.Replace(a.Panel[0], "jane", "root", 1)
	assert.Contains(t, strings.Join(Check(*r).Missing, "\n"), "who made at most 0")
	r.Faults = []Suffered{{Fault: Fault{Kind: kill, Of: "kube-apiserver-0"}, Began: rival.Ended, Ended: rival.Ended}}
	assert.Empty(t, Check(*r).Missing)
	a.Changes[0].Event.User.Username = "root"
	assert.Contains(t, strings.Join(Check(*r).Wrong, "\n"), `the archive has it by "root"`)
}

func TestWhatAKillKeptOutOfTheLogHasAWarning(t *testing.T) {
	r := settled(t, byJane, byRoot)
	view := &r.Accounts[0].View.Status
	view.History[0].By, view.History[0].Attribution = "", v1alpha1.AttributionUnattributed
	warned := []v1alpha1.Finding{{Type: "Unattributed", Revision: 3}}
	view.Findings = warned
	assert.Contains(t, strings.Join(Check(*r).Missing, "\n"), "the log has [root]")
	r.Faults = []Suffered{{Fault: Fault{Kind: kill, Of: "kube-apiserver-0"}, Ended: r.Answers[1].Ended, Began: r.Answers[1].Ended}}
	assert.Empty(t, Check(*r).Missing)
	view.Findings = nil
	assert.Contains(t, strings.Join(Check(*r).Missing, "\n"), "no name and no warning")
}

func TestHonestChangeThatIsAccused(t *testing.T) {
	r := settled(t, byJane, byRoot)
	view, lost := &r.Accounts[0].View.Status, r.Answers[1]
	view.History[0].By, view.History[0].Attribution = "", v1alpha1.AttributionUnattributed
	view.Findings = []v1alpha1.Finding{{Type: "Unattributed", Revision: 3}}
	r.Faults = []Suffered{{Fault: Fault{Kind: changePolicy, Of: apiserver(0)}, Began: lost.Began, Ended: lost.Ended, Unlogged: span{from: lost.Began}}}
	assert.Contains(t, strings.Join(Check(*r).Missing, "\n"), "it is accused")
	view.Findings = append(view.Findings, v1alpha1.Finding{Type: "Gap", Revision: 3})
	assert.Empty(t, Check(*r).Missing)
}

func TestPanelThatNamesTheWrongCallerIsFound(t *testing.T) {
	r := settled(t, byJane, asJane)
	r.Accounts[0].Panel[1] = r.Accounts[0].Panel[0]
	assert.Equal(t, []string{
		credential + ": the panel shows 0 of 1 acknowledged Mints by root as jane",
		credential + ": the panel shows 2 Mints by jane, who made at most 1",
	}, Check(*r).Missing)
}

func TestAuditIDCommittedAgainAfterRestore(t *testing.T) {
	// Jane mints, the Secret is restored, and root mints as jane with the same audit ID.
	restored := func(t *testing.T) (r *Record, reverted []Version) {
		before, r := settled(t, byJane), settled(t, asJane)
		require.Equal(t, before.Answers[0].AuditID, r.Answers[0].AuditID)
		a := &r.Accounts[0]
		r.Answers, a.Changes, a.Panel = append(r.Answers, before.Answers...), append(a.Changes, before.Accounts[0].Changes...), append(a.Panel, before.Accounts[0].Panel...)
		return r, before.Accounts[0].Versions
	}
	t.Run("the archive may have both", func(t *testing.T) {
		r, reverted := restored(t)
		r.Accounts[0].Versions = append(reverted, r.Accounts[0].Versions...)
		assert.Empty(t, Check(*r).Wrong)
	})
	t.Run("not one that no ledger had", func(t *testing.T) {
		r, _ := restored(t)
		assert.Contains(t, strings.Join(Check(*r).Wrong, "\n"), `the archive has it by "jane"`)
	})
}
