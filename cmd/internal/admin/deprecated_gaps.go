package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// streamGapsFlags make "mintlog gaps" read the stream itself, as 0.1.0 did.
type streamGapsFlags struct {
	stream connect.StreamFlags
	level  slog.Level
}

func (f *streamGapsFlags) Bind(flags *pflag.FlagSet) {
	f.stream.NATSFlags.Bind(flags)
	flags.StringVar(&f.stream.State, "state", connect.DefaultState, "state directory of a stopped mintlog all")
	flags.TextVar(&f.level, "log-level", slog.LevelWarn, "debug, info, warn or error")
	cli.DeprecateFlags(flags, "without it, gaps reads the mintlog-seals ConfigMap",
		"nats", "nats-credentials", "nats-nkey-file", "nats-ca-file", "nats-domain", "state", "log-level")
}

// selected reports whether the command line names a stream.
func (f *streamGapsFlags) selected(flags *pflag.FlagSet) bool {
	return slices.ContainsFunc([]string{"nats", "nats-credentials", "nats-nkey-file", "nats-domain", "state"}, flags.Changed)
}

// isDefault reports whether the command line names no source, and the state directory that 0.1.0 then read exists.
func (f *streamGapsFlags) isDefault(flags *pflag.FlagSet) bool {
	return !f.selected(flags) && !flags.Changed("kubeconfig") && !flags.Changed("context") && f.stream.EmbeddedExists()
}

func (f *streamGapsFlags) read(ctx context.Context) (list []gap.Gap, err error) {
	if err := f.stream.Validate(); err != nil {
		return nil, err
	}
	if f.stream.URL == "" && !f.stream.EmbeddedExists() {
		return nil, fmt.Errorf("--state %s: %w", f.stream.State, connect.ErrNoEmbeddedStream)
	}
	p := connect.NewSession(f.level)
	defer func() { err = errors.Join(err, p.Close()) }()
	if f.stream.URL == "" {
		if list, err = stream.StoredGaps(ctx, f.stream.Directory(), p.Log); errors.Is(err, stream.ErrLocked) {
			err = fmt.Errorf("%w; is mintlog all running?", err)
		}
		if err != nil {
			return nil, fmt.Errorf("--state %s: %w", f.stream.State, err)
		}
		return list, nil
	}
	s, err := f.stream.Use(ctx, p)
	if err != nil {
		return nil, err
	}
	list, err = s.Gaps(ctx)
	if errors.Is(err, nats.ErrReconnectBufExceeded) { // the client's error for "not connected"
		return nil, errors.New("--nats: cannot connect to the server")
	}
	return list, err
}
