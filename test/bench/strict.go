package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	strictRounds   = 3
	strictMints    = 120 // of each round
	strictAccounts = 60  // none takes more than its ledger holds
)

func (b *bencher) strict(ctx context.Context) ([]figure, error) {
	figures, err := b.strictAndEventual(ctx)
	if err != nil {
		return nil, err
	}
	replicated, err := b.strictByStreamServers(ctx)
	return append(figures, replicated...), err
}

// strictByStreamServers compares mode parts with three stream servers and with one. Two clusters take turns.
func (b *bencher) strictByStreamServers(ctx context.Context) (figures []figure, err error) {
	var installations []*bencher
	for _, servers := range []int{3, 1} {
		s, startErr := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr, Synced: true})
		if startErr != nil {
			return nil, startErr
		}
		defer func() { err = errors.Join(err, s.Stop()) }()
		processes, startErr := partsMode{streamServers: servers, strict: true}.start(ctx, s)
		defer killAll(processes)
		if startErr != nil {
			return nil, startErr
		}
		installations = append(installations, &bencher{sandbox: s})
	}
	var took [2][]time.Duration
	for range strictRounds {
		for i, installation := range installations {
			round, err := installation.mintInTurn(ctx)
			if err != nil {
				return nil, err
			}
			took[i] = append(took[i], round...)
		}
	}
	compare := func(name string, three, one time.Duration) figure {
		return figure{"strict mint in mode parts with three stream servers; baseline: with one, " + name, ms(three), ms(one), ratio(three, one), "-"}
	}
	return []figure{
		compare("p50", percentile(took[0], 50), percentile(took[1], 50)),
		compare("p99", percentile(took[0], 99), percentile(took[1], 99)),
	}, nil
}

// strictAndEventual compares a mint that waits for the audit log with one that does not. Two processes take turns.
func (b *bencher) strictAndEventual(ctx context.Context) (figures []figure, err error) {
	b, eventual, err := b.alone(ctx, sandbox.Options{Apiservers: 1}, "strict", strictAccounts)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.sandbox.Stop()) }()
	if err := eventual.Stop(); err != nil {
		return nil, err
	}
	waiting, err := b.sandbox.RunAll(ctx, "--attribution=strict")
	if err != nil {
		return nil, err
	}
	var took [2][]time.Duration
	for range strictRounds {
		for i, turn := range []*process.Process{waiting, eventual} {
			if err := errors.Join(waiting.Stop(), eventual.Stop(), b.sandbox.RestartAll(ctx, turn)); err != nil {
				return nil, err
			}
			round, err := b.mintInTurn(ctx)
			if err != nil {
				return nil, err
			}
			took[i] = append(took[i], round...)
		}
	}
	what := fmt.Sprintf("mint that waits for the audit log (--attribution=strict), %d on %d accounts in turn; baseline: one that does not", len(took[0]), strictAccounts)
	median, slow := [2]time.Duration{}, [2]time.Duration{}
	for i := range took {
		median[i], slow[i] = percentile(took[i], 50), percentile(took[i], 99)
	}
	return []figure{
		{what: what + ", p50", measured: ms(median[0]), beside: ms(median[1]), ratio: ratio(median[0], median[1]), goal: "≤ 1.30"},
		{what: what + ", p99", measured: ms(slow[0]), beside: ms(slow[1]), ratio: fmt.Sprintf("%+.1f ms", float64((slow[0]-slow[1]).Microseconds())/1000), goal: "≤ +50 ms"},
	}, nil
}

// mintInTurn mints the accounts in turn, once before it measures.
func (b *bencher) mintInTurn(ctx context.Context) (took []time.Duration, err error) {
	credential := func(n int) string { return fmt.Sprintf("postgres-strict.u%d", n%strictAccounts) }
	if err := wait.Until(ctx, func(ctx context.Context) error { // it may not know the applications yet
		_, err := b.mintOnce(ctx, credential(0))
		return err
	}); err != nil {
		return nil, err
	}
	for n := 1; n < strictAccounts+strictMints; n++ {
		duration, err := timed(func() error { _, err := b.mintOnce(ctx, credential(n)); return err })
		if err != nil {
			return nil, err
		}
		if n >= strictAccounts {
			took = append(took, duration)
		}
	}
	return took, nil
}
