package change

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestCozystackRows(t *testing.T) {
	request := auditlog.ToCozystack(auditlog.Mint(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), 1))
	write, at := auditlog.CozystackWrite(request, time.Millisecond), request.RequestReceivedTimestamp
	configured := attribution.InNamespace("mintlog").WithCozystack(cozystack.DefaultUsers)
	derive := func(own attribution.Identities, isCovered bool, stored []Row, events ...event.Event) (rows []Row, cozystack time.Time) {
		c := NewComparison("root-cluster")
		c.ShowsAbsence = func(*event.Event) bool { return isCovered }
		for _, r := range stored {
			c.AddStored(r)
		}
		o := attribution.JoinOptions{Now: at.Add(time.Hour), Wanted: c.Wants}
		require.NoError(t, Changes(events, Query{}, own, o, func(change *attribution.Change) error { c.AddChange(change); return nil }))
		for _, m := range c.Missing {
			rows = append(rows, m.Row)
		}
		return rows, c.Cozystack
	}
	expect := func(t *testing.T, rows []Row, text string) {
		t.Helper()
		require.Len(t, rows, 1)
		assert.Contains(t, rows[0]["_msg"], text)
	}
	t.Run("a mint has one row", func(t *testing.T) {
		rows, newest := derive(configured, true, nil, request, write)
		expect(t, rows, ": new password, by jane from")
		assert.False(t, newest.Before(write.RequestReceivedTimestamp))
	})
	t.Run("a write without a request is direct, until the request arrives", func(t *testing.T) {
		rows, newest := derive(configured, true, nil, write)
		expect(t, rows, ": written, no request in the log, by "+cozystack.DefaultUsers.API)
		assert.Equal(t, "ForeignWrite", rows[0]["kind"])
		assert.Equal(t, write.RequestReceivedTimestamp, newest)
		assert.False(t, Conclusive(attribution.Class{Action: attribution.ActionUpdate, Origin: cozystack.OriginUnrequested, Outcome: attribution.Succeeded}))
		rows, _ = derive(configured, true, rows, request, write)
		expect(t, rows, "Correction: tenant-acme/postgres-orders.app: new password, by jane")
	})
	t.Run("in uncovered time it is a doubt, which stays", func(t *testing.T) {
		rows, _ := derive(configured, false, nil, write)
		expect(t, rows, "the request may be missing")
		corrections, _ := derive(configured, true, rows, write)
		assert.Empty(t, corrections)
	})
	t.Run("a write that an earlier release classified keeps its row", func(t *testing.T) {
		rows, newest := derive(attribution.InNamespace("mintlog"), true, nil, write, auditlog.Refused(auditlog.Mint(at, 2)))
		expect(t, rows, ": written, not by mintlog, by "+cozystack.DefaultUsers.API)
		assert.Zero(t, newest)
	})
}

func TestStoredSpan(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC) }
	type released struct {
		From    time.Time `json:"from"`
		Until   time.Time `json:"until"`
		Skipped time.Time `json:"skipped,omitzero"`
	}
	for name, c := range map[string]struct {
		span  Span
		reads released
	}{
		"without Cozystack":       {Span{From: at(2), Until: at(9), Skipped: at(1)}, released{at(2), at(9), at(1)}},
		"a write by Cozystack":    {Span{From: at(2), Until: at(9), Cozystack: at(5)}, released{at(5).Add(time.Microsecond), at(9), at(5)}},
		"one before the backfill": {Span{From: at(4), Until: at(9), Skipped: at(3), Cozystack: at(2)}, released{at(4), at(9), at(3)}},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := json.Marshal(c.span)
			require.NoError(t, err)
			var current Span
			require.NoError(t, json.Unmarshal(text, &current))
			assert.Equal(t, c.span, current)
			var earlier released
			require.NoError(t, json.Unmarshal(text, &earlier))
			assert.Equal(t, c.reads, earlier)
			copied, err := json.Marshal(earlier)
			require.NoError(t, err)
			assert.Equal(t, c.span.Cozystack.IsZero(), slices.Equal(text, copied))
		})
	}
}
