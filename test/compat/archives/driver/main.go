// Command driver archives and verifies through mintlog's public Go API, so that the same source compiles against an earlier
// release. It reads a job from standard input, and prints the result. Both are JSON.
package main

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
)

// A job with events archives them, and one without verifies.
type job struct {
	URL      string
	Tenant   uint32
	OwnUsers []string

	Events    []event.Event
	Directory string // for the stream

	Record  json.RawMessage // what archiving has returned
	Secrets []corev1.Secret
	Export  string
	Now     time.Time
}

var key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// flushing makes each insert visible at once. Otherwise an archiver with short waits would send its rows twice.
type flushing struct{ server string }

func (f flushing) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || !strings.HasPrefix(r.URL.Path, "/insert/") {
		return response, err
	}
	flushed, err := http.Get(f.server + "/internal/force_flush")
	if err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, flushed.Body.Close()
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var j job
	if err := json.NewDecoder(os.Stdin).Decode(&j); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	work := j.verify
	if len(j.Events) > 0 {
		work = j.archive
	}
	result, err := work(ctx, archive.New(j.URL, archive.DefaultCluster, &http.Client{Transport: flushing{j.URL}}).WithAccess(archive.Access{Tenant: archive.Tenant{Account: j.Tenant}}))
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

// archive returns the newest seals and the announcement, once all events and their change rows are stored.
func (j *job) archive(ctx context.Context, to *archive.Archive) (any, error) {
	s, err := stream.Open(ctx, stream.Options{Directory: j.Directory, MaxBytes: 64 << 20, EvidenceBytes: 64 << 20, Log: slog.Default()})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Publish(ctx, j.Events); err != nil {
		return nil, err
	}
	const short = 100 * time.Millisecond
	o := archive.ArchiverOptions{Archive: to, Stream: s, Key: key, Batch: 40, Deadline: short, Wait: short, Visible: short, Settle: short}
	o.Own = attribution.Components(j.OwnUsers)
	// With a second start, every batch precedes the announcement that is awaited.
	if err := archiveUntil(ctx, o, func() bool { return isSettled(ctx, s) }); err != nil {
		return nil, err
	}
	var record seals.Record
	sealed := time.Now()
	err = archiveUntil(ctx, o, func() bool {
		record.ChangeRows, _ = archive.ChangeRowSpan(ctx, s)
		return record.ChangeRows.Until.After(sealed)
	})
	if err != nil {
		return nil, err
	}
	record.Heads, _, err = archive.NewestSeals(ctx, s)
	return map[string]any{"Heads": record.Heads, "ChangeRows": record.ChangeRows}, err
}

func archiveUntil(ctx context.Context, o archive.ArchiverOptions, isDone func() bool) error {
	running, stop := context.WithCancel(ctx)
	go func() {
		defer stop()
		for ctx.Err() == nil && !isDone() {
			time.Sleep(50 * time.Millisecond)
		}
	}()
	if err := archive.NewArchiver(o).Run(running); err != nil {
		return err
	}
	return ctx.Err()
}

// isSettled looks twice, because an event can become a batch during one look.
func isSettled(ctx context.Context, s *stream.Stream) bool {
	hasWork := func(c stream.ConsumerState) bool {
		return strings.HasPrefix(string(c.Name), "archiver-") && int(c.Pending)+c.Unsettled > 0
	}
	for range 2 {
		if _, consumers, err := s.Inspect(ctx); err != nil || slices.ContainsFunc(consumers, hasWork) {
			return false
		}
	}
	return true
}

// verify returns the reports on VictoriaLogs with the Secrets, and on the export.
func (j *job) verify(ctx context.Context, from *archive.Archive) (any, error) {
	var o archive.VerifyOptions
	if err := json.Unmarshal(j.Record, &o); err != nil {
		return nil, err
	}
	o.Keys, o.Now = []ed25519.PublicKey{key.Public().(ed25519.PublicKey)}, j.Now
	o.ChangeRows.From = time.Time{} // as if the rows had been written at once, so that a missing one is a difference
	live, err := verify.Cluster(ctx, verify.Options{
		Archive: from, Record: &seals.Record{Keys: o.Keys, Heads: o.Heads, ChangeRows: o.ChangeRows}, OwnUsers: j.OwnUsers, Now: j.Now,
		Secrets: func(_ context.Context, handle func(*corev1.Secret)) error {
			for i := range j.Secrets {
				handle(&j.Secrets[i])
			}
			return nil
		},
	})
	if err != nil {
		return nil, err
	}
	exported, err := archive.VerifyExport(archive.DefaultCluster, strings.NewReader(j.Export), o)
	return map[string]*verify.Report{"Live": live, "Export": verify.ForExport(exported)}, err
}
