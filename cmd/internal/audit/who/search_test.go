package who

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/output"
)

var night = time.Date(2026, 3, 1, 13, 10, 0, 0, time.UTC)

// loggedEvents is a source of password changes that ends at a given time.
type loggedEvents struct {
	audit.Source
	events  []event.Event
	end     time.Time
	covered coverage.Coverage
}

func (l loggedEvents) Changes(_ context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	o.Now = l.end
	return change.Changes(l.events, q, own, o, handle)
}

func (l loggedEvents) Coverage(context.Context, change.Query, time.Time) (audit.Coverage, error) {
	return audit.Coverage{Coverage: l.covered}, nil
}

func TestWhoPrintsOnlyTheGapsOfTheRange(t *testing.T) {
	var out bytes.Buffer
	s := &Search{Options: &Options{Output: "table"}, Out: &out, Progress: &out, Now: night}
	covered := coverage.Archive{Now: night, Retention: 30 * 24 * time.Hour, Installed: night.AddDate(0, 0, -1), Gaps: []gap.Gap{
		{Source: "file:inside", From: night.Add(-30 * time.Minute), Until: night},
		{Source: "file:earlier", Until: night.Add(-2 * time.Hour)},
		{Source: "file:closed", Until: night, ClosedAt: night},
	}}.Coverage(time.Time{}, time.Time{})
	s.Source = loggedEvents{end: night, covered: covered}
	require.NoError(t, s.Answer(t.Context(), change.Query{Start: night.Add(-time.Hour)}))
	assert.Regexp(t, `^Not covered: .*open gap in "file:inside".*\nNo match since 12:10:00, but the search is incomplete.\nSearched .*\n$`, out.String())
}

func TestWhoTableDistinguishesARepeatedHour(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	first := time.Date(2026, 10, 25, 0, 40, 0, 0, time.UTC)
	var out bytes.Buffer
	s := &Search{Options: &Options{Output: "table"}, Out: &out, Progress: t.Output(), Now: first.Add(9 * time.Hour).In(berlin)}
	events := []event.Event{auditlog.Mint(first, 1), auditlog.Mint(first.Add(30*time.Minute), 2)}
	s.Source = loggedEvents{events: events, end: s.Now}
	require.NoError(t, s.Answer(t.Context(), change.Query{}))
	assert.Regexp(t, `\n02:10:00\+01:00 .*\n02:40:00\+02:00 `, out.String())
}

// slowSource takes its time to wait for events in transit, and to answer.
type slowSource struct {
	loggedEvents
	queryTakes time.Duration
}

func (slowSource) Await(context.Context, time.Time) { time.Sleep(3 * time.Second) }

func (s slowSource) Coverage(context.Context, change.Query, time.Time) (audit.Coverage, error) {
	time.Sleep(s.queryTakes)
	return audit.Coverage{}, nil
}

func (s slowSource) Requests(ctx context.Context, q audit.RequestQuery, _ audit.Collector) (audit.Coverage, error) {
	return s.Coverage(ctx, change.Query{}, q.Now)
}

func TestProgressIsOnlyForSlowQueries(t *testing.T) {
	for name, answer := range map[string]func(*Search, context.Context, change.Query) error{"changes": (*Search).Answer, "a Secret": (*Search).answerSecret} {
		for _, takes := range []time.Duration{time.Second, 5 * time.Second} {
			synctest.Test(t, func(t *testing.T) {
				var progress output.Buffer
				s := &Search{Options: &Options{Output: "json", Strict: true}, Source: slowSource{queryTakes: takes}, Out: io.Discard, Progress: &progress, Now: night}
				require.NoError(t, answer(s, t.Context(), change.Query{}))
				assert.Equal(t, takes > time.Second, strings.Contains(progress.String(), "querying"), "%s, %s", name, takes)
			})
		}
	}
}
