package attribution

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var besideCozystack = InNamespace("mintlog").WithCozystack(cozystack.DefaultUsers)

func cozystackMint(user string, code int, offset time.Duration) event.Event {
	e := auditlog.ToCozystack(auditlog.At(mint(user, code), noon.Add(offset)))
	e.AuditID = fmt.Sprint(user, offset)
	return e
}

func cozystackWrite(offset time.Duration) event.Event {
	return auditlog.CozystackWrite(cozystackMint("", 201, 0), offset)
}

// joinCozystack takes events for unsigned if their source says so.
func joinCozystack(t *testing.T, o JoinOptions, events []event.Event) (changes []*Change) {
	t.Helper()
	if o.Now.IsZero() {
		o.Now = noon.Add(24 * time.Hour)
	}
	events = slices.Concat(events, events)
	slices.SortStableFunc(events, func(a, b event.Event) int { return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp) })
	j := NewJoiner(o, func(c *Change) error { changes = append(changes, c); return nil })
	for _, e := range events {
		r := Record{Event: e, Class: Classify(&e, besideCozystack), Signature: Signed}
		if e.Source == string(Unsigned) {
			r.Signature = Unsigned
		}
		require.NoError(t, j.Add(r))
	}
	require.NoError(t, j.Flush())
	require.Empty(t, j.cozystack)
	return changes
}

func summarize(c *Change) string {
	by := strings.TrimPrefix(c.Event.User.Username, NamespacePrefix("cozy-system"))
	switch {
	case c.ByPlatform():
		by = "platform"
	case c.Class.Kind() == KindCommit && c.InGap:
		by = "not known"
	case c.Class.Kind() == KindCommit:
		by = "not yet"
	case c.Commit != nil:
		by += fmt.Sprint(" with the write at ", c.Commit.RequestReceivedTimestamp.Sub(noon))
	}
	return c.Describe() + ": " + by
}

