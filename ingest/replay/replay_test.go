package replay

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A pipeline is a stream, an archiver and VictoriaLogs, with one archived mint.
type pipeline struct {
	url     string
	keys    []ed25519.PublicKey
	archive *archive.Archive
	stream  *stream.Stream
	mint    event.Event
}

func startPipeline(t *testing.T) *pipeline {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	p := &pipeline{url: victorialogs.Start(t).URL, keys: []ed25519.PublicKey{public}, mint: auditlog.Mint(time.Now().Add(-time.Minute), 0)}
	p.archive = archive.New(p.url, archive.DefaultCluster, nil).WithKeys(p.keys)
	p.stream = streamtest.Open(t, stream.Options{})
	archiver := archive.NewArchiver(archive.ArchiverOptions{
		Archive: p.archive, Stream: p.stream, Key: private, Log: output.Logger(t),
		Wait: 100 * time.Millisecond, Visible: 100 * time.Millisecond, Settle: 2 * time.Second,
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- archiver.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		assert.NoError(t, <-done)
	})
	require.NoError(t, p.stream.Publish(t.Context(), []event.Event{p.mint}))
	p.awaitArchiver(t)
	return p
}

func (p *pipeline) awaitArchiver(t *testing.T) {
	t.Helper()
	for _, name := range []stream.Consumer{stream.ArchiverEvents, stream.ArchiverBatches} {
		wait.For(t, func() error {
			_, consumers, err := p.stream.Inspect(t.Context())
			for _, c := range consumers {
				if c.Name == name && int(c.Pending)+c.Unsettled > 0 {
					return fmt.Errorf("%s has unacknowledged messages", name)
				}
			}
			return err
		})
	}
}

func (p *pipeline) replay(t *testing.T) Result {
	t.Helper()
	r := &Replay{
		Archive: p.archive, Stream: p.stream, Silence: time.Minute, Progress: t.Logf,
		Query: archive.Query{Start: time.Now().Add(-time.Hour), End: time.Now()},
	}
	result, err := r.Run(t.Context())
	require.NoError(t, err)
	p.awaitArchiver(t)
	return result
}

func TestReplayDeduplication(t *testing.T) {
	t.Parallel()
	p := startPipeline(t)
	nextSource := func() string {
		messages, err := p.stream.Fetch(t.Context(), stream.ProjectorEvents, 1, 30*time.Second)
		require.NoError(t, err)
		require.Len(t, messages, 1, "the projector must receive the event")
		require.NoError(t, messages[0].Ack())
		return messages[0].Event.Source
	}
	nextSource()
	lost := gap.Gap{Source: gap.Projector, Reason: "the consumer was deleted", From: p.mint.RequestReceivedTimestamp, FoundAt: time.Now().Add(-backlogDelay)}
	require.NoError(t, p.stream.RecordGap(t.Context(), lost))

	result := p.replay(t)
	require.Len(t, result.Gaps, 1)
	assert.True(t, result.Gaps[0].Closed)
	assert.Equal(t, "archive", nextSource())

	p.replay(t)
	assert.Equal(t, "archive", nextSource(), "a second replay is delivered too")
	assert.Len(t, victorialogs.Rows(t, p.url, `_stream:{log_source="audit_log"}`), 1)
}

func TestReplayWhileTheArchiverIsBehind(t *testing.T) {
	t.Parallel()
	s := streamtest.Open(t, stream.Options{})
	mint := auditlog.Mint(time.Now().Add(-time.Minute), 0)
	require.NoError(t, s.Publish(t.Context(), []event.Event{mint}))
	require.NoError(t, s.RecordGap(t.Context(), gap.Gap{Source: gap.Projector, From: mint.RequestReceivedTimestamp, FoundAt: time.Now()}))
	r := &Replay{
		Archive: archive.New(victorialogs.Start(t).URL, archive.DefaultCluster, nil), Stream: s, Progress: t.Logf,
		Query: archive.Query{Start: time.Now().Add(-time.Hour), End: time.Now().Add(time.Second)},
	}
	result, err := r.Run(t.Context())
	require.NoError(t, err)
	require.Len(t, result.Gaps, 1)
	assert.False(t, result.Gaps[0].Closed)
	assert.Contains(t, result.Gaps[0].Reason, "still waiting for the archiver")
}

func TestReplayOfUnsignedRows(t *testing.T) {
	t.Parallel()
	p := startPipeline(t)
	row := victorialogs.Rows(t, p.url, `_stream:{log_source="audit_log"}`)[0]
	forgeries := map[string]map[string]string{
		"wrong-event-id": {"eventID": "other"},
		"wrong-row-time": {"requestReceivedTimestamp": p.mint.RequestReceivedTimestamp.Add(-time.Minute).Format(time.RFC3339Nano)},
	}
	for user, fields := range forgeries {
		fields["user_username"], fields["auditID"], fields["cluster"] = user, user, ""
		victorialogs.InsertUnsignedCopy(t, p.url, row, fields)
	}
	victorialogs.Flush(t, p.url)
	require.Equal(t, 3, p.replay(t).Published)

	assert.Len(t, victorialogs.Rows(t, p.url, `user_username:="wrong-event-id"`), 1, "the archiver recognizes the row by its content")
	signatures := map[string]attribution.Signature{}
	require.NoError(t, p.archive.ListChanges(t.Context(), archive.Query{}, archive.ChangeOptions{Keys: p.keys}, func(c *attribution.Change) error {
		if user := c.Event.User.Username; signatures[user] != attribution.Signed {
			signatures[user] = c.Signature
		}
		return nil
	}))
	assert.Equal(t, map[string]attribution.Signature{
		p.mint.User.Username: attribution.Signed, "wrong-event-id": attribution.Unsigned, "wrong-row-time": attribution.Unsigned,
	}, signatures)
	verdict, err := p.archive.Verify(t.Context(), archive.VerifyOptions{Keys: p.keys, Now: time.Now().Add(time.Hour)})
	require.NoError(t, err)
	require.NotEmpty(t, verdict.Doubts)
	assert.Equal(t, archive.ReasonUnsigned, verdict.Doubts[0].Reason)
}

