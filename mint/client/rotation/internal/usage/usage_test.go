package usage

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/mintlog/mintlog/internal/switching"
)

var (
	strict  = Policy{Old: "blue", New: "green", Strict: true, QuietPeriod: time.Minute}
	lenient = Policy{Old: "blue", New: "green", QuietPeriod: time.Minute}
)

// A timeline gives a log one sample a second.
type timeline struct {
	*Log
	now time.Time
}

func newTimeline() *timeline { return &timeline{NewLog(Memory{}), time.Unix(1e9, 0)} }

// sessions parses words such as "7@vm", which is the connection 7 from the address vm.
func sessions(text string) (list []switching.Session) {
	for _, word := range strings.Fields(text) {
		id, address, _ := strings.Cut(word, "@")
		list = append(list, switching.Session{ID: id, Client: switching.Client{Address: address}, OfCheck: id == "check"})
	}
	return list
}

func (l *timeline) see(seconds int, old, new string) *timeline {
	for range seconds {
		l.now = l.now.Add(time.Second)
		l.Add(l.now, switching.Sample{Sessions: sessions(old), PartnerSessions: sessions(new)})
	}
	return l
}

func (l *timeline) endRollout() *timeline {
	l.EndRollout(l.now, sets.New("old-pod"))
	return l
}

// nextRun continues through the stored record.
func (l *timeline) nextRun(t *testing.T, pause time.Duration) *timeline {
	text, err := json.Marshal(l.Memory())
	require.NoError(t, err)
	var stored Memory
	require.NoError(t, json.Unmarshal(text, &stored))
	return (&timeline{NewLog(stored), l.now.Add(pause)}).endRollout()
}

func (l *timeline) verdict(p Policy) string {
	switch v := l.Judge(l.now, p); {
	case v.Failure != nil:
		return "unknown"
	case len(v.Open) > 0:
		return "open"
	case strings.Contains(v.Awaited, "is kept for a client"):
		return "straggler"
	case strings.Contains(v.Awaited, "must have no connection"):
		return "not quiet"
	case v.Awaited != "":
		return "unused"
	case len(v.Forgotten) > 0:
		return "revoke with a warning"
	}
	return "revoke"
}

