package doctor

import (
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	// floodLookback allows for an archive that is behind, and keeps an earlier flood from leading the report.
	floodLookback = 5 * time.Minute
	floodSample   = 2000 // events
	// A client floods if it sends floodRequests without success, at floodRate a second or more.
	floodRequests, floodRate = 500, 10
)

var errSampled = errors.New("enough events were read")

// findFlood looks at the archive's newest events. The archive check reports an error.
func (d *Doctor) findFlood(ctx context.Context) []cause {
	if d.Archive == nil {
		return nil
	}
	var sample []event.Event
	_ = d.Archive.Query(ctx, archive.Query{Start: d.now().Add(-floodLookback)}, func(e event.Event) error {
		if sample = append(sample, e); len(sample) == floodSample {
			return errSampled
		}
		return nil
	})
	return judgeFlood(sample)
}

// judgeFlood takes events newest first.
func judgeFlood(events []event.Event) []cause {
	byUser := map[string][]*event.Event{}
	var most []*event.Event
	for i := range events {
		e := &events[i]
		if _, isRequest := attribution.Request(e); !isRequest || e.Stage == event.RequestReceived || e.Outcome() == event.Succeeded {
			continue
		}
		requests := append(byUser[e.User.Username], e)
		byUser[e.User.Username] = requests
		if len(requests) > len(most) {
			most = requests
		}
	}
	if len(most) < floodRequests {
		return nil
	}
	newest, oldest := most[0], most[len(most)-1]
	rate := float64(len(most)) / max(newest.RequestReceivedTimestamp.Sub(oldest.RequestReceivedTimestamp).Seconds(), 1)
	if rate < floodRate {
		return nil
	}
	finding := warn("stop that client, or limit it with a FlowSchema (docs/reference/performance.md#floods)",
		"%q sent %.0f failing requests a second from %q to the namespace %q, until at least %s",
		newest.User.Username, rate, attribution.Address(newest), newest.ObjectRef.Namespace, newest.RequestReceivedTimestamp.UTC().Format(time.RFC3339))
	return []cause{{Finding: finding, check: "archive"}}
}
