package connect

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/nats-io/nats.go"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/store/stream"
)

// A Session is where a command logs and counts, and what it has to close.
type Session struct {
	Log      *slog.Logger
	Registry *prometheus.Registry
	closers  *[]func() error // run in turn when all parts have drained
}

// NewSession logs to standard error.
func NewSession(level slog.Level) Session {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level}))
	return Session{Log: log, Registry: prometheus.NewRegistry(), closers: &[]func() error{}}
}

func (p Session) Close() (err error) {
	for _, closer := range *p.closers {
		err = errors.Join(err, closer())
	}
	return err
}

// openStream opens a stream that is closed when the parts have drained.
func (p Session) openStream(ctx context.Context, flag string, o stream.Options) (*stream.Stream, error) {
	o.Log, o.Registerer = p.Log, p.Registry
	o.Dialer = redialer{lastTimeout: nats.DefaultTimeout}
	s, err := stream.Open(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	*p.closers = append(*p.closers, s.Close)
	return s, nil
}
