package prober

import (
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/need"
)

// Rounds are covered if and only if every probe that was answered has arrived. A probe that timed out may arrive or not.
func TestProbeTimeouts(t *testing.T) {
	need.Time(t)
	var (
		mu                 sync.Mutex
		random             *rand.Rand
		now                time.Time
		arrived            []coverage.Run
		isFaulty, haveLost bool
	)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if r.Method != http.MethodPatch { // a lookup of the server's node
			w.WriteHeader(http.StatusNotFound)
			return
		}
		probe, _ := coverage.ProbeOf(&event.Event{
			AuditID: r.Header.Get("Audit-ID"), Verb: "patch", RequestURI: r.RequestURI,
			ObjectRef: &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: coverage.ProbeSecret},
		})
		timesOut, isLost := isFaulty && random.IntN(3) == 0, isFaulty && random.IntN(6) == 0
		if !isLost {
			arrived = append(arrived, probe.Run(now))
		}
		if timesOut {
			w.WriteHeader(http.StatusGatewayTimeout)
			return
		}
		haveLost = haveLost || isLost
		w.WriteHeader(http.StatusNotFound)
	}))
	defer server.Close()
	server.Config.SetKeepAlivesEnabled(false)
	address, began := server.Listener.Addr().String(), time.Unix(1_800_000_000, 0)
	const rounds = 5
	for seed := range uint64(200) {
		state := coverage.Probing{Series: began.Unix()}
		for round := range rounds {
			mu.Lock()
			if round == 0 {
				random, arrived, haveLost = rand.New(rand.NewPCG(seed, 0)), nil, false
			}
			now, isFaulty = began.Add(time.Duration(round+1)*time.Minute), round > 0 && round < rounds-1
			mu.Unlock()
			restarted := &Prober{Config: &rest.Config{Host: server.URL, QPS: -1}, Namespace: "mintlog", Log: slog.New(slog.DiscardHandler)}
			_ = restarted.sendRound(t.Context(), &state, []string{address}, now) // it fails if the last probe times out
		}
		require.Equal(t, haveLost, len(coverage.JoinRuns(arrived)) > 1, "seed %d", seed)
	}
}

func TestProbeNumbers(t *testing.T) {
	var (
		mu   sync.Mutex
		sent []string
	)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if r.Method != http.MethodPatch {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		sent = append(sent, r.Header.Get("Audit-ID"))
		w.WriteHeader(http.StatusGatewayTimeout)
	}))
	defer server.Close()
	p := &Prober{Config: &rest.Config{Host: server.URL, QPS: -1}, Namespace: "mintlog", Deadline: time.Minute}

	t.Run("are not repeated after a failed update of the ConfigMap", func(t *testing.T) {
		for range 2 {
			stored := coverage.Probing{Series: 1, Sent: 7, SentAt: time.Now().Add(-time.Minute)}
			require.Error(t, p.Advance(t.Context(), &stored, false))
		}
		mu.Lock()
		defer mu.Unlock()
		require.Equal(t, []string{
			coverage.Probe{Series: 1, Number: 8, Opens: true, Closes: true}.AuditID(),
			coverage.Probe{Series: 1, Number: 9, Unanswered: 1, Opens: true, Closes: true}.AuditID(),
		}, sent)
	})

	t.Run("continue after a long pause", func(t *testing.T) {
		state := coverage.Probing{Series: 2, Sent: 7, Unanswered: 3, SentAt: time.Now().Add(-24 * time.Hour)}
		require.Error(t, p.Advance(t.Context(), &state, false))
		mu.Lock()
		defer mu.Unlock()
		require.Equal(t, coverage.Probe{Series: 2, Number: 11, Unanswered: 3, Opens: true, Closes: true}.AuditID(), sent[len(sent)-1])
	})
}

func TestUnprobedServers(t *testing.T) {
	answering := func(code int) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }))
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}
	healthy, failing := answering(http.StatusForbidden), answering(http.StatusGatewayTimeout)
	var log strings.Builder
	p := &Prober{Config: &rest.Config{Host: "http://" + healthy, QPS: -1}, Namespace: "mintlog", Log: slog.New(slog.NewTextHandler(&log, nil))}
	state := coverage.Probing{Series: 1, Addresses: 3}

	t.Run("cannot be listed", func(t *testing.T) {
		require.NoError(t, p.Finish(t.Context(), &state))
		require.Zero(t, state.Addresses)
	})
	t.Run("are named until they are gone", func(t *testing.T) {
		p.Addresses = []string{failing, healthy}
		require.NoError(t, p.sendRound(t.Context(), &state, p.Addresses, time.Now().Add(-time.Hour)))
		require.NoError(t, p.Finish(t.Context(), &state))
		require.Equal(t, 2, state.Addresses)
		require.Equal(t, []string{failing}, state.Unreached())
		require.Equal(t, 1, strings.Count(log.String(), "address="+failing))
		p.Addresses = []string{healthy}
		require.NoError(t, p.Finish(t.Context(), &state))
		require.Empty(t, state.Unreached())
	})
	t.Run("are counted before the first round after an upgrade", func(t *testing.T) {
		p.Addresses, p.Deadline = []string{failing, healthy}, time.Hour
		upgraded := coverage.Probing{Series: 2, Sent: 7, SentAt: time.Now()}
		require.NoError(t, p.Advance(t.Context(), &upgraded, false))
		require.Equal(t, 2, upgraded.Addresses)
		require.False(t, upgraded.CopiedFrom.IsZero(), "without it, gaps and doctor report no hole")
		require.EqualValues(t, 7, upgraded.Sent)
	})
}
