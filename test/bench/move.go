package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/streamserver"
)

const (
	movedBytes    = 1536 << 20 // more than the chart's limit for a stream server
	evidenceBytes = 64 << 10
	movedEvents   = 6000
	// streamSoftLimit is what mintlog derives from the chart's limit of 1 GiB.
	streamSoftLimit = "GOMEMLIMIT=921MiB"
)

// move takes streams that exceed a server's memory to three servers and back, on slow disks.
func (b *bencher) move(ctx context.Context) (figures []figure, err error) {
	binary, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	servers, err := streamserver.RunBuiltIn(ctx, binary, b.path("move"), 1)
	if err != nil {
		return nil, err
	}
	defer func() { servers.Kill() }()
	if err := fillStreams(ctx, servers); err != nil {
		return nil, err
	}
	conditions := streamserver.Conditions{SyncDelay: 5 * time.Millisecond, Environment: []string{streamSoftLimit}}
	for _, count := range []int{3, 1} {
		began := time.Now()
		target, err := servers.Move(ctx, count, conditions)
		if err != nil {
			return figures, err
		}
		took := time.Since(began)
		peak, err := highestPeak(servers, target)
		servers.Kill()
		servers = target
		if err := errors.Join(err, checkEvidence(ctx, servers)); err != nil {
			return figures, err
		}
		what := fmt.Sprintf("move of %s to stream.servers=%d, at %s a sync: ", mib(movedBytes), count, conditions.SyncDelay)
		figures = append(figures,
			figure{what + "time", took.Round(time.Second).String(), "-", "-", "-"},
			figure{what + "highest peak of a server's resident memory", mib(peak), "-", "-", "≤ 1024 MiB"})
	}
	return figures, nil
}

func highestPeak(source, target *streamserver.BuiltIn) (highest float64, err error) {
	for _, server := range slices.Concat(source.Servers, target.Servers) {
		peak, err := memory(server.PID(), "VmHWM")
		if err != nil {
			return 0, err
		}
		highest = max(highest, peak)
	}
	return highest, nil
}

func openAs(ctx context.Context, servers *streamserver.BuiltIn, user string) (*stream.Stream, error) {
	return stream.Open(ctx, stream.Options{URL: servers.URL(), NKeyFile: servers.NKeyFile(user), CAFile: servers.CAFile(), Existing: true})
}

// fillStreams stores evidence that does not compress, and small events that do.
func fillStreams(ctx context.Context, servers *streamserver.BuiltIn) error {
	ingest, err := openAs(ctx, servers, "ingest")
	if err != nil {
		return err
	}
	if err := errors.Join(ingest.Publish(ctx, auditlog.Mints(time.Now(), 0, movedEvents)), ingest.Close()); err != nil {
		return err
	}
	projector, err := openAs(ctx, servers, "projector")
	if err != nil {
		return err
	}
	defer projector.Close()
	value := make([]byte, evidenceBytes)
	for n := range movedBytes / evidenceBytes {
		rand.Read(value)
		if _, err := projector.Evidence().Put(ctx, fmt.Sprint("account", n), value, 0); err != nil {
			return err
		}
	}
	return nil
}

func checkEvidence(ctx context.Context, servers *streamserver.BuiltIn) error {
	projector, err := openAs(ctx, servers, "projector")
	if err != nil {
		return err
	}
	defer projector.Close()
	for n := range movedBytes / evidenceBytes {
		value, _, err := projector.Evidence().Get(ctx, fmt.Sprint("account", n))
		if err != nil {
			return fmt.Errorf("reading the evidence of account %d: %w", n, err)
		}
		if len(value) != evidenceBytes {
			return fmt.Errorf("the evidence of account %d has %d bytes", n, len(value))
		}
	}
	return nil
}
