package serve

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/credential"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/gap"
)

const recordInterval = 5 * time.Second

// recordedGaps are the gaps and the time without probes according to the mintlog-seals ConfigMap, which the mint server can
// read while the stream is down. If the ConfigMap stops changing or cannot be read, the time since its last probe is a gap.
type recordedGaps struct {
	fromStream credential.Gaps
	now        func() time.Time

	mu     sync.Mutex
	record *seals.Record // nil until it was read
	// lastOpen keeps a gap for one more attribution deadline after it has ended, so that the projector can write the names.
	lastOpen map[string]openGap
}

type openGap struct {
	gap.Gap
	keptUntil time.Time
}

func (r *recordedGaps) OpenGaps() []gap.Gap {
	r.mu.Lock()
	defer r.mu.Unlock()
	open := slices.Clone(r.fromStream.OpenGaps())
	if r.record == nil {
		return append(open, coverage.UnknownProbes(r.now()))
	}
	open = append(open, coverage.Assess(r.record.Gaps, r.record.Probing, r.now()).MayHideNames...)
	for _, identity := range slices.Sorted(maps.Keys(r.lastOpen)) {
		open = append(open, r.lastOpen[identity].Gap)
	}
	return open
}

// update takes the newest record.
func (r *recordedGaps) update(record *seals.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, open := r.now(), map[string]openGap{}
	for identity, g := range r.lastOpen {
		if now.Before(g.keptUntil) {
			open[identity] = g
		}
	}
	if r.record != nil { // what was overdue until now
		for _, g := range coverage.Assess(r.record.Gaps, r.record.Probing, now).HidingNames {
			open[g.Identity()] = openGap{g, now.Add(record.Probing.Patience(record.Probing.Deadline))}
		}
	}
	r.record, r.lastOpen = record, open
}

// follow is the component that reads the ConfigMap.
func (r *recordedGaps) follow(configMaps corev1client.ConfigMapInterface, log *slog.Logger) part {
	return func(ctx context.Context) error {
		wasFailing := false
		wait.UntilWithContext(ctx, func(ctx context.Context) {
			reading, cancel := context.WithTimeout(ctx, recordInterval)
			defer cancel()
			record, err := seals.Read(reading, configMaps)
			switch {
			case err == nil:
				r.update(record)
			case apierrors.IsForbidden(err): // under the RBAC of an earlier release, only the stream's gaps are known
				r.update(&seals.Record{})
			}
			if err != nil && !wasFailing && ctx.Err() == nil {
				log.Warn("cannot tell which time the audit log covers", "error", err)
			}
			wasFailing = err != nil
		}, recordInterval)
		return nil
	}
}
