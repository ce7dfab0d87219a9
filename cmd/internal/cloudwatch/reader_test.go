package cloudwatch

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/cloudwatchfault"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

var (
	start       = time.Date(2026, 3, 20, 12, 0, 0, 0, time.UTC)
	errInjected = errors.New("injected")
)

// A world is CloudWatch and the stream under a simulated clock. test/suites/managed runs the SDK against moto.
type world struct {
	random   *rand.Rand
	now      time.Time
	failures float64 // the share of the calls that fail

	records    []record
	changes    map[string]time.Time // by audit ID
	probes     int64
	group      logGroup
	clusterErr error

	published  map[string]int // by audit ID
	uncovered  []string       // changes that the stream lacked when a later probe or checkpoint was stored
	gaps       map[string]gap.Gap
	checkpoint time.Time
	reader     *reader
}

func newWorld(seed uint64) *world {
	w := &world{
		random: rand.New(rand.NewPCG(seed, 0)), now: start, group: logGroup{created: start.Add(-time.Hour)},
		changes: map[string]time.Time{}, published: map[string]int{}, gaps: map[string]gap.Gap{}, checkpoint: start,
	}
	w.restart()
	return w
}

func (w *world) restart() {
	w.reader = &reader{cloud: w, stream: w, source: "cloudwatch:shop", maxDelay: DefaultMaxDelay, now: func() time.Time { return w.now }}
}

func (w *world) fail() error {
	if w.random.Float64() < w.failures {
		return errInjected
	}
	return nil
}

func (w *world) log(text string, delay time.Duration) {
	w.records = append(w.records, record{id: fmt.Sprint(len(w.records)), text: text, at: w.now, ingested: w.now.Add(delay)})
}

func (w *world) logChange(delay time.Duration) (auditID string) {
	e := auditlog.At(auditlog.Mint(start, len(w.changes)), w.now)
	w.changes[e.AuditID] = w.now
	w.log(auditlog.Line(e, ""), delay)
	return e.AuditID
}

func (w *world) logProbe(delay time.Duration) {
	w.probes++
	e := auditlog.Write(auditlog.Request("mintlog", "mintlog-probe", "projector", w.now), 0, "projector", "patch")
	e.AuditID, e.RequestURI = coverage.Probe{Series: 1, Number: w.probes, Opens: true, Closes: true}.AuditID(), "/?dryRun=All"
	w.log(auditlog.Line(e, ""), delay)
}

// run logs a probe and polls once a minute.
func (w *world) run(d time.Duration) (err error) {
	for end := w.now.Add(d); w.now.Before(end); {
		w.now = w.now.Add(time.Minute)
		w.logProbe(0)
		err = w.reader.poll(context.Background())
	}
	return err
}

func (w *world) checkCluster(context.Context) error { return errors.Join(w.clusterErr, w.fail()) }

func (w *world) describeGroup(context.Context) (logGroup, error) { return w.group, w.fail() }

func (w *world) read(_ context.Context, from, until time.Time, handle func([]record) error) error {
	found := slices.DeleteFunc(slices.Clone(w.records), func(r record) bool {
		isLater := !until.IsZero() && r.at.After(until)
		hasExpired := w.group.retention > 0 && w.now.Sub(r.at) > w.group.retention
		return r.at.Before(from) || isLater || r.ingested.After(w.now) || hasExpired
	})
	w.random.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	for page := range slices.Chunk(found, 20) {
		if err := errors.Join(w.fail(), handle(nil)); err != nil {
			return err
		}
		if err := handle(page); err != nil {
			return err
		}
	}
	return nil
}

func (w *world) Publish(_ context.Context, events []event.Event) error {
	for _, e := range events {
		if err := w.fail(); err != nil {
			return err
		}
		if w.published[e.AuditID]++; strings.HasPrefix(e.AuditID, "mintlog-probe") {
			w.vouch(e.RequestReceivedTimestamp)
		}
	}
	return nil
}

