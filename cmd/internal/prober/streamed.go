package prober

import (
	"context"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Stream has the probes that ingest has published.
type Stream interface {
	ReadProbes(ctx context.Context, namespace string, since time.Time, handle func(e *event.Event, stored time.Time)) error
}

const (
	// readBudget keeps a long backlog of probes from delaying the next round.
	readBudget = 2 * time.Second
	// readRetry is the pause after a read that returned nothing, as with the NATS permissions of a release before 0.8.0.
	readRetry = time.Minute
	// clockMargin allows for a stream whose clock is behind that of kube-apiserver.
	clockMargin = 5 * time.Minute
	// maxStreamedRuns bounds the fragments that wait for the probes of another kube-apiserver.
	maxStreamedRuns = 6000
)

// streamedProbes are those that this process has found in the stream.
type streamedProbes struct {
	runs      []coverage.Run
	readUntil time.Time // when the newest one was stored
	failedAt  time.Time
}

// noteStreamed looks in the stream for the probes that the archiver has not confirmed. Their events have reached the
// projector, whatever has become of the archive.
func (p *Prober) noteStreamed(ctx context.Context, state *coverage.Probing, now time.Time) {
	since, isMissing := state.UnconfirmedSince(now)
	if p.Stream == nil || !isMissing || now.Sub(p.streamed.failedAt) < readRetry {
		return
	}
	since = since.Add(-clockMargin)
	if p.streamed.readUntil.After(since) {
		since = p.streamed.readUntil
	}
	ctx, cancel := context.WithTimeout(ctx, readBudget)
	defer cancel()
	runs, before := p.streamed.runs, p.streamed.readUntil
	err := p.Stream.ReadProbes(ctx, p.Namespace, since, func(e *event.Event, stored time.Time) {
		p.streamed.readUntil = stored
		probe, isProbe := coverage.ProbeOf(e)
		if isProbe && e.Source != coverage.ReplaySource && p.Own.OriginOf(e) == attribution.OriginMintlog {
			runs = append(runs, probe.Arrival(e.RequestReceivedTimestamp, stored))
		}
	})
	if err != nil && p.streamed.readUntil.Equal(before) {
		if p.streamed.failedAt.IsZero() {
			p.Log.Warn("cannot read the probes in the stream; with an external NATS, load this release's accounts.conf", "error", err)
		}
		p.streamed.failedAt = now
	}
	runs = coverage.JoinRuns(runs)
	p.streamed.runs = runs[max(len(runs)-maxStreamedRuns, 0):]
	state.NoteStreamed(p.streamed.runs)
}