func TestCozystackPairs(t *testing.T) {
	const (
		ms        = time.Millisecond
		janes     = "new password: jane with the write at 3ms"
		direct    = "written, no request in the log: cozystack-api"
		notKnown  = "new password: not known"
		maybeJane = "new password, perhaps: jane"
	)
	type events = []event.Event
	jane, timedOut, stored := cozystackMint("jane", 201, 0), cozystackMint("jane", 504, 0), cozystackWrite(3*ms)
	unsigned := func(e event.Event) event.Event { e.Source = string(Unsigned); return e }
	withCode := func(e event.Event, code int) event.Event {
		e.ResponseStatus = &event.ResponseStatus{Code: code}
		return e
	}
	lasting := func(e event.Event, d time.Duration) event.Event {
		e.StageTimestamp = e.RequestReceivedTimestamp.Add(d)
		return e
	}
	otherAccount, dryRun := cozystackWrite(3*ms), cozystackMint("jane", 201, 0)
	otherAccount.ObjectRef.Name, dryRun.RequestURI = "postgres-orders.other.account", "/?dryRun=All"
	uncovered := JoinOptions{Covers: func(*event.Event) bool { return false }}
	inGap := JoinOptions{Gaps: []gap.Gap{{From: noon.Add(-time.Second), Until: noon}}}
	for name, c := range map[string]struct {
		options JoinOptions
		events  events
		want    []string
	}{
		"a mint":                      {events: events{auditlog.Received(jane), jane, stored}, want: []string{janes}},
		"a mint in a gap":             {inGap, events{jane, stored}, []string{janes}},
		"a write by an earlier clock": {events: events{jane, cozystackWrite(-CommitBefore)}, want: []string{"new password: jane with the write at -5s"}},
		"a write too early":           {events: events{jane, cozystackWrite(-CommitBefore - ms)}, want: []string{"new password: jane", direct}},
		"a write too late":            {events: events{jane, cozystackWrite(6 * time.Second)}, want: []string{direct, "new password: jane"}},
		"the latest write": {
			events: events{auditlog.Received(jane), cozystackWrite(longestCozystackDelay)}, want: []string{maybeJane + " with the write at 1m5s"},
		},
		"a write after any request has ended": {events: events{auditlog.Received(jane), cozystackWrite(longestCozystackDelay + ms)}, want: []string{direct, maybeJane}},
		"another account":                     {events: events{jane, otherAccount}, want: []string{direct, "new password: jane"}},
		"a request to mintlog":                {events: events{auditlog.At(mint("jane", 201), noon), stored}, want: []string{direct, "new password: jane"}},
		"a denied request":                    {events: events{auditlog.Refused(jane), auditlog.Received(jane), stored}, want: []string{direct, "mint refused: jane"}},
		"a dry run":                           {events: events{dryRun, stored}, want: []string{direct, "new password: jane"}},
		"a conflict": {
			events: events{jane, stored, cozystackMint("ivan", 409, ms), withCode(cozystackWrite(4*ms), 409)}, want: []string{"mint refused: ivan", janes},
		},
		"two successes in turn": {
			events: events{jane, stored, cozystackMint("ivan", 201, time.Second), cozystackWrite(time.Second + 3*ms)},
			want:   []string{"new password: ivan with the write at 1.003s", janes},
		},
		"a slow success around a fast one": {
			events: events{lasting(jane, 2*time.Second), cozystackMint("ivan", 201, time.Second), cozystackWrite(time.Second), cozystackWrite(2 * time.Second)},
			want:   []string{"new password: ivan with the write at 1s", "new password: jane with the write at 2s"},
		},
		"a surplus write after a mint":  {events: events{jane, stored, cozystackWrite(time.Second)}, want: []string{notKnown, janes}},
		"a surplus write before a mint": {events: events{jane, stored, cozystackWrite(-time.Second)}, want: []string{janes, notKnown}},
		"a lost response":               {events: events{timedOut, stored}, want: []string{maybeJane + " with the write at 3ms"}},
		"a lost response, not covered":  {uncovered, events{timedOut, stored}, []string{notKnown, maybeJane}},
		"a lost response in a gap":      {inGap, events{timedOut, stored}, []string{notKnown, maybeJane}},
		"a lost response beside a success": {
			events: events{jane, stored, cozystackMint("ivan", 504, ms)}, want: []string{"new password, perhaps: ivan", janes},
		},
		"a lost response after a success": {
			events: events{jane, stored, cozystackMint("ivan", 504, time.Second), cozystackWrite(time.Second + 3*ms)},
			want:   []string{"new password, perhaps: ivan with the write at 1.003s", janes},
		},
		"two lost responses": {
			events: events{timedOut, stored, cozystackMint("ivan", 504, ms)}, want: []string{notKnown, "new password, perhaps: ivan", maybeJane},
		},
		"two writes for a lost response": {events: events{timedOut, stored, cozystackWrite(time.Second)}, want: []string{notKnown, notKnown, maybeJane}},
		"a write that timed out":         {events: events{timedOut, withCode(stored, 504)}, want: []string{maybeJane}},
		"the same, without a request":    {events: events{withCode(stored, 504)}, want: []string{"written, no request in the log, perhaps: cozystack-api"}},
		"no request":                     {events: events{stored}, want: []string{direct}},
		"no request yet":                 {JoinOptions{Now: noon.Add(time.Minute)}, events{stored}, []string{"new password: not yet"}},
		"no request in a gap":            {inGap, events{stored}, []string{notKnown}},
		"no request, not covered":        {uncovered, events{stored}, []string{notKnown}},
		"a forged request":               {events: events{unsigned(jane), stored}, want: []string{notKnown, "new password: jane"}},
		"a forged write":                 {events: events{jane, stored, unsigned(cozystackWrite(4 * ms))}, want: []string{notKnown, janes}},
		"a forged write and another clock": {
			events: events{jane, cozystackWrite(time.Second), unsigned(stored)}, want: []string{notKnown, "new password: jane with the write at 1s"},
		},
		"another pipeline's copies": {events: events{jane, stored, unsigned(jane), unsigned(stored)}, want: []string{janes}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, change := range joinCozystack(t, c.options, c.events) {
				got = append(got, summarize(change))
			}
			assert.Equal(t, c.want, got)
		})
	}
}

