package stream

// A server without its peers can store nothing, but still answers pings. Its clients would stay, so it disconnects them.

import (
	"context"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

const (
	isolationInterval = 500 * time.Millisecond
	// isolationPatience outlasts the reconnection of a route.
	isolationPatience = 3 * time.Second
)

// watchIsolation refuses clients while the server has no route, and until it has caught up again. It returns when ctx is done.
func (s *Stream) watchIsolation(ctx context.Context) {
	e, lastRouted := s.embedded, time.Now()
	ticker := time.NewTicker(isolationInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		switch {
		case e.running().NumRemotes() > 0:
			lastRouted = time.Now()
			if e.refusing.Load() && e.problem() == "" {
				e.refusing.Store(false)
				s.log.Info("the server has rejoined its peers, and admits clients")
			}
		case time.Since(lastRouted) >= isolationPatience:
			if !e.refusing.Swap(true) {
				s.log.Warn("the server has lost its peers, and disconnects its clients")
			}
			s.disconnectClients()
		}
	}
}

// disconnectClients keeps only this process's own connection.
func (s *Stream) disconnectClients() {
	running := s.embedded.running()
	own, err := s.conn.GetClientID()
	if err != nil {
		return
	}
	connections, err := running.Connz(&server.ConnzOptions{})
	if err != nil {
		s.log.Warn("cannot list the server's clients", "error", err)
		return
	}
	for _, connection := range connections.Conns {
		if connection.Cid != own {
			_ = running.DisconnectClientByID(connection.Cid) // it fails only if the client has left
		}
	}
}
