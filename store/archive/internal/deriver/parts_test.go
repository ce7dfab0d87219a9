package deriver_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/archive/internal/writertest"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// smallBudget has room for about 40 requests.
const smallBudget = 160 << 10

// mixedRequests are three minutes of requests on few accounts and audit IDs, with commits up to a minute later.
func mixedRequests(random *rand.Rand, count int) (events []event.Event) {
	for range count {
		at := archivetest.ChangeEpoch.Add(time.Duration(random.IntN(180_000)) * time.Millisecond)
		request := auditlog.At(archivetest.MintOf(fmt.Sprint("account-", random.IntN(3)), []int{201, 504, 504}[random.IntN(3)]), at)
		request.AuditID = fmt.Sprint("id-", random.IntN(count/2))
		for group := range random.IntN(2) * 200 {
			request.User.Groups = append(request.User.Groups, fmt.Sprint("group-", group))
		}
		commit := auditlog.Commit(request, time.Duration(random.IntN(60_000)-4000)*time.Millisecond)
		events = append(events, [][]event.Event{
			{auditlog.Received(request), request},
			{auditlog.Received(request), request, commit},
			{auditlog.Received(request), auditlog.Refused(request)},
			{commit},
			{auditlog.ToCozystack(request)},
		}[random.IntN(5)]...)
	}
	return events
}

// The rows must not depend on how the time and the requests are divided.
func TestComparisonInParts(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	random := rand.New(rand.NewPCG(1, 2))
	events := mixedRequests(random, 400)
	require.NoError(t, writer.Import(t.Context(), v.Archive(), archivetest.Key, events))
	v.Show()
	o := search.ChangeOptions{Own: archivetest.MintServer, JoinOptions: attribution.JoinOptions{Now: time.Now()}}
	rowsOf := func(c *change.Comparison, rows map[string]change.Row) map[string]change.Row {
		for id, missing := range c.Missing {
			assert.NotContains(t, rows, id)
			rows[id] = missing.Row
		}
		return rows
	}
	whole := change.NewComparison(search.DefaultCluster)
	require.NoError(t, search.ChangesOf(events, search.Query{}, o, func(c *attribution.Change) error {
		whole.AddChange(c)
		return nil
	}))

	divided, divisions := map[string]change.Row{}, 0
	trustsAll := func(format.Row) (bool, error) { return true, nil }
	for from := archivetest.Minute(-1); from.Before(archivetest.Minute(5)); {
		chunk := timing.Range{From: from, To: from.Add(time.Duration(1+random.IntN(90_000)) * time.Millisecond)}
		for parts := []search.Part{{MaxBytes: 2 * smallBudget}}; len(parts) > 0; parts = parts[1:] {
			comparison := change.NewComparison(search.DefaultCluster)
			err := v.Archive().CompareChanges(t.Context(), chunk, parts[0], o, comparison, trustsAll)
			if err == nil {
				rowsOf(comparison, divided)
				continue
			}
			var tooLarge *search.TooLargeError
			require.ErrorAs(t, err, &tooLarge)
			require.Nil(t, tooLarge.Omitted)
			parts, divisions = append(parts, tooLarge.Instead...), divisions+1
		}
		from = chunk.To
	}

	assert.Greater(t, divisions, 5)
	assert.Equal(t, rowsOf(whole, map[string]change.Row{}), divided)
}

func TestChangeRowsOfAFlood(t *testing.T) {
	t.Parallel()
	derive := func(t *testing.T, events []event.Event) (rows map[string]string, gapNamespaces []string) {
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		bystander := archivetest.MintOf("bystander", 504)
		require.NoError(t, s.Publish(t.Context(), append(events, bystander)))
		o := writertest.Deriving(v.Archive(), s)
		o.ComparisonBytes = smallBudget
		writertest.Start(t, o)
		writertest.Derived(t, v, s)

		assert.Equal(t, []string{"mint failed" + byJane}, said(v, "bystander"))
		gaps, err := s.Gaps(t.Context())
		require.NoError(t, err)
		for _, g := range gaps {
			assert.Equal(t, coverage.ChangeRowsSource, g.Source)
			assert.Contains(t, g.Reason, `"mallory"`)
			gapNamespaces = append(gapNamespaces, g.Namespace)
		}
		return victorialogs.Rows(t, v.URL, changeStream+"namespace:=tenant-mallory | stats count() rows")[0], gapNamespaces
	}
	flood := func(count int, apart time.Duration, auditID func(n int) string) (events []event.Event) {
		for n := range count {
			e := auditlog.Request("tenant-mallory", "orders.app", "mallory", archivetest.ChangeEpoch.Add(time.Duration(n)*apart))
			e.AuditID, e.ResponseStatus.Code = auditID(n), 504
			events = append(events, auditlog.Received(e), e)
		}
		return events
	}
	oneID := func(int) string { return "chosen" }

	t.Run("with many audit IDs", func(t *testing.T) {
		t.Parallel()
		rows, gaps := derive(t, flood(150, time.Millisecond, func(n int) string { return fmt.Sprint("id-", n) }))
		assert.Equal(t, "150", rows["rows"])
		assert.Empty(t, gaps)
	})
	t.Run("with one audit ID over a long time", func(t *testing.T) {
		t.Parallel()
		rows, gaps := derive(t, flood(60, 10*time.Second, oneID))
		assert.Equal(t, "60", rows["rows"])
		assert.Empty(t, gaps)
	})
	t.Run("with one audit ID at once", func(t *testing.T) {
		t.Parallel()
		rows, gaps := derive(t, flood(150, time.Millisecond, oneID))
		assert.Equal(t, "0", rows["rows"])
		require.NotEmpty(t, gaps)
		assert.Subset(t, []string{"tenant-mallory"}, gaps)
	})
}
