package audit

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// effectCounts is a Collector that counts all requests by their effect.
type effectCounts map[attribution.Effect]int

func (effectCounts) Observe(*event.Event) bool { return true }
func (c effectCounts) Add(r *Request)          { c[EffectOf(r.Event)]++ }

// watchAt always has the same audit ID, as a client may arrange.
func watchAt(second int) event.Event {
	first := auditlog.Mint(time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC), 0)
	return auditlog.Write(first, time.Duration(second)*time.Second, "system:node:a", "watch")
}

func TestMerger(t *testing.T) {
	like := func(verb, subresource, name string, stage event.Stage) event.Event {
		e := watchAt(0)
		e.Verb, e.ObjectRef.Subresource, e.ObjectRef.Name, e.Stage = verb, subresource, name, stage
		return e
	}
	for name, c := range map[string]struct {
		events []event.Event
		want   int
	}{
		"a create has no name at first": {[]event.Event{like("create", "", "", event.RequestReceived), like("create", "", "db", event.ResponseComplete)}, 1},
		"two creates with one audit ID": {[]event.Event{like("create", "", "a", event.ResponseComplete), like("create", "", "b", event.ResponseComplete)}, 2},
		"two tokens with one audit ID":  {[]event.Event{like("create", "token", "a", event.RequestReceived), like("create", "token", "b", event.ResponseComplete)}, 2},
		"the stages of an exec":         {[]event.Event{like("get", "exec", "web", event.RequestReceived), like("get", "exec", "web", match.ResponseStarted)}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			counts := effectCounts{}
			m := NewMerger(counts)
			for _, e := range slices.Repeat(c.events, 2) {
				m.Add(e, "")
			}
			require.NoError(t, m.Flush())
			require.Equal(t, c.want, counts[attribution.EffectDone]+counts[attribution.EffectUnknown])
		})
	}
}

func TestUnfinishedRequestsLeaveMemoryAndStayExact(t *testing.T) {
	const requests = 3 * maxUnfinished / 2
	for _, writable := range []bool{true, false} {
		directory := t.TempDir()
		if t.Setenv("TMPDIR", directory); !writable {
			t.Setenv("TMPDIR", filepath.Join(directory, "absent"))
		}
		counts := effectCounts{}
		m := NewMerger(counts)
		for n := range 2 * requests { // each twice
			e := watchAt(n % requests)
			m.Add(auditlog.Received(e), "")
			if e.Stage = match.ResponseStarted; n%3 == 0 {
				m.Add(e, "")
			}
		}
		require.Equal(t, writable, m.pending.open.batches+m.pending.received.batches > 0)
		for n := 1; n < requests; n += 3 {
			m.Add(auditlog.Refused(watchAt(n)), "")
		}
		require.NoError(t, m.Flush())
		require.Equal(t, effectCounts{attribution.EffectDone: requests / 3, attribution.EffectRefused: requests / 3, attribution.EffectUnknown: requests / 3}, counts)
		left, err := os.ReadDir(directory)
		require.NoError(t, err)
		require.Empty(t, left)
	}
}