func (w *world) vouch(until time.Time) {
	for id, at := range w.changes {
		if at.Before(until) && w.published[id] == 0 && !w.isInGap(at) {
			w.uncovered = append(w.uncovered, id)
		}
	}
}

func (w *world) isInGap(at time.Time) bool {
	for _, g := range w.gaps {
		if !at.Before(g.From) && !at.After(g.Until) {
			return true
		}
	}
	return false
}

func (w *world) RecordGap(_ context.Context, g gap.Gap) error {
	err := w.fail()
	if err == nil {
		w.gaps[g.Identity()] = g
	}
	return err
}

func (w *world) LastHeartbeat(context.Context) (time.Time, error) { return w.checkpoint, w.fail() }

func (w *world) Beat(_ context.Context, at time.Time) error {
	err := w.fail()
	if err == nil {
		w.checkpoint = at
		w.vouch(at)
	}
	return err
}

func (w *world) requireComplete(t *testing.T) {
	t.Helper()
	require.Empty(t, w.uncovered, "changes in time that was covered without them")
	require.Empty(t, w.gaps)
	for id := range w.changes {
		require.NotZero(t, w.published[id], "a change is lost")
	}
	for number := range w.probes - int64(DefaultMaxDelay/time.Minute) - 2 {
		require.NotZero(t, w.published[coverage.Probe{Series: 1, Number: number + 1, Opens: true, Closes: true}.AuditID()], "probe %d is lost", number+1)
	}
}