func TestJudge(t *testing.T) {
	rolledOut := func() *timeline { return newTimeline().see(5, "1@old-pod", "").endRollout() }
	const pod = "2@new-pod"
	for name, c := range map[string]struct {
		timeline        func(t *testing.T) *timeline
		strict, lenient string
	}{
		"one empty sample":            {func(*testing.T) *timeline { return newTimeline().endRollout().see(1, "", "") }, "not quiet", "revoke"},
		"no client at all":            {func(*testing.T) *timeline { return newTimeline().endRollout().see(61, "", "") }, "revoke", "revoke"},
		"quiet only before the pods":  {func(*testing.T) *timeline { return newTimeline().see(90, "", "").endRollout().see(59, "", "") }, "not quiet", "revoke"},
		"the clients have moved":      {func(*testing.T) *timeline { return rolledOut().see(60, "", pod) }, "revoke", "revoke"},
		"a second too early":          {func(*testing.T) *timeline { return rolledOut().see(59, "", pod) }, "not quiet", "not quiet"},
		"the new login is unused":     {func(*testing.T) *timeline { return rolledOut().see(60, "", "") }, "unused", "revoke"},
		"only a check has used it":    {func(*testing.T) *timeline { return rolledOut().see(60, "", "check@pooler") }, "unused", "revoke"},
		"a connection":                {func(*testing.T) *timeline { return rolledOut().see(90, "3@vm", pod) }, "open", "open"},
		"a connection that ends":      {func(*testing.T) *timeline { return rolledOut().see(5, "3@vm", pod).see(60, "", pod) }, "straggler", "revoke with a warning"},
		"one that ends with its pod":  {func(*testing.T) *timeline { return rolledOut().see(1, "3@", pod).see(60, "", pod) }, "revoke", "revoke"},
		"one that its pod left open":  {func(*testing.T) *timeline { return rolledOut().see(30, "1@old-pod", pod).see(60, "", pod) }, "revoke", "revoke"},
		"one that a check left open":  {func(*testing.T) *timeline { return rolledOut().see(30, "check@", pod).see(60, "", pod) }, "revoke", "revoke"},
		"one that a pooler left open": {func(*testing.T) *timeline { return rolledOut().see(30, "3@pooler", "4@pooler").see(60, "", pod) }, "revoke", "revoke"},
		"a new pod at the old address": {func(*testing.T) *timeline {
			return rolledOut().see(5, "", pod).see(1, "3@old-pod", pod).see(60, "", pod)
		}, "straggler", "straggler"},
		"a client without an address": {func(*testing.T) *timeline { return rolledOut().see(5, "", pod).see(1, "3@", "").see(60, "", "4@") }, "straggler", "straggler"},
		"an address that comes late": {func(*testing.T) *timeline {
			return rolledOut().see(5, "", pod).see(1, "3@", pod).see(1, "3@vm", pod).see(60, "", "4@vm")
		}, "revoke", "revoke"},
		"a straggler moves": {func(*testing.T) *timeline { return rolledOut().see(5, "", pod).see(5, "3@vm", pod).see(60, "", "4@vm") }, "revoke", "revoke"},
		"it moves before it closes": {func(*testing.T) *timeline {
			return rolledOut().see(5, "", pod).see(5, "3@vm", pod).see(5, "3@vm", "4@vm").see(60, "", "4@vm")
		}, "revoke", "revoke"},
		"it shares its address with a moved client": {func(*testing.T) *timeline {
			return rolledOut().see(5, "", "2@nat").see(1, "3@nat", "2@nat").see(60, "", "2@nat")
		}, "straggler", "straggler"},
		"an hour later": {func(t *testing.T) *timeline {
			return rolledOut().see(5, "3@vm", pod).nextRun(t, time.Hour).see(61, "", "")
		}, "straggler", "revoke with a warning"},
		"a day later": {func(t *testing.T) *timeline {
			return rolledOut().see(5, "3@vm", pod).nextRun(t, 24*time.Hour).see(61, "", "")
		}, "revoke with a warning", "revoke with a warning"},
		"it moves in a later run": {func(t *testing.T) *timeline {
			return rolledOut().see(5, "3@vm", pod).nextRun(t, time.Hour).see(61, "", "4@vm")
		}, "revoke", "revoke"},
		"an outage": {func(*testing.T) *timeline {
			l := rolledOut().see(60, "", pod)
			l.Fail(errors.New("down"))
			return l
		}, "unknown", "unknown"},
		"after an outage": {func(*testing.T) *timeline {
			l := rolledOut().see(60, "", pod)
			l.Fail(errors.New("down"))
			return l.see(59, "", pod)
		}, "not quiet", "not quiet"},
		"after a pause between samples": {func(*testing.T) *timeline {
			l := rolledOut().see(30, "", pod)
			l.now = l.now.Add(time.Minute)
			return l.see(30, "", pod)
		}, "not quiet", "not quiet"},
		"the samples have stopped": {func(*testing.T) *timeline {
			l := rolledOut().see(60, "", pod)
			l.now = l.now.Add(time.Minute)
			return l
		}, "not quiet", "not quiet"},
		"another pod held the login": {func(*testing.T) *timeline {
			l := rolledOut().see(60, "", pod)
			l.ResumeRollout()
			return l.see(10, "3@job", pod).endRollout().see(60, "", pod)
		}, "revoke", "revoke"},
	} {
		t.Run(name, func(t *testing.T) {
			l := c.timeline(t)
			assert.Equal(t, c.strict, l.verdict(strict), "with --strict")
			assert.Equal(t, c.lenient, l.verdict(lenient), "without it")
			confirmed := strict
			confirmed.Confirmed = true
			assert.Equal(t, map[bool]string{true: "open", false: "revoke"}[c.strict == "open"], l.verdict(confirmed), "with --idle")
		})
	}
}

func TestAdviceAboutAStraggler(t *testing.T) {
	for name, c := range map[string]struct {
		old, new string
		canMove  bool
	}{
		"with an address":                  {"3@vm", "2@pod", true},
		"without an address":               {"3@", "2@pod", false},
		"at the address of a moved client": {"3@nat", "2@nat", false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTimeline().endRollout().see(5, "", c.new).see(1, c.old, c.new).see(60, "", c.new)
			advice := l.Judge(l.now, strict).Awaited
			assert.Contains(t, advice, "--idle blue")
			assert.Equal(t, c.canMove, strings.Contains(advice, "uses green"), advice)
		})
	}
}

func TestDescribe(t *testing.T) {
	const unseen = "Not visible: a client that did not connect meanwhile, or only between two samples."
	l := newTimeline().see(11, "1@old-pod", "").endRollout().see(59, "", "2@new-pod")
	t.Run("before the quiet period has passed", func(t *testing.T) {
		assert.Equal(t, []string{unseen}, l.Describe(l.now, strict))
	})
	t.Run("once it has", func(t *testing.T) {
		l.see(1, "", "2@new-pod")
		const seen = "Watched the connections for 70s (71 samples): blue had none in the last 60s, and green is in use."
		assert.Equal(t, []string{seen, unseen}, l.Describe(l.now, strict))
	})
}

