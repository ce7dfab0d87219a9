package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// archiveCosts are what one archive takes, from the archiver's restart to a verification.
type archiveCosts struct {
	firstRow, backfill time.Duration
	backfillMemory     float64
	verify             verifyCosts
	rowsRead           int64 // by verify
}

// largeArchive takes all figures of a large archive from one, because filling it takes minutes.
func (b *bencher) largeArchive(ctx context.Context) ([]figure, error) {
	var tenth, whole, earlier archiveCosts
	var queries []figure
	events := wholeAccounts(b.options.archived)
	err := b.withArchived(ctx, "archive-tenth", events/10, func(r *changesRun) error { return tenth.deriveAndVerify(ctx, r) })
	if err != nil {
		return nil, err
	}
	err = b.withArchived(ctx, "archive", events, func(r *changesRun) (err error) {
		if err = whole.deriveAndVerify(ctx, r); err == nil {
			queries, err = r.ask(ctx)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	times := func(what string, took, baseline time.Duration, goal string) figure {
		return figure{what, took.Round(100 * time.Millisecond).String(), baseline.Round(100 * time.Millisecond).String(), ratio(took, baseline), goal}
	}
	backfill := fmt.Sprintf("backfill of change rows for %d events, written and read back: ", events)
	verify, stored := fmt.Sprintf("verify, %d events with change rows: ", events), events+events/2+2*deferredRows // each with its commit
	figures := append([]figure{
		times(fmt.Sprintf("first deferred row after a restart, on %d events without rows; baseline: a tenth", events), whole.firstRow, tenth.firstRow, "≤ 1.5"),
		times(backfill+"time; baseline: a tenth", whole.backfill, tenth.backfill, "≤ 12"),
		{backfill + "peak resident memory of mintlog archive", mib(whole.backfillMemory), "-", "-", "≤ 200 MiB"},
		times(verify+"time; baseline: a tenth", whole.verify.time, tenth.verify.time, "≤ 12"),
		{verify + "peak growth of resident memory", mib(whole.verify.memory), "-", "-", "≤ 200 MiB"},
		{verify + "event and change rows read; baseline: stored", fmt.Sprint(whole.rowsRead), fmt.Sprint(stored), ratio(float64(whole.rowsRead), float64(stored)), "≤ 1"},
	}, queries...)
	if b.options.earlierMintlog == "" {
		return figures, nil
	}
	err = b.withArchived(ctx, "archive-earlier", events, func(r *changesRun) error {
		r.mintlog = b.options.earlierMintlog
		return earlier.derive(ctx, r)
	})
	if err != nil {
		return figures, err
	}
	return append(figures, times(backfill+"time; baseline: -earlier-mintlog", whole.backfill, earlier.backfill, "≤ 0.4")), nil
}

func (c *archiveCosts) derive(ctx context.Context, r *changesRun) (err error) {
	if c.firstRow, err = r.firstDeferredRow(ctx); err != nil {
		return err
	}
	c.backfill, c.backfillMemory, err = r.backfill(ctx)
	return err
}

func (c *archiveCosts) deriveAndVerify(ctx context.Context, r *changesRun) error {
	if err := c.derive(ctx, r); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "verifying")
	span, err := archive.ChangeRowSpan(ctx, r.stream)
	if err != nil {
		return err
	}
	record := &seals.Record{Keys: []ed25519.PublicKey{r.key.Public().(ed25519.PublicKey)}, ChangeRows: span}
	counter := &rowCounter{}
	c.verify, err = verifyAll(ctx, archive.New(r.logs.URL, archive.DefaultCluster, &http.Client{Transport: counter}), record, r.begin, r.accounts())
	c.rowsRead = counter.Load()
	return err
}

// withArchived archives events without their change rows, which leaves the next archiver the most to do. The NATS server is a
// process of its own, so that the memory is the archiver's alone.
func (b *bencher) withArchived(ctx context.Context, name string, events int, use func(*changesRun) error) error {
	return b.withEmptyRun(ctx, name, true, func(r *changesRun) error {
		r.events = wholeAccounts(events)
		filling, fillCtx := errgroup.WithContext(ctx)
		filling.Go(func() error { return publishAccounts(fillCtx, r.stream, r.begin, r.accounts()) })
		filling.Go(func() error {
			_, err := r.archive(fillCtx, false)
			return err
		})
		if err := filling.Wait(); err != nil {
			return err
		}
		return use(r)
	})
}

// deferredRows is how many change rows firstDeferredRow adds to an archive.
const deferredRows = 1

// firstDeferredRow starts the archiver, and returns how long the row of a new commit without a request takes.
func (r *changesRun) firstDeferredRow(ctx context.Context) (time.Duration, error) {
	archiver, err := r.startArchiver(ctx)
	if err != nil {
		return 0, err
	}
	defer archiver.Kill()
	began := time.Now()
	err = r.stream.Publish(ctx, mintWithCommit(began, r.accounts(), 0)[1:])
	for rows := 0; err == nil && rows == 0; {
		if err = pause(ctx, 250*time.Millisecond); err == nil {
			rows, err = r.count(`_time:30m {log_source="mintlog_change"} operation:=unasked`)
		}
	}
	return time.Since(began), err
}

func (b *bencher) burst(ctx context.Context) ([]figure, error) {
	var peaks [2]float64
	for i, length := range []time.Duration{b.options.burst / 10, b.options.burst} {
		err := b.withEmptyRun(ctx, fmt.Sprint("burst-", i), true, func(r *changesRun) (err error) {
			peaks[i], err = r.burst(ctx, b.options.denied, int(length.Seconds()))
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return []figure{{
		fmt.Sprintf("peak resident memory of mintlog archive, %d denied requests a second for %s; baseline: a tenth as long", b.options.denied, b.options.burst),
		mib(peaks[1]), mib(peaks[0]), fmt.Sprintf("%.2f", peaks[1]/peaks[0]), "≤ 200 MiB",
	}}, nil
}

// burst publishes denied mints as they would arrive, and returns the archiver's peak memory once it has compared them all.
func (r *changesRun) burst(ctx context.Context, perSecond, seconds int) (float64, error) {
	archiver, err := r.startArchiver(ctx)
	if err != nil {
		return 0, err
	}
	defer archiver.Kill()
	began := time.Now()
	for second := range seconds {
		start := began.Add(time.Duration(second) * time.Second)
		var list []event.Event
		for i := range perSecond {
			denied := auditlog.Refused(mintWithCommit(start.Add(time.Duration(i)*time.Second/time.Duration(perSecond)), 7, second*perSecond+i)[0])
			list = append(list, auditlog.Received(denied), denied)
		}
		if err := pause(ctx, time.Until(start.Add(time.Second))); err != nil {
			return 0, err
		}
		if err := r.stream.Publish(ctx, list); err != nil {
			return 0, err
		}
	}
	// The deriver yields to queueing events, so this mint's announcement follows all of them.
	ended := time.Now()
	if err := r.stream.Publish(ctx, mintWithCommit(ended, 8, 0)); err != nil {
		return 0, err
	}
	peak, err := r.awaitRows(ctx, archiver, ended)
	if err != nil {
		return 0, err
	}
	rows, err := r.count(`{log_source="mintlog_change"} | limit 10`)
	if err == nil && rows != 1 {
		err = fmt.Errorf("%d change rows for one mint", rows)
	}
	return peak, err
}

// A rowCounter is a transport that counts the rows with an audit ID in its responses.
type rowCounter struct{ atomic.Int64 }

func (c *rowCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = &countedBody{ReadCloser: response.Body, counter: c}
	return response, nil
}

// A countedBody holds only the current line, so that counting adds nothing to the memory that is measured.
type countedBody struct {
	io.ReadCloser
	counter *rowCounter
	line    []byte
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	for part := range bytes.Lines(p[:n]) {
		if b.line = append(b.line, part...); !bytes.HasSuffix(part, []byte("\n")) {
			continue
		}
		if bytes.Contains(b.line, []byte(`"auditID":`)) || bytes.Contains(b.line, []byte(`"audit_id":`)) {
			b.counter.Add(1)
		}
		b.line = b.line[:0]
	}
	return n, err
}
