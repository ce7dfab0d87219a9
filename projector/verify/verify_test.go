package verify

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// minted returns an account that jane minted once, and her request.
func minted(name string, at time.Time) (*corev1.Secret, event.Event) {
	e := auditlog.Mint(at, 0)
	e.ObjectRef.Name = name
	book, id := ledger.Ledger{Account: strings.Repeat("a", 32)}, strings.Repeat("b", 32)
	book = book.Append(ledger.Entry{
		ID: id, Operation: ledger.Mint, At: e.RequestReceivedTimestamp, AuditID: e.AuditID,
		Caller: book.CallerDigest(e.AuditID, "jane"), Stored: book.StoredDigest(e.AuditID, nil),
	})
	shown := history.History{Entries: []history.Entry{{ID: id, Revision: 1, By: "jane", Response: history.Success}}}
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{
		Namespace: e.ObjectRef.Namespace, Name: name + event.AccountSecretSuffix, CreationTimestamp: metav1.NewTime(at.Add(-time.Hour)),
		Annotations: map[string]string{ledger.Annotation: book.Encode(), history.Annotation: shown.Encode()},
	}}, e
}

func TestHistoriesAreTamperedOnlyWithoutAnHonestCause(t *testing.T) {
	now, logs, key := time.Now(), victorialogs.Start(t), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	ago := func(minutes int) time.Time { return now.Add(-time.Duration(minutes) * time.Minute) }
	var secrets []*corev1.Secret
	var signed []event.Event
	type step = func(*corev1.Secret, event.Event)
	archived := func(_ *corev1.Secret, e event.Event) { signed = append(signed, e) }
	shipped := func(_ *corev1.Secret, e event.Event) {
		line, err := json.Marshal(e)
		require.NoError(t, err)
		victorialogs.InsertAsCozystack(t, logs.URL, victorialogs.AsCozystack(t, line))
	}
	forged := func(s *corev1.Secret, _ event.Event) {
		s.Annotations[history.Annotation] = strings.Replace(s.Annotations[history.Annotation], "jane", "ivan", 1)
	}
	erased := func(s *corev1.Secret, _ event.Event) { delete(s.Annotations, history.Annotation) }
	projected := func(_ *corev1.Secret, e event.Event) {
		signed = append(signed, auditlog.Write(e, 10*time.Minute, projectorUser, "patch"))
	}
	restored := func(s *corev1.Secret, _ event.Event) {
		s.Namespace, s.CreationTimestamp = "tenant-copy", metav1.NewTime(now)
	}
	want := map[string]archive.Reason{}
	add := func(name string, outcome archive.Reason, minutes int, steps ...step) {
		secret, e := minted(name, ago(minutes))
		for _, step := range steps {
			step(secret, e)
		}
		if secrets = append(secrets, secret); outcome != "" {
			want[name] = outcome
		}
	}
	add("expired", "", 100)
	add("honest", "", 90, archived, shipped)
	add("replayed", "", 60, shipped)
	add("not-replayed", archive.ReasonUnsigned, 60, shipped, erased)
	add("forged", "tampered", 60, archived, forged)
	add("erased", ReasonHistoryBehind, 60, archived, erased, projected)
	add("never-logged", ReasonMissingChange, 60)
	add("restored", ReasonRestored, 60, archived, restored)
	add("restored-and-forged", "tampered", 60, archived, restored, forged)
	add("archiver-gap", ReasonGap, 40)
	add("projector-gap", ReasonGap, 30, archived, erased)
	add("archiver-behind", archive.ReasonPending, 10)
	add("archiver-behind-and-forged", "tampered", 10, forged)
	add("just-minted", archive.ReasonPending, 0)
	add("broken", ReasonBrokenLedger, 60, func(s *corev1.Secret, _ event.Event) { s.Annotations[ledger.Annotation] = "{" })

	a := archive.New(logs.URL, archive.DefaultCluster, nil)
	require.NoError(t, a.Import(t.Context(), key, signed))
	victorialogs.Flush(t, logs.URL)
	gaps := []gap.Gap{{Source: gap.Archive + "events", From: ago(41), Until: ago(39)}, {Source: gap.Projector, From: ago(31), Until: ago(29)}}
	report, err := Cluster(t.Context(), Options{
		Archive: a, Now: now, OwnUsers: ownUsers, Record: &seals.Record{Keys: []ed25519.PublicKey{key.Public().(ed25519.PublicKey)}, Gaps: gaps},
		Secrets: func(_ context.Context, handle func(*corev1.Secret)) error {
			for _, s := range secrets {
				handle(s)
			}
			return nil
		},
	})
	require.NoError(t, err)
	got := map[string]archive.Reason{}
	for _, h := range report.Histories {
		got[h.Credential] = "tampered"
	}
	for _, u := range report.Unverified {
		got[u.Credential] = u.Reason
	}
	assert.Equal(t, want, got)
	assert.Equal(t, Tampered, report.Result)
	assert.Equal(t, gaps, report.Gaps)
}

func TestEventsReachTheirAccountAcrossCompressedBlocks(t *testing.T) {
	const accounts, each = shardCount + 10, 500
	h := newHistories()
	var requests []event.Event
	for i := range accounts {
		secret, e := minted(fmt.Sprint("account-", i), time.Now())
		h.addSecret(secret)
		requests = append(requests, e)
	}
	for i := range accounts * each {
		h.addEvent(requests[i%accounts], false)
	}
	require.True(t, slices.ContainsFunc(h.shards[:], func(s shard) bool { return len(s.blocks) > 1 }))
	var matching atomic.Int64
	require.NoError(t, h.each(t.Context(), func(a *account) {
		for _, e := range a.events {
			if e.ObjectRef.Name == credentialOf(&a.secret) {
				matching.Add(1)
			}
		}
	}))
	assert.EqualValues(t, accounts*each, matching.Load())
}

func TestUnsignedEventsStayApart(t *testing.T) {
	h := newHistories()
	secret, e := minted("app", time.Now())
	h.addSecret(secret)
	for _, unsigned := range []bool{true, false, true} {
		h.addEvent(e, unsigned)
	}
	var signedAndUnsigned []int
	require.NoError(t, h.each(t.Context(), func(a *account) { signedAndUnsigned = []int{len(a.events), len(a.unsigned)} }))
	assert.Equal(t, []int{1, 2}, signedAndUnsigned)
}
