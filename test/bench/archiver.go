package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func init() {
	scenarios = append(scenarios,
		scenario{"restart", "the first deferred change row after a restart, on -archived events and on a tenth of them", (*bencher).restart},
		scenario{"burst", "the archiver's memory under -denied requests a second, for -burst and for a tenth of it", (*bencher).burst},
		scenario{"verifyrows", "verify of -archived events with change rows", (*bencher).verifyRows})
}

func (b *bencher) restart(ctx context.Context) ([]figure, error) {
	var took [2]time.Duration
	for i, events := range []int{b.options.archived / 10, b.options.archived} {
		name := fmt.Sprint("restart-", i)
		err := b.withEmptyRun(ctx, name, true, func(r *changesRun) (err error) {
			if err := r.publishMints(ctx, events); err != nil {
				return err
			}
			// No day has its rows or counts as checked, so the archiver has the most to do.
			if _, err = r.archive(ctx, false); err == nil {
				took[i], err = r.firstDeferredRow(ctx, b.path(name+".out"))
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return []figure{{
		fmt.Sprintf("first deferred row after a restart, on %d events without rows; baseline: a tenth", b.options.archived),
		took[1].Round(100 * time.Millisecond).String(), took[0].Round(100 * time.Millisecond).String(), ratio(took[1], took[0]), "≤ 1.5",
	}}, nil
}

// firstDeferredRow starts the archiver, and returns how long the row of a new commit without a request takes.
func (r *changesRun) firstDeferredRow(ctx context.Context, logFile string) (time.Duration, error) {
	archiver, err := r.startArchiver(ctx, logFile)
	if err != nil {
		return 0, err
	}
	defer archiver.Kill()
	began := time.Now()
	err = r.stream.Publish(ctx, mintWithCommit(began, 7, r.events)[1:])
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
		name := fmt.Sprint("burst-", i)
		err := b.withEmptyRun(ctx, name, true, func(r *changesRun) (err error) {
			peaks[i], err = r.burst(ctx, b.options.denied, int(length.Seconds()), b.path(name+".out"))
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
func (r *changesRun) burst(ctx context.Context, perSecond, seconds int, logFile string) (float64, error) {
	archiver, err := r.startArchiver(ctx, logFile)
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

func (b *bencher) verifyRows(ctx context.Context) (figures []figure, err error) {
	err = b.withEmptyRun(ctx, "verifyrows", true, func(r *changesRun) error {
		accounts, begin := b.options.archived/mintsEach/2, time.Now().Add(-12*time.Hour)
		r.events = 2 * mintsEach * accounts
		if err := publishAccounts(ctx, r.stream, begin, accounts); err != nil {
			return err
		}
		record, err := r.archiveWithRows(ctx, b.path("verifyrows.out"))
		if err != nil {
			return err
		}
		counter := &rowCounter{}
		_, resident, err := verifyAll(ctx, archive.New(r.logs.URL, archive.DefaultCluster, &http.Client{Transport: counter}), record, begin, accounts)
		what, stored := fmt.Sprintf("verify, %d events with change rows: ", r.events), r.events+r.events/2
		figures = []figure{
			{what + "peak growth of resident memory", mib(resident), "-", "-", "≤ 200 MiB"},
			{what + "event and change rows read; baseline: stored", fmt.Sprint(counter.Load()), fmt.Sprint(stored), fmt.Sprintf("%.2f", float64(counter.Load())/float64(stored)), "1"},
		}
		return err
	})
	return figures, err
}

// archiveWithRows archives the stream, derives the change rows, and returns what the mintlog-seals ConfigMap would hold.
func (r *changesRun) archiveWithRows(ctx context.Context, logFile string) (*seals.Record, error) {
	if _, err := r.archive(ctx, false); err != nil {
		return nil, err
	}
	began := time.Now()
	archiver, err := r.startArchiver(ctx, logFile)
	if err != nil {
		return nil, err
	}
	defer archiver.Kill()
	if _, err := r.awaitRows(ctx, archiver, began); err != nil {
		return nil, err
	}
	span, err := archive.ChangeRowSpan(ctx, r.stream)
	return &seals.Record{Keys: []ed25519.PublicKey{r.key.Public().(ed25519.PublicKey)}, ChangeRows: span}, err
}

// A rowCounter is a transport that counts the rows with an audit ID in its responses.
type rowCounter struct{ atomic.Int64 }

func (c *rowCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	c.Add(int64(bytes.Count(body, []byte(`"auditID":`)) + bytes.Count(body, []byte(`"audit_id":`))))
	buffered := *response
	buffered.Body = io.NopCloser(bytes.NewReader(body))
	return &buffered, err
}
