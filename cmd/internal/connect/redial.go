package connect

import (
	"context"
	"errors"
	"net"
	"time"
)

const (
	shortAttempts = 6
	shortTimeout  = 250 * time.Millisecond
)

// A redialer connects to a Service that still lists an endpoint on a dead node. A Service chooses its endpoint once per
// attempt, so a few short attempts succeed long before a single one would time out. The last one is for slow networks.
type redialer struct {
	lastTimeout time.Duration
}

// Dial implements nats.CustomDialer.
func (d redialer) Dial(network, address string) (net.Conn, error) {
	return d.DialContext(context.Background(), network, address)
}

// DialContext repeats only attempts that time out.
func (d redialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return d.repeat(ctx, func(timeout time.Duration) (net.Conn, error) {
		return (&net.Dialer{Timeout: timeout}).DialContext(ctx, network, address)
	})
}

func (d redialer) repeat(ctx context.Context, attempt func(timeout time.Duration) (net.Conn, error)) (net.Conn, error) {
	for range shortAttempts {
		conn, err := attempt(shortTimeout)
		var failure net.Error
		timedOut := errors.As(err, &failure) && failure.Timeout()
		if !timedOut || ctx.Err() != nil {
			return conn, err
		}
	}
	return attempt(d.lastTimeout)
}