func TestCozystackIdentities(t *testing.T) {
	users := cozystack.DefaultUsers
	const direct = "written, not by mintlog"
	for name, c := range map[string]struct {
		user, verb, want string
		impersonated     bool
	}{
		"seeding":                   {user: users.Controller, verb: "create", want: "new account"},
		"a reset or new labels":     {user: users.Controller, verb: "update", want: "written by Cozystack"},
		"a migration":               {user: users.Migration, verb: "create", want: "migrated, password unchanged"},
		"a patch by the API":        {user: users.API, verb: "patch", want: direct},
		"a deletion":                {user: users.Controller, verb: "delete", want: "deleted by hand"},
		"the name in another place": {user: NamespacePrefix("tenant-acme") + "cozystack-controller", verb: "create", want: direct},
		"a longer name":             {user: users.Controller + "2", verb: "create", want: direct},
		"an impersonator":           {user: users.Controller, verb: "create", want: direct, impersonated: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := write(c.user, c.verb)
			if c.impersonated {
				e.User.Username, e.ImpersonatedUser = "jane", &event.User{Username: c.user}
			}
			changes := joinCozystack(t, JoinOptions{}, []event.Event{e})
			require.Len(t, changes, 1)
			assert.Equal(t, c.want, changes[0].Describe())
			assert.Equal(t, c.want != direct && c.verb != "delete", changes[0].ByPlatform())
			assert.Equal(t, OriginUser, InNamespace("mintlog").OriginOf(&e), "unless they are configured")
		})
	}
	t.Run("an unset user matches nobody", func(t *testing.T) {
		anonymous := write("", "update")
		assert.Equal(t, OriginUser, InNamespace("mintlog").OriginOf(&anonymous))
		assert.False(t, Identities{}.WithCozystack(users).Known())
	})
}

// A cozystackLog is generated traffic on one account, with the truth about it.
type cozystackLog struct {
	events   []event.Event
	causedBy map[string]string // the audit ID of each write's request, or "" for a write with the API's stolen token
}

// generateCozystackLog has bursts of overlapping requests. Unless it is healthy, it adds lost responses, stolen tokens and
// clocks that are seconds apart.
func generateCozystackLog(r *rand.Rand, isHealthy bool) cozystackLog {
	log, offset := cozystackLog{causedBy: map[string]string{}}, time.Duration(0)
	upTo := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) + time.Microsecond }
	skew := time.Duration(r.IntN(3)-1) * 20 * time.Millisecond
	if !isHealthy {
		skew *= 200
	}
	for range 12 {
		offset += upTo([]time.Duration{10 * time.Millisecond, 2 * time.Second, 30 * time.Second, 5 * time.Minute}[r.IntN(4)])
		request := cozystackMint([]string{"jane", "ivan", "olga"}[r.IntN(3)], 201, offset)
		duration := upTo(50 * time.Millisecond)
		request.StageTimestamp = request.RequestReceivedTimestamp.Add(duration)
		stored := auditlog.CozystackWrite(request, upTo(duration)-time.Microsecond+skew)
		cause, outcomes := request.AuditID, 8
		if isHealthy {
			outcomes = 4
		}
		switch r.IntN(outcomes) {
		case 0:
			log.events = append(log.events, auditlog.Received(request), auditlog.Refused(request))
			continue
		case 4:
			request.ResponseStatus.Code = 504
			log.events = append(log.events, request)
			continue
		case 5:
			request.ResponseStatus.Code = 504
		case 6:
			cause = ""
		}
		if log.causedBy[stored.AuditID], log.events = cause, append(log.events, stored); cause != "" {
			log.events = append(log.events, auditlog.Received(request), request)
		}
	}
	return log
}

func TestCozystackPairingNeverGivesAWrongName(t *testing.T) {
	for seed := range uint64(2000) {
		isHealthy := seed%2 == 0
		log := generateCozystackLog(rand.New(rand.NewPCG(seed, 77)), isHealthy)
		hasWrite := map[string]bool{}
		for _, cause := range log.causedBy {
			hasWrite[cause] = true
		}
		accounted, done := map[string]int{}, 0
		for _, c := range joinCozystack(t, JoinOptions{}, log.events) {
			if !c.Class.IsRequest() {
				accounted[c.Event.AuditID]++
				require.False(t, isHealthy, "seed %d: a healthy log has a write without its request", seed)
				if c.Class.Kind() == KindForeignWrite {
					require.Empty(t, log.causedBy[c.Event.AuditID], "seed %d: a requested write is called direct", seed)
				}
				continue
			}
			if c.Effect == EffectDone {
				done++
				require.True(t, hasWrite[c.Event.AuditID], "seed %d: a request that changed nothing is done", seed)
			}
			require.NotEqual(t, EffectFailed, c.Effect, "seed %d", seed)
			require.False(t, c.Presumed(), "seed %d", seed)
			if c.Commit != nil {
				accounted[c.Commit.AuditID]++
			}
		}
		for write := range log.causedBy {
			require.Equal(t, 1, accounted[write], "seed %d: a write must be listed, or belong to one request", seed)
		}
		if isHealthy {
			require.Len(t, log.causedBy, done, "seed %d", seed)
		}
	}
}
