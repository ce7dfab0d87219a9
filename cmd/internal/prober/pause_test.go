package prober

import (
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

const firstHost, secondHost, thirdHost = "127.0.0.1", "127.0.0.2", "127.0.0.3"

// A cluster has a kube-apiserver on one port of three loopback addresses. Every probe arrives.
type cluster struct {
	t      *testing.T
	prober *Prober
	state  coverage.Probing
	port   int32

	mu      sync.Mutex
	listed  []string
	arrived []coverage.Run
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, state: coverage.Probing{Series: 1, Interval: 30 * time.Second, SentAt: time.Now()}}
	for _, host := range []string{firstHost, secondHost, thirdHost} {
		listener, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(int(c.port))))
		require.NoError(t, err)
		c.port = int32(listener.Addr().(*net.TCPAddr).Port)
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: c}}
		server.Start()
		t.Cleanup(server.Close)
		if c.prober == nil {
			c.prober = &Prober{Config: &rest.Config{Host: server.URL, QPS: -1}, Namespace: "mintlog", Log: slog.New(slog.DiscardHandler)}
		}
	}
	return c
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	switch {
	case r.Method == http.MethodPatch:
		probe, _ := coverage.ProbeOf(&event.Event{
			AuditID: r.Header.Get("Audit-ID"), Verb: "patch", RequestURI: r.RequestURI,
			ObjectRef: &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: coverage.ProbeSecret},
		})
		c.arrived = append(c.arrived, probe.Run(time.Now()))
		w.WriteHeader(http.StatusNotFound)
	case r.URL.Path == "/api/v1/nodes":
		node := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "cp-2"}}
		node.Status.Addresses = []corev1.NodeAddress{{Address: secondHost}}
		assert.NoError(c.t, json.NewEncoder(w).Encode(corev1.NodeList{Items: []corev1.Node{node}}))
	default:
		slice := discoveryv1.EndpointSlice{Ports: []discoveryv1.EndpointPort{{Port: &c.port}}}
		for _, host := range c.listed {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{host}})
		}
		assert.NoError(c.t, json.NewEncoder(w).Encode(slice))
	}
}

// round sends a round some time after the previous one, and returns the nodes that each hole names.
func (c *cluster) round(after time.Duration, listed ...string) (holes [][]string) {
	c.mu.Lock()
	c.listed, c.state.SentAt = listed, time.Now().Add(-after)
	c.mu.Unlock()
	require.NoError(c.t, c.prober.Finish(c.t.Context(), &c.state))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.NoteArrivals(coverage.JoinRuns(c.arrived))
	require.Len(c.t, c.state.Lost, len(c.state.Periods)-1)
	for _, lost := range c.state.Lost {
		holes = append(holes, lost.Nodes)
	}
	return holes
}

func TestServerThatDisappears(t *testing.T) {
	const delay, pause = 80 * time.Second, 100 * time.Second
	for name, c := range map[string]struct {
		after  time.Duration
		listed []string
		holes  [][]string
	}{
		"is replaced between two rounds": {delay, []string{firstHost, thirdHost}, nil},
		"is replaced during a pause":     {pause, []string{firstHost, thirdHost}, [][]string{{"cp-2"}}},
		"is removed during a pause":      {pause, []string{firstHost}, [][]string{{"cp-2"}}},
		"stays, and another one joins":   {pause, []string{firstHost, secondHost, thirdHost}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newCluster(t)
			cluster.round(0, firstHost, secondHost)
			assert.Equal(t, c.holes, cluster.round(c.after, c.listed...))
			assert.Equal(t, c.holes, cluster.round(pause, c.listed...), "after another pause")
			assert.Empty(t, cluster.round(0, firstHost, secondHost, thirdHost), "once it is back")
			assert.Empty(t, cluster.state.Owed)
		})
	}

	t.Run("was the only one", func(t *testing.T) {
		cluster := newCluster(t)
		cluster.round(0, secondHost)
		assert.Empty(t, cluster.round(pause, secondHost), "while it stays")
		assert.Equal(t, [][]string{{"cp-2"}}, cluster.round(pause, firstHost))
		assert.Empty(t, cluster.round(0, secondHost), "once it is back")
	})

	t.Run("is named by its address if it has no node", func(t *testing.T) {
		cluster := newCluster(t)
		cluster.round(0, firstHost, thirdHost)
		address := net.JoinHostPort(thirdHost, strconv.Itoa(int(cluster.port)))
		assert.Equal(t, [][]string{{address}}, cluster.round(pause, firstHost))
	})

	t.Run("is owed nothing if it had stopped answering before the pause", func(t *testing.T) {
		cluster := newCluster(t)
		cluster.round(0, firstHost, secondHost, "127.0.0.4")
		assert.Empty(t, cluster.round(pause, firstHost, secondHost))
	})
}