func TestReplayUnderAnotherClusterName(t *testing.T) {
	t.Parallel()
	p := startPipeline(t)
	right := p.archive
	lost := gap.Gap{Source: gap.Projector, Reason: "the consumer was deleted", From: p.mint.RequestReceivedTimestamp, FoundAt: time.Now().Add(-backlogDelay)}
	require.NoError(t, p.stream.RecordGap(t.Context(), lost))
	staysOpen := func(t *testing.T, reason string) {
		result := p.replay(t)
		require.Len(t, result.Gaps, 1)
		assert.False(t, result.Gaps[0].Closed)
		assert.Contains(t, result.Gaps[0].Reason, reason)
	}
	t.Run("another tenant of VictoriaLogs", func(t *testing.T) {
		p.archive = right.WithAccess(archive.Access{Tenant: archive.Tenant{Account: 7}})
		staysOpen(t, "check --victorialogs")
	})
	t.Run("an unknown cluster", func(t *testing.T) {
		p.archive = archive.New(p.url, "other", nil)
		staysOpen(t, `one of ["root-cluster"]`)
	})
	t.Run("another installation's cluster", func(t *testing.T) {
		_, key, err := ed25519.GenerateKey(nil)
		require.NoError(t, err)
		require.NoError(t, p.archive.Import(t.Context(), key, []event.Event{auditlog.Mint(time.Now().Add(-2*time.Hour), 9)}))
		wait.True(t, func() bool { return len(victorialogs.Rows(t, p.url, `{log_source="mintlog_gap"}`)) > 0 })
		staysOpen(t, `one of ["root-cluster"]`)
	})
}

func TestSavedLog(t *testing.T) {
	began := time.Now().UTC().Add(-time.Hour).Truncate(time.Second)
	lost := gap.Gap{Source: "file:audit.log", From: began.Add(5 * time.Minute), Until: began.Add(6 * time.Minute), FoundAt: time.Now()}
	request := auditlog.Mint(lost.From, 0)
	for name, c := range map[string]struct {
		change    func(*Log)
		published int
		closes    bool
		err       string
	}{
		"of this installation":      {change: func(*Log) {}, published: 2, closes: true},
		"without probes":            {change: func(l *Log) { l.Saved.Probes = nil }, err: "none of mintlog's probes"},
		"that the user vouches for": {change: func(l *Log) { l.Saved.Probes, l.IsVouchedFor = nil, true }, published: 2},
		"of an older installation":  {change: func(l *Log) { l.Probing = coverage.Probing{Series: time.Now().Unix()} }, err: "not known to have sent"},
		"of another installation":   {change: func(l *Log) { l.Probing.Series, l.IsVouchedFor = 1, true }, err: "another mintlog installation"},
		"that is damaged":           {change: func(l *Log) { l.Unreadable = errors.New("damaged") }, published: 2, err: "closed no gap"},
	} {
		t.Run(name, func(t *testing.T) {
			s := streamtest.Open(t, stream.Options{})
			require.NoError(t, s.RecordGap(t.Context(), lost))
			log := Log{
				Events:  []event.Event{auditlog.Received(request), auditlog.Refused(request), auditlog.Mint(began.Add(-time.Minute), 1), auditlog.Mint(time.Now().Add(time.Hour), 2)},
				Saved:   coverage.SavedLog{First: began, Last: time.Now(), Probes: []coverage.SavedProbe{{Probe: coverage.Probe{Series: began.Unix(), Number: 1}, At: lost.From}}},
				Probing: coverage.Probing{Series: began.Unix(), Rosters: []coverage.Roster{{Series: began.Unix(), First: 1}}},
			}
			c.change(&log)
			stored := func() (messages int, isClosed bool) {
				_, consumers, err := s.Inspect(t.Context())
				require.NoError(t, err)
				for _, consumer := range consumers {
					if strings.HasPrefix(string(consumer.Name), "archiver") {
						messages += int(consumer.Pending)
					}
				}
				gaps, err := s.Gaps(t.Context())
				require.NoError(t, err)
				return messages, !gaps[0].Open()
			}
			r := &Replay{Stream: s, Embedded: true, Progress: t.Logf, Query: archive.Query{Start: began, End: time.Now()}}

			batches, gaps, err := r.PlanLog(t.Context(), log)
			planned := 0
			if err == nil {
				for batch := range batches {
					planned += len(batch)
				}
			}
			assert.Equal(t, c.published, planned)
			assert.Equal(t, c.closes, slices.ContainsFunc(gaps, func(g GapResult) bool { return g.Closed }))
			messages, isClosed := stored()
			assert.Zero(t, messages, "after the plan")
			assert.False(t, isClosed, "after the plan")

			result, err := r.RunLog(t.Context(), log)
			if c.err == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, c.err)
			}
			assert.Equal(t, c.published, result.Published)
			messages, isClosed = stored()
			assert.Equal(t, c.published, messages)
			assert.Equal(t, c.closes, isClosed)
		})
	}
}
