package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

const (
	changesQuery = `{log_source="mintlog_change"} namespace:=tenant-7 credential:=postgres-7.app`
	rawQuery     = `{log_source="audit_log"} objectRef.namespace:=tenant-7 objectRef.name:=postgres-7.app`

	changesDeadline = 10 * time.Second // the end of a backfill is announced only after it
)

// A changesRun is a VictoriaLogs and a stream with the mints of the last twelve hours, each with its commit.
type changesRun struct {
	logs                   *victorialogs.Server
	nats, keyFile, logFile string
	key                    ed25519.PrivateKey
	stream                 *stream.Stream
	begin                  time.Time
	events                 int

	mintlog     string // the archiver's program; empty: the current one
	environment []string
}

func (r *changesRun) accounts() int { return r.events / mintsEach / 2 }

func (b *bencher) changes(ctx context.Context) ([]figure, error) {
	var rates [2]float64
	for i, withRows := range []bool{false, true} {
		err := b.withEmptyRun(ctx, fmt.Sprint("changes-", i), false, func(r *changesRun) (err error) {
			r.events = wholeAccounts(b.options.events)
			if err = publishAccounts(ctx, r.stream, r.begin, r.accounts()); err == nil {
				rates[i], err = r.archive(ctx, withRows)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return []figure{{
		fmt.Sprintf("archiving a backlog of %d events with change rows on, which follow afterwards; baseline: off", b.options.events),
		perSecond(rates[1]), perSecond(rates[0]), fmt.Sprintf("%.2f", rates[1]/rates[0]), "≥ 0.85",
	}}, nil
}

// withEmptyRun starts the servers.
func (b *bencher) withEmptyRun(ctx context.Context, name string, external bool, use func(*changesRun) error) (err error) {
	r := &changesRun{keyFile: b.path(name + ".key"), logFile: b.path(name + ".out"), begin: time.Now().Add(-12 * time.Hour)}
	if r.key, err = archive.OpenKey(r.keyFile); err != nil {
		return err
	}
	if r.logs, err = victorialogs.Run(ctx, b.path(name+"-logs"), b.path(name+"-logs.log"), "-retentionPeriod=1y", "-memory.allowedBytes=1GiB"); err != nil {
		return err
	}
	defer r.logs.Kill()
	if _, err := probedSince(r.key, r.begin).insert(r.logs.URL); err != nil {
		return err
	}
	if external {
		server, err := b.startNATS(ctx, name+"-nats")
		if err != nil {
			return err
		}
		defer server.Kill()
		r.nats = server.URL()
	}
	if r.stream, err = stream.Open(ctx, stream.Options{URL: r.nats, Directory: b.path(name + "-stream"), MaxBytes: 4 << 30, Log: slog.New(slog.DiscardHandler)}); err != nil {
		return err
	}
	defer r.stream.Close()
	return use(r)
}

// wholeAccounts rounds a number of events down, so that each account has all of its mints.
func wholeAccounts(events int) int { return events - events%(2*mintsEach) }

func mintWithCommit(at time.Time, account, n int) []event.Event {
	e := auditlog.Mint(at, 0)
	e.AuditID = randomID("audit", account, n).String()
	e.ObjectRef.Namespace, e.ObjectRef.Name = accountNamed(account)
	return []event.Event{e, auditlog.Commit(e, time.Millisecond)}
}

// archive runs an archiver until it has archived all events, and returns their rate.
func (r *changesRun) archive(ctx context.Context, withRows bool) (float64, error) {
	registry := prometheus.NewRegistry()
	o := archive.ArchiverOptions{
		Archive: archive.New(r.logs.URL, archive.DefaultCluster, nil), Stream: r.stream, Key: r.key,
		Deadline: changesDeadline, Log: slog.New(slog.DiscardHandler), Registerer: registry,
	}
	if withRows {
		o.Own = attribution.Components([]string{auditlog.MintServer})
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- archive.NewArchiver(o).Run(ctx) }()
	defer func() { cancel(); <-ended }()
	rate, err := rateOf(ctx, float64(r.events+1), func() (float64, error) { return counted(registry, "mintlog_archive_acknowledged_total", "") })
	if err != nil {
		return 0, err
	}
	// The count includes seals, so it can be reached early. The next archiver would wait for the last batch's redelivery.
	return rate, r.stream.AwaitHandled(ctx, stream.ArchiverBatches, 100*time.Millisecond)
}

func (r *changesRun) startArchiver(ctx context.Context) (*process.Process, error) {
	binary, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	return process.Start(ctx, process.Options{Name: "mintlog-archive", Path: cmp.Or(r.mintlog, binary), LogFile: r.logFile, Environment: r.environment, Arguments: []string{
		"archive", "--nats=" + r.nats, "--victorialogs=" + r.logs.URL, "--key-file=" + r.keyFile, "--own-user=" + auditlog.MintServer,
		"--attribution-deadline=" + changesDeadline.String(), "--metrics-address=",
	}})
}

// awaitRows waits until the archiver announces the rows of all events sealed by a time, and returns its peak memory.
func (r *changesRun) awaitRows(ctx context.Context, archiver *process.Process, sealed time.Time) (peak float64, err error) {
	for complete := false; !complete; {
		span, spanErr := archive.ChangeRowSpan(ctx, r.stream)
		if peak, err = memory(archiver.PID(), "VmHWM"); errors.Join(err, spanErr, pause(ctx, time.Second)) != nil {
			return 0, errors.Join(err, spanErr, ctx.Err())
		}
		complete = span.Until.After(sealed)
	}
	return peak, nil
}

// backfill returns how long the archiver takes to write and announce all change rows, and its peak memory.
func (r *changesRun) backfill(ctx context.Context) (took time.Duration, peak float64, err error) {
	fmt.Fprintln(os.Stderr, "backfilling")
	began := time.Now()
	archiver, err := r.startArchiver(ctx)
	if err != nil {
		return 0, 0, err
	}
	defer archiver.Kill()
	if peak, err = r.awaitRows(ctx, archiver, began); err != nil {
		return 0, 0, err
	}
	took = time.Since(began)
	if rows := victorialogs.Rows(must{}, r.logs.URL, `{log_source="mintlog_change"} | stats count() rows`)[0]["rows"]; rows != fmt.Sprint(r.events/2+deferredRows) {
		return 0, 0, fmt.Errorf("the backfill wrote %s rows for %d mints", rows, r.events/2)
	}
	return took, peak, nil
}

// ask times the queries, and how long a new mint takes to appear.
func (r *changesRun) ask(ctx context.Context) ([]figure, error) {
	archiver, err := r.startArchiver(ctx)
	if err != nil {
		return nil, err
	}
	defer archiver.Kill()
	took := map[string][]time.Duration{}
	for range 51 {
		for _, query := range []string{changesQuery, rawQuery} {
			began := time.Now()
			if rows, err := r.count(query); err != nil || rows != mintsEach {
				return nil, fmt.Errorf("%q finds %d of %d mints: %v", query, rows, mintsEach, err)
			}
			took[query] = append(took[query], time.Since(began))
		}
	}
	var delay time.Duration
	for n := range 10 {
		began := time.Now()
		err := r.stream.Publish(ctx, mintWithCommit(began, 7, r.events+n))
		for rows := 0; err == nil && rows <= mintsEach+n; {
			if err = pause(ctx, 50*time.Millisecond); err == nil {
				rows, err = r.count(changesQuery)
			}
		}
		if delay = max(delay, time.Since(began)); err != nil {
			return nil, err
		}
	}
	derived, raw := percentile(took[changesQuery], 50), percentile(took[rawQuery], 50)
	return []figure{
		{"the one-line query for a credential's changes, median; baseline: the bare filter on raw rows", ms(derived), ms(raw), ratio(derived, raw), "≤ 1"},
		{"from a mint's event in the stream to its visible change row, slowest of 10", ms(delay), "-", "-", "≤ 5 s"},
	}, nil
}

// count does not make VictoriaLogs flush.
func (r *changesRun) count(query string) (int, error) {
	response, err := http.PostForm(r.logs.URL+"/select/logsql/query", url.Values{"query": {query}})
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	rows, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("VictoriaLogs returned %d: %s", response.StatusCode, rows)
	}
	return bytes.Count(rows, []byte("\n")), err
}