func TestReader(t *testing.T) {
	t.Run("loses nothing and covers no late event under delays, failures and restarts", func(t *testing.T) {
		for seed := range uint64(need.Rounds(5, 20)) {
			w := newWorld(seed)
			w.failures = 0.05
			var stalledUntil time.Time // delivery to CloudWatch
			for range 120 {
				w.now = w.now.Add(time.Minute)
				delay := func() time.Duration {
					return max(stalledUntil.Sub(w.now), 0) + time.Duration(w.random.IntN(2)*w.random.IntN(15))*time.Minute
				}
				w.logChange(delay())
				w.now = w.now.Add(time.Second)
				w.logProbe(delay())
				switch w.random.IntN(30) {
				case 0:
					w.restart()
				case 1:
					stalledUntil = later(stalledUntil, w.now.Add(40*time.Minute))
				case 2: // ingest is down
					w.now = w.now.Add(time.Duration(w.random.IntN(30)) * time.Hour)
				}
				_ = w.reader.poll(t.Context())
			}
			w.failures, w.now = 0, w.now.Add(time.Hour)
			require.NoError(t, w.run(20*time.Minute))
			w.requireComplete(t)
		}
	})
	t.Run("publishes a change at once, and only once", func(t *testing.T) {
		w := newWorld(0)
		id := w.logChange(0)
		require.NoError(t, w.run(time.Minute))
		assert.Equal(t, map[string]int{id: 1}, w.published)
		require.NoError(t, w.run(3*time.Hour))
		assert.Equal(t, 1, w.published[id])
		assert.Less(t, len(w.reader.handled), 70, "records that it remembers")
		assert.WithinDuration(t, w.now.Add(-DefaultMaxDelay), w.checkpoint, 2*time.Minute)
	})
	t.Run("keeps the time before an event that is ten minutes late uncovered", func(t *testing.T) {
		w := newWorld(0)
		w.logChange(10 * time.Minute)
		require.NoError(t, w.run(time.Hour))
		w.requireComplete(t)
	})
	t.Run("publishes an event that is later than allowed, and records a gap", func(t *testing.T) {
		w := newWorld(0)
		require.NoError(t, w.run(time.Minute))
		id := w.logChange(2 * DefaultMaxDelay)
		require.NoError(t, w.run(time.Hour))
		assert.Equal(t, 1, w.published[id])
		assert.True(t, w.isInGap(w.changes[id]))
		assert.Len(t, w.gaps, 1)
	})
	t.Run("is not moved on by a record from the future", func(t *testing.T) {
		w := newWorld(0)
		w.log("{}", 0)
		w.records[0].at = start.Add(2 * time.Hour)
		require.NoError(t, w.run(30*time.Minute))
		w.logChange(10 * time.Minute)
		require.NoError(t, w.run(time.Hour))
		w.requireComplete(t)
	})
	t.Run("reads the time of a wrong configuration after the first start", func(t *testing.T) {
		w := newWorld(0)
		w.checkpoint, w.clusterErr = time.Time{}, cloudwatchfault.WrongCluster
		require.Error(t, w.run(time.Minute))
		w.logChange(0)
		require.ErrorIs(t, w.run(5*time.Hour), cloudwatchfault.WrongCluster)
		assert.Empty(t, w.published)
		w.clusterErr = nil
		w.restart()
		require.NoError(t, w.run(2*time.Minute))
		w.requireComplete(t)
	})
	t.Run("goes on reading if only EKS's API fails", func(t *testing.T) {
		w := newWorld(0)
		require.NoError(t, w.run(time.Minute))
		w.clusterErr = errInjected
		w.logChange(0)
		require.ErrorIs(t, w.run(time.Hour), errInjected)
		w.requireComplete(t)
	})
	for name, c := range map[string]struct {
		lose   func(*world)
		reason string
	}{
		"expired":            {func(w *world) { w.group.retention, w.now = 24*time.Hour, w.now.Add(25*time.Hour) }, "expired"},
		"about to expire":    {func(w *world) { w.group.retention, w.now = 24*time.Hour, w.now.Add(23*time.Hour) }, ""},
		"in a deleted group": {func(w *world) { w.records, w.group.created = nil, w.now.Add(time.Second) }, "created later"},
		"never logged":       {func(w *world) { w.records, w.clusterErr = nil, cloudwatchfault.LogDisabled }, "disabled"},
		"truncated":          {func(w *world) { last := &w.records[len(w.records)-1]; last.text = last.text[:len(last.text)-40] }, "truncated"},
	} {
		t.Run("a change that is "+name, func(t *testing.T) {
			w := newWorld(0)
			require.NoError(t, w.run(30*time.Minute))
			id := w.logChange(0)
			c.lose(w)
			_ = w.run(30 * time.Minute)
			if c.reason == "" {
				w.requireComplete(t)
				return
			}
			assert.Empty(t, w.uncovered)
			assert.True(t, w.isInGap(w.changes[id]))
			require.Len(t, w.gaps, 1)
			for _, g := range w.gaps {
				assert.Contains(t, g.Reason, c.reason)
				assert.True(t, g.From.After(start), "the gap includes time that was read")
			}
		})
	}
}

func TestFilterPattern(t *testing.T) {
	require.Regexp(t, `^%[a-z|\\.]+%$`, filterPattern, "CloudWatch allows few characters, and no parentheses")
	filter := regexp.MustCompile(strings.Trim(filterPattern, "%"))
	mint := auditlog.Mint(start, 0)
	object := func(verb, group, resource, name string) event.Event {
		e := mint
		e.Verb, e.RequestURI, e.ObjectRef = verb, "/", &event.ObjectRef{APIGroup: group, Resource: resource, Namespace: "shop", Name: name}
		return e
	}
	for name, e := range map[string]event.Event{
		"a mint":              mint,
		"its commit":          auditlog.Commit(mint, 0),
		"a mint of Cozystack": auditlog.ToCozystack(mint),
		"a deletecollection":  object("deletecollection", "", "secrets", ""),
		"a KMSSecret":         object("update", event.KMSGroup, "kmssecrets", "orders"),
		"another Secret":      object("update", "", "secrets", "orders"),
		"a ServiceAccount":    object("update", "", "serviceaccounts", "orders"),
	} {
		t.Run(name, func(t *testing.T) {
			line := auditlog.Line(e, "")
			_, isWanted, err := ingest.Decode([]byte(line))
			require.NoError(t, err)
			assert.Equal(t, isWanted, filter.MatchString(line))
		})
	}
}
