package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

const (
	floodRate   = 500 // requests a second
	floodGroups = 200
	// archiverSoftLimit is what mintlog derives from the chart's limit of 256 MiB.
	archiverSoftLimit = "GOMEMLIMIT=230MiB"
	archiverLimit     = 256 << 20
)

// manyGroups are named like those of an identity provider.
func manyGroups() (groups []string) {
	for n := range floodGroups {
		groups = append(groups, randomID("group", n, 0).String())
	}
	return groups
}

// floodPeaks are the archiver's peaks of resident memory.
type floodPeaks struct {
	during, afterRestart float64
	catchUp              time.Duration
}

// timeouts measures the archiver under timed-out mints, whose events it publishes as ingest would.
func (b *bencher) timeouts(ctx context.Context) ([]figure, error) {
	var short, long floodPeaks
	for _, run := range []struct {
		peaks  *floodPeaks
		length time.Duration
	}{{&short, b.options.timeouts / 10}, {&long, b.options.timeouts}} {
		err := b.withEmptyRun(ctx, fmt.Sprint("timeouts-", run.length), true, func(r *changesRun) error {
			return run.peaks.measure(ctx, r, int(run.length.Seconds()))
		})
		if err != nil {
			return nil, err
		}
	}
	what := fmt.Sprintf("peak resident memory of mintlog archive, %d timed-out mints a second in %d groups for %s", floodRate, floodGroups, b.options.timeouts)
	return []figure{
		{what, mib(long.during), "-", "-", "≤ 200 MiB"},
		{"the same; baseline: a tenth as long", mib(long.during), mib(short.during), ratio(long.during, short.during), "≤ 1.2"},
		{"the same, from its next start until all change rows are written", mib(long.afterRestart), "-", "-", "≤ 200 MiB"},
		{"the same, that time", long.catchUp.Round(time.Second).String(), "-", "-", "-"},
	}, nil
}

func (p *floodPeaks) measure(ctx context.Context, r *changesRun, seconds int) error {
	r.environment = []string{archiverSoftLimit}
	archiver, err := r.startArchiver(ctx)
	if err != nil {
		return err
	}
	defer archiver.Kill()
	if err := r.publishTimeouts(ctx, seconds); err != nil {
		return err
	}
	if p.during, err = memory(archiver.PID(), "VmHWM"); err != nil {
		return err
	}
	ended := time.Now()
	if err := errors.Join(archiver.Restart(ctx), r.stream.Publish(ctx, mintWithCommit(ended, 8, 0))); err != nil {
		return err
	}
	if p.afterRestart, err = r.awaitRows(ctx, archiver, ended); err != nil {
		return err
	}
	p.catchUp = time.Since(ended)
	if peak := max(p.during, p.afterRestart); peak > archiverLimit {
		return fmt.Errorf("the chart's limit would have killed the archiver at %s", mib(peak))
	}
	rows := victorialogs.Rows(must{}, r.logs.URL, `{log_source="mintlog_change"} | stats count_uniq(change_id) changes`)[0]["changes"]
	if want := fmt.Sprint(seconds*floodRate + 1); rows != want {
		return fmt.Errorf("%s of %s requests have a change row", rows, want)
	}
	return nil
}

func (r *changesRun) publishTimeouts(ctx context.Context, seconds int) error {
	groups := manyGroups()
	for second := range seconds {
		start := time.Now() // a machine that cannot keep the rate prolongs the flood
		var events []event.Event
		for i := range floodRate {
			n := second*floodRate + i
			request := mintWithCommit(start.Add(time.Duration(i)*time.Second/floodRate), 7, n)[0]
			request.ObjectRef.Name, request.User.Groups, request.ResponseStatus.Code = fmt.Sprintf("made-up-%d.app", n), groups, 504
			events = append(events, auditlog.Received(request), request)
		}
		if err := r.stream.Publish(ctx, events); err != nil {
			return err
		}
		if err := pause(ctx, time.Until(start.Add(time.Second))); err != nil {
			return err
		}
	}
	return nil
}

// verifyDenied measures verify on an archive in which one account has got many denied mints.
func (b *bencher) verifyDenied(ctx context.Context) (figures []figure, err error) {
	const together = 10_000
	err = b.withEmptyRun(ctx, "denied", false, func(r *changesRun) error {
		archived := archive.New(r.logs.URL, archive.DefaultCluster, nil)
		if err := publishAccounts(ctx, r.stream, r.begin, 1); err != nil {
			return err
		}
		r.events = wholeAccounts(2 * mintsEach)
		if _, err := r.archive(ctx, false); err != nil {
			return err
		}
		for sent := 0; sent < b.options.archived; sent += together {
			var events []event.Event
			for n := sent; n < sent+together; n++ {
				denied := auditlog.Refused(mintWithCommit(r.begin.Add(time.Hour+time.Duration(n)*time.Second/floodRate), 0, mintsEach+n)[0])
				events = append(events, auditlog.Received(denied), denied)
			}
			if err := archived.Import(ctx, r.key, events); err != nil {
				return err
			}
		}
		victorialogs.Flush(must{}, r.logs.URL)
		record := &seals.Record{Keys: []ed25519.PublicKey{r.key.Public().(ed25519.PublicKey)}}
		costs, err := verifyAll(ctx, archived, record, r.begin, 1)
		what := fmt.Sprintf("verify among %d denied mints of one account: peak growth of resident memory", b.options.archived)
		figures = []figure{{what, mib(costs.memory), "-", "-", "≤ 128 MiB"}}
		return err
	})
	return figures, err
}
