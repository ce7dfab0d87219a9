package applier

import (
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// A proxy relays connections to a database, and lets a test act around each message of the client.
type proxy struct {
	address string
	down    atomic.Bool
}

// startProxy calls relay for each message, which it must deliver by calling send.
func startProxy(t *testing.T, database string, relay func(message []byte, send func())) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	p := &proxy{address: listener.Addr().String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go p.serve(client, database, relay)
		}
	}()
	return p
}

// serve passes the client's end on as a half-close, so that the database still runs a message of a killed client.
func (p *proxy) serve(client net.Conn, database string, relay func([]byte, func())) {
	defer client.Close()
	if p.down.Load() {
		return
	}
	server, err := net.Dial("tcp", database)
	if err != nil {
		return
	}
	defer server.Close()
	go func() {
		defer func() { _ = server.(*net.TCPConn).CloseWrite() }()
		for message := make([]byte, 1<<16); ; {
			size, err := client.Read(message)
			if err != nil || p.down.Load() {
				return
			}
			relay(message[:size], func() { _, _ = server.Write(message[:size]) }) // the client notices a failure
		}
	}()
	_, _ = io.Copy(client, server)
	_, _ = io.Copy(io.Discard, server)
}

func passOn(_ []byte, send func()) { send() }
