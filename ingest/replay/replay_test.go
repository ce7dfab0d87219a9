package replay

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
