package login

import (
	"context"
	"errors"
	"net"

	"github.com/nats-io/nats.go"
)

func natsLogin(ctx context.Context, a Account, password string) result {
	plain := a
	plain.TLS = nil // the handshake follows the server's greeting
	socket, err := plain.dial(ctx)
	if err != nil {
		return a.connectionFailed(err)
	}
	connection, err := nats.Options{
		Url: "nats://" + a.Address(), CustomDialer: openSocket{socket}, SkipHostLookup: true, IgnoreDiscoveredServers: true,
		User: a.Username, Password: password, Secure: a.TLS != nil, TLSConfig: a.TLS, Timeout: attemptTimeout,
	}.Connect()
	switch {
	case err == nil:
		connection.Close()
		return success
	case errors.Is(err, nats.ErrAuthorization):
		return wrongPassword
	case errors.Is(err, nats.ErrSecureConnWanted):
		return a.handshakeFailed(err)
	}
	return a.connectionFailed(err)
}

// openSocket gives the client a connection that ends with the attempt's context.
type openSocket struct{ net.Conn }

func (s openSocket) Dial(_, _ string) (net.Conn, error) { return s.Conn, nil }
