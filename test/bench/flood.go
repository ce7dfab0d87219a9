package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const (
	floodApiservers = 2
	floodMints      = time.Second // between two of jane's
	floodPatience   = 2 * time.Minute
	floodSenders    = 24 // at each kube-apiserver
	longEvery       = 10 // requests of which one has a long URI
	longURI         = 16 << 10
)

// flood has one tenant send up to floodRate requests a second that come to nothing and are not refused by
// kube-apiserver, each for another made-up name, while another tenant mints.
func (b *bencher) flood(ctx context.Context) (figures []figure, err error) {
	b, all, err := b.alone(ctx, sandbox.Options{Apiservers: floodApiservers}, "flood", mintAccounts)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.sandbox.Stop()) }()

	histories, err := b.watchHistories(ctx)
	if err != nil {
		return nil, err
	}
	lasting := b.options.flood
	flooding, stop := context.WithTimeout(ctx, lasting)
	defer stop()
	sent, err := startFlood(flooding, b.sandbox)
	if err != nil {
		return nil, err
	}
	var halfway atomic.Int64
	half := time.AfterFunc(lasting/2, func() {
		now, _ := memory(all.PID(), "VmHWM") // if it is gone, that is told below
		halfway.Store(int64(now))
	})
	defer half.Stop()
	var minted *besides
	var plain []time.Duration
	cpuUse, err := b.profile(ctx, "flood", func() (err error) {
		var minting sync.WaitGroup
		defer minting.Wait()
		minting.Go(func() { minted = b.mintBeside(ctx, flooding, histories) })
		plain, err = b.plainRequests(ctx, floodMints, flooding.Done())
		return err
	})
	if err != nil {
		return nil, err
	}
	resident, err := memory(all.PID(), "VmHWM")
	if err != nil {
		return nil, fmt.Errorf("mintlog did not survive the flood: %w", err)
	}
	if len(minted.took) == 0 {
		return nil, errors.Join(errors.New("no mint was attributed"), minted.failures)
	}
	if minted.failures != nil {
		fmt.Fprintln(os.Stderr, minted.failures)
	}
	what := fmt.Sprintf("flood of one tenant's timed-out requests for unknown credentials, in %d groups, for %s", floodGroups, lasting)
	delay := func(what string, percent int) figure {
		measured, baseline := percentile(minted.took, percent), percentile(plain, percent)
		return figure{what, ms(measured), ms(baseline), ratio(measured, baseline), "≤ 2 s"}
	}
	return []figure{
		{what: what, measured: perSecond(float64(sent.Load()) / lasting.Seconds()), beside: "-", ratio: "-", goal: "-"},
		delay(fmt.Sprintf("another tenant's attribution delay during the flood, p50 of %d; baseline: get, patch and get of an ordinary Secret", len(minted.took)), 50),
		delay("the same, p99", 99),
		delay("the same, maximum", 100),
		{what: "the same, only until a watch sees the history on the Secret, p50 and maximum",
			measured: ms(percentile(minted.stored, 50)) + ", " + ms(percentile(minted.stored, 100)), beside: "-", ratio: "-", goal: "-"},
		{what: fmt.Sprintf("the same, mints that are not attributed; baseline: those that were refused, of %d", minted.all),
			measured: fmt.Sprint(minted.nameless), beside: fmt.Sprint(minted.refused), ratio: "-", goal: "0"},
		{what: "the same, peak resident memory of mintlog all; baseline: the peak at half time", measured: mib(resident),
			beside: mib(float64(halfway.Load())), ratio: ratio(resident, float64(halfway.Load())), goal: "≤ 512 MiB"},
		cpuUse,
	}, nil
}

// startFlood has olga, who is in many groups, send requests that end without an answer until ctx is done, and counts them.
func startFlood(ctx context.Context, s *sandbox.Sandbox) (*atomic.Int64, error) {
	var sent atomic.Int64
	ticks := time.Tick(time.Second / floodRate)
	for server := range floodApiservers {
		config, err := s.RESTConfigInGroups(sandbox.Olga, server, manyGroups())
		if err != nil {
			return nil, err
		}
		for range floodSenders {
			go func() {
				for ; ctx.Err() == nil; <-ticks {
					n, pad := sent.Add(1), ""
					if n%longEvery == 0 {
						pad = "&pad=" + strings.Repeat("x", longURI)
					}
					_, _ = s.Do(ctx, sandbox.Call{Config: config, Namespace: sandbox.TenantBeta, Path: fmt.Sprintf("made-up-%d.app/mint?timeout=1ms%s", n, pad)})
				}
			}()
		}
	}
	return &sent, nil
}

// A besides is what became of the mints beside the flood.
type besides struct {
	mutex                  sync.Mutex
	all, refused, nameless int
	took                   []time.Duration // from the answer to the name in the view
	stored                 []time.Duration // from the response to the history on the Secret
	failures               error
}

// mintBeside has jane mint again and again until the flood is over, and waits until each mint is attributed, or has not
// been for floodPatience.
func (b *bencher) mintBeside(ctx, flooding context.Context, histories *written) *besides {
	var m besides
	var waiting sync.WaitGroup
	ticker := time.NewTicker(floodMints)
	defer ticker.Stop()
	for ; ; m.all++ {
		select {
		case <-flooding.Done():
			waiting.Wait()
			return &m
		case <-ticker.C:
		}
		credential := fmt.Sprintf("postgres-flood.u%d", m.all%mintAccounts)
		waiting.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, floodPatience)
			defer cancel()
			id, err := b.mintOnce(ctx, credential)
			if err != nil {
				m.note(&m.refused, 0, err)
				return
			}
			answered := time.Now()
			select {
			case <-histories.of(id):
			case <-ctx.Done(): // reading the view reports it
			}
			m.mutex.Lock()
			m.stored = append(m.stored, time.Since(answered))
			m.mutex.Unlock()
			if err := b.named(ctx, credential, id); err != nil {
				m.note(&m.nameless, 0, err)
				return
			}
			m.note(nil, time.Since(answered), nil)
		})
	}
}

func (m *besides) note(failed *int, took time.Duration, err error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if failed != nil {
		*failed++
		m.failures = errors.Join(m.failures, err)
		return
	}
	m.took = append(m.took, took)
}