func TestHasLastingConnection(t *testing.T) {
	l := newTimeline()
	assert.False(t, l.see(1, "1@vm", "").HasLastingConnection(), "in one sample")
	assert.True(t, l.see(1, "1@vm", "").HasLastingConnection(), "in two samples")
	assert.False(t, l.see(1, "2@vm", "").HasLastingConnection(), "replaced by another")
}

func TestMemory(t *testing.T) {
	t.Run("clients cannot make it large", func(t *testing.T) {
		l := newTimeline().endRollout().see(5, "", "")
		for i := range 100 {
			client := switching.Client{Address: "vm", Application: fmt.Sprint(i, strings.Repeat("x", 1000))}
			l.Add(l.now, switching.Sample{Sessions: []switching.Session{{ID: fmt.Sprint(i), Client: client}}})
		}
		stored, err := json.Marshal(l.Memory())
		require.NoError(t, err)
		assert.Less(t, len(stored), 4096)
		assert.Len(t, l.Memory().Stragglers, maxStragglers+1)
	})
	t.Run("it is stored for each change, and once a minute for a connected client", func(t *testing.T) {
		l := newTimeline().endRollout()
		assert.False(t, l.see(5, "", "").Memory().Outdates(Memory{}))
		assert.True(t, l.see(1, "", "2@pod").Memory().Outdates(Memory{}))
		stored := l.Memory()
		assert.True(t, l.see(1, "3@vm", "").Memory().Outdates(stored))
		stored = l.Memory()
		assert.False(t, l.see(59, "3@vm", "").Memory().Outdates(stored))
		assert.True(t, l.see(1, "3@vm", "").Memory().Outdates(stored))
	})
}

// A simulated client is connected for the first part of each period. It moves to the new login at one time, or never.
type client struct{ period, connected, phase, movesAt int }

// TestGeneratedClients checks both errors of --strict, with runs that end at random and outages of the database. It never
// revokes while a client that it saw after the rollout is on the old login, and it does revoke once all clients have moved.
func TestGeneratedClients(t *testing.T) {
	const rolloutEnd, horizon = 20, 2400
	outcomes := map[bool]int{}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		clients := []client{{period: 1, connected: 1, movesAt: rolloutEnd - 5}}
		for range random.IntN(3) {
			period := 1 + random.IntN(300)
			movesAt := []int{horizon, random.IntN(600)}[random.IntN(2)]
			clients = append(clients, client{period, 1 + random.IntN(period), random.IntN(period), movesAt})
		}
		l, seenAfterRollout, runStart := newTimeline(), map[int]bool{}, rolloutEnd
		revokedAt, outageAt := horizon, random.IntN(300)
		for second := 0; second < revokedAt; second++ {
			if second == rolloutEnd {
				l.endRollout()
			}
			if second > rolloutEnd && random.IntN(400) == 0 {
				l, runStart = l.nextRun(t, 0), second
			}
			if second >= outageAt && second < outageAt+90 {
				l.now = l.now.Add(time.Second)
				l.Fail(errors.New("down"))
				continue
			}
			var logins [2]string
			for i, c := range clients {
				if (second+c.phase)%c.period >= c.connected {
					continue
				}
				login := min(1, second/max(1, c.movesAt))
				logins[login] += fmt.Sprintf(" %d.%d@host%[1]d", i, (second+c.phase)/c.period)
				if login == 0 && second >= runStart+2 {
					seenAfterRollout[i] = true
				}
			}
			if strings.HasPrefix(l.see(1, logins[0], logins[1]).verdict(strict), "revoke") {
				revokedAt = second
			}
		}
		allMove := true
		for i, c := range clients {
			allMove = allMove && c.movesAt < horizon
			if seenAfterRollout[i] && revokedAt < horizon {
				assert.LessOrEqual(t, c.movesAt, revokedAt, "seed %d: %+v is locked out", seed, c)
			}
		}
		if allMove {
			assert.Less(t, revokedAt, horizon, "seed %d: the old login is never revoked", seed)
		}
		outcomes[revokedAt < horizon]++
	}
	assert.Greater(t, min(outcomes[true], outcomes[false]), 50, "the generator must produce both outcomes")
}
