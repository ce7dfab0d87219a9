package stream

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestAnEventPublishedTwiceIsAcknowledgedAndStoredOnce(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	require.NoError(t, s.Publish(t.Context(), mints(0, 2)))
	require.NoError(t, s.Publish(t.Context(), mints(0, 2)))
	assert.Len(t, drain(t, s, ProjectorEvents), 2)
}

func TestTwoEventsOfOneAuditIDAreBothStored(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	second := mintEvent(1, 201)
	second.User.Username = "ivan"
	require.NoError(t, s.Publish(t.Context(), []event.Event{mintEvent(1, 201), second}))
	assert.Len(t, drain(t, s, ProjectorEvents), 2)
}

func TestAFullStreamRefusesWithErrFullKeepsWhatItHasAndTakesMoreOnceThereIsRoom(t *testing.T) {
	need.Time(t)
	t.Parallel()
	o := testOptions(t)
	o.MaxBytes = 20_000
	s := open(t, o)
	all := mints(0, 200)
	require.ErrorIs(t, s.Publish(t.Context(), all), ErrFull)
	assert.Positive(t, testutil.ToFloat64(s.metrics.full))
	kept := drain(t, s, ProjectorEvents)
	require.NotEmpty(t, kept)
	assert.Equal(t, auditlog.Identities(all[:len(kept)]), auditlog.Identities(kept))

	seen := auditlog.Identities(kept)
	for range 50 {
		drain(t, s, ArchiverEvents)
		wait.True(t, func() bool { return stored(t, s, events) == 0 }) // no room comes meanwhile
		err := s.Publish(t.Context(), all[len(seen):])
		seen = append(seen, auditlog.Identities(drain(t, s, ProjectorEvents))...)
		if err == nil {
			break
		}
		require.ErrorIs(t, err, ErrFull)
	}
	assert.Equal(t, auditlog.Identities(all), seen)
}

func TestRefusedAttemptsPushOutTheOldestOfTheirKindAndNoEvent(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	c := s.streamConfigs()[3]
	c.MaxBytes = 20_000
	_, err := s.js.UpdateStream(t.Context(), c)
	require.NoError(t, err)
	require.NoError(t, s.Publish(t.Context(), mints(0, 3)))
	for i := range 100 {
		require.NoError(t, s.Publish(t.Context(), []event.Event{mintEvent(i, 403)}))
	}
	left := drain(t, s, ArchiverAttempts)
	assert.Less(t, len(left), 100)
	assert.Equal(t, identity(mintEvent(99, 403)), left[len(left)-1].Identity())
	assert.Len(t, drain(t, s, ProjectorEvents), 3)
}

// unansweredOf is the i-th request of a namespace, under a made-up name, whose client did not wait for the answer.
func unansweredOf(namespace string, i int) event.Event {
	e := mintEvent(i, 503)
	e.ObjectRef.Namespace, e.ObjectRef.Name = namespace, fmt.Sprint("made-up.", i)
	return e
}

func TestUnansweredRequestsPushOutTheOldestOfTheirNamespaceAndNobodyElses(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	c := s.streamConfigs()[1]
	require.EqualValues(t, maxUnanswered, c.MaxMsgsPerSubject)
	c.MaxMsgsPerSubject = 50
	_, err := s.js.UpdateStream(t.Context(), c)
	require.NoError(t, err)
	var flood []event.Event
	for i := range 200 {
		flood = append(flood, unansweredOf("tenant-mallory", i))
	}
	others := []event.Event{unansweredOf("tenant-acme", 0), mintEvent(1, 201), intent(2)}
	require.NoError(t, s.Publish(t.Context(), others))
	require.NoError(t, s.Publish(t.Context(), flood))
	for _, consumer := range []Consumer{ProjectorUnanswered, ArchiverUnanswered} {
		assert.Equal(t, auditlog.Identities(append(others[:1:1], flood[150:]...)), auditlog.Identities(drain(t, s, consumer)))
	}
	assert.Len(t, drain(t, s, ProjectorEvents), 1)
	assert.Len(t, drain(t, s, ProjectorIntents), 1)
}

func TestAFloodIsSyncedInBatchesAndWhatIsLittleIsNot(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	published := uint64(0)
	f := func(count int, batched bool) {
		t.Helper()
		var list []event.Event
		for range count {
			list = append(list, unansweredOf("tenant-mallory", int(published)))
			published++
		}
		require.NoError(t, s.Publish(t.Context(), list))
		kept, err := s.js.Stream(t.Context(), streamNames[unanswered])
		require.NoError(t, err)
		last, err := kept.GetMsg(t.Context(), published)
		require.NoError(t, err)
		assert.Equal(t, batched, last.Header.Get("Nats-Batch-Id") != "", "%d at once", count)
	}
	f(minBatch-1, false)
	f(minBatch, true)
}

func TestABatchOfWhichTheStreamHasAPartIsStoredOnce(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	var flood []event.Event
	var sent []*event.Event
	for i := range 2 * minBatch {
		e := unansweredOf("tenant-mallory", i)
		flood, sent = append(flood, e), append(sent, &e)
	}
	require.NoError(t, s.sendBatch(t.Context(), unanswered, sent[:minBatch]))
	require.Error(t, s.sendBatch(t.Context(), unanswered, sent), "half of it is there")
	require.NoError(t, s.Publish(t.Context(), flood))
	assert.Equal(t, auditlog.Identities(flood), auditlog.Identities(drain(t, s, ProjectorUnanswered)))
}

func TestALongURIMakesNoLongEventOfWhatClientsCanCauseInAnyNumber(t *testing.T) {
	for _, e := range []event.Event{mintEvent(1, 503), intent(1), mintEvent(1, 403)} {
		for _, end := range []string{"", "&dryRun=All"} {
			long := e
			long.RequestURI += strings.Repeat("&", 8000) + end
			payload, err := encodeEvent(route(&long), &long)
			require.NoError(t, err)
			assert.LessOrEqual(t, len(payload), maxUnsure)
			var kept event.Event
			require.NoError(t, json.Unmarshal(payload, &kept))
			assert.Equal(t, long.Identity(), kept.Identity())
		}
	}
}

func TestABurstOfRefusedAttemptsDelaysNoEvent(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	var list []event.Event
	for i := range 2000 {
		list = append(list, mintEvent(i, 403))
	}
	require.NoError(t, s.Publish(t.Context(), append(list, mintEvent(2000, 201), intent(2001))))
	storedAt := func(k kind, sequence uint64) time.Time {
		stream, err := s.js.Stream(t.Context(), streamNames[k])
		require.NoError(t, err)
		m, err := stream.GetMsg(t.Context(), sequence)
		require.NoError(t, err)
		return m.Time
	}
	half := storedAt(attempts, 1000)
	assert.True(t, storedAt(events, 1).Before(half))
	assert.True(t, storedAt(intents, 1).Before(half))
}

func TestPublishAfterTheDeadlineIsAnErrorAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, s.Publish(ctx, mints(0, 1)), context.Canceled)
	require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
	assert.NotEmpty(t, drain(t, s, ProjectorEvents))
}
