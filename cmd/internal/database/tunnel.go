package database

import (
	"context"
	"errors"
	"io"
	"net"
	"time"
)

// DialTimeout is how long a host may stay silent before it counts as unreachable.
const DialTimeout = 5 * time.Second

// tunnelOpened is the first byte of a tunnel's output. The database's own bytes follow.
const tunnelOpened = '+'

// ServeTunnel relays one connection, until either side closes it.
func ServeTunnel(ctx context.Context, address string, in io.Reader, out io.Writer) error {
	dialing, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	connection, err := DialDirectly(dialing, address)
	if err != nil {
		return err
	}
	defer connection.Close()
	if _, err := out.Write([]byte{tunnelOpened}); err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(connection, in) // the other direction reports a broken connection
		_ = connection.Close()
	}()
	if _, err := io.Copy(out, connection); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// TunnelDialer returns a Dialer for a function that runs ServeTunnel elsewhere. TLS stays between this process and the database.
func TunnelDialer(serve func(ctx context.Context, address string, in io.Reader, out io.Writer) error) Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		near, far := net.Pipe()
		ended := make(chan error, 1)
		go func() { // it outlives the dial, and ends when its input does
			ended <- serve(context.WithoutCancel(ctx), address, far, far)
			_ = far.Close()
		}()
		stop := context.AfterFunc(ctx, func() { _ = near.Close() })
		defer stop()
		if _, err := io.ReadFull(near, make([]byte, 1)); err == nil {
			return near, nil
		}
		select {
		case err := <-ended:
			return nil, errors.Join(errors.New("the tunnel has not opened"), err)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
