package doctor

import (
	"context"
	"crypto/ed25519"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The archiver runs with its default delays, so this test fails if they outgrow doctor's patience.
func TestBatchesThatTheArchiverHolds(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	notFound := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(notFound.Close)
	checkStream := func(t *testing.T, archiveURL string, timeout time.Duration) []Finding {
		d, err := New(Options{Config: &rest.Config{Host: notFound.URL}, Stream: streamWithHeldBatch(t, archiveURL)})
		require.NoError(t, err)
		checks := d.checks()
		streamCheck := checks[slices.IndexFunc(checks, func(c check) bool { return c.name == "stream" })]
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		return d.run(ctx, streamCheck, nil).Findings
	}
	t.Run("are no finding while VictoriaLogs writes them to disk", func(t *testing.T) {
		t.Parallel()
		expect(t, checkStream(t, victorialogs.Start(t).URL, time.Minute), OK, "keep up")
	})
	t.Run("are a warning if VictoriaLogs does not take them", func(t *testing.T) {
		t.Parallel()
		expect(t, checkStream(t, notFound.URL, time.Minute), Warn, "archiver-batches", "destination may be down")
	})
	t.Run("are no failure if doctor's timeout ends the wait", func(t *testing.T) {
		t.Parallel()
		expect(t, checkStream(t, notFound.URL, 20*time.Second), Warn, "archiver-batches")
	})
}

func TestPatienceWithAConsumerThatStandsStill(t *testing.T) {
	heldBatch := stream.ConsumerState{Name: stream.ArchiverBatches, Unsettled: 1}
	for name, c := range map[string]struct {
		consumer       stream.ConsumerState
		timeLeft, want time.Duration
	}{
		"a held batch":                 {heldBatch, time.Hour, 30 * time.Second},
		"a held batch, at the timeout": {heldBatch, time.Second, 10 * time.Second},
		"a batch that nobody took":     {stream.ConsumerState{Name: stream.ArchiverBatches, Pending: 1}, time.Hour, 10 * time.Second},
		"a held event":                 {stream.ConsumerState{Name: stream.ArchiverEvents, Unsettled: 1}, time.Hour, 10 * time.Second},
		"no work":                      {stream.ConsumerState{Name: stream.ArchiverBatches}, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeLeft)
			defer cancel()
			state := []stream.ConsumerState{c.consumer}
			facts := streamFacts{before: state, after: state}
			for facts.apart < time.Minute && facts.needsAnotherLook(ctx) {
				facts.apart += time.Second
			}
			assert.Equal(t, c.want, facts.apart)
		})
	}
}

// streamWithHeldBatch returns as soon as an archiver has taken its first batch.
func streamWithHeldBatch(t *testing.T, archiveURL string) *stream.Stream {
	s, err := stream.Open(t.Context(), stream.Options{Directory: t.TempDir()})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, s.Close()) })
	_, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	archiver := archive.NewArchiver(archive.ArchiverOptions{
		Archive: archive.New(archiveURL, archive.DefaultCluster, nil), Stream: s, Key: key, Log: output.Logger(t),
	})
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, archiver.Run(t.Context())) })
	t.Cleanup(running.Wait)

	// The projector does not read denied requests, so only the archiver has work.
	require.NoError(t, s.Publish(t.Context(), []event.Event{auditlog.Refused(auditlog.Mint(time.Now(), 0))}))
	wait.True(t, func() bool { return holdsBatch(t.Context(), s) })
	return s
}

func holdsBatch(ctx context.Context, s *stream.Stream) bool {
	_, consumers, err := s.Inspect(ctx)
	return err == nil && slices.ContainsFunc(consumers, func(c stream.ConsumerState) bool {
		return c.Name == stream.ArchiverBatches && c.Unsettled > 0
	})
}
