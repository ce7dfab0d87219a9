package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/suites/ha"
)

const (
	rollingMints    = 1000
	rollingAccounts = 200 // an account takes twenty mints in quick succession
	brokerRounds    = 3
	eventsStream    = "MINTLOG_EVENTS"
)

// availability runs two of each part around a JetStream cluster of three, restarts all of them under mints, and takes the
// stream's leader away.
func (b *bencher) availability(ctx context.Context) (figures []figure, err error) {
	s, err := sandbox.Start(ctx, ha.SandboxOptions(sandbox.Options{Log: os.Stderr, Synced: true}))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	house, err := ha.Open(ctx, s)
	if err != nil {
		return nil, err
	}
	credentials, err := house.LayApplication(ctx, sandbox.TenantAcme, "rolling", sandbox.Users(rollingAccounts)...)
	if err != nil {
		return nil, err
	}
	rolling, err := house.RollingRestart(ctx, rollingMints, credentials)
	if err != nil {
		return nil, err
	}
	for _, failure := range rolling.Failures {
		fmt.Fprintln(os.Stderr, failure)
	}
	figures = append(figures, figure{
		what: fmt.Sprintf("mints that failed while each of %d processes was restarted, of %d in %s; baseline: those that a client repeated on 503 or 429",
			len(rolling.Restarts), rolling.Mints, rolling.Took.Round(time.Second)),
		measured: fmt.Sprint(rolling.Failed), beside: fmt.Sprint(rolling.Repeats), ratio: "-", goal: "0",
	})
	for _, way := range []struct {
		what, goal string
		end        func(leader int) error
	}{
		{"SIGKILL", "≤ 15 s", func(leader int) error { house.NATS.Server(leader).Kill(); return nil }},
		{"graceful stop", "≤ 3 s", func(leader int) error { return house.NATS.Server(leader).Stop() }},
	} {
		var longest time.Duration
		for round := range brokerRounds {
			took, err := untilAttributed(ctx, house, credentials[round], way.end)
			if err != nil {
				return figures, fmt.Errorf("after a %s of the stream's leader: %w", way.what, err)
			}
			longest = max(longest, took)
		}
		figures = append(figures, figure{
			what:     fmt.Sprintf("from a stream leader's %s to the next attributed mint, the longest of %d", way.what, brokerRounds),
			measured: fmt.Sprintf("%.1f s", longest.Seconds()), beside: "-", ratio: "-", goal: way.goal,
		})
	}
	return figures, nil
}

// untilAttributed ends the server that leads the stream of events and mints at once. It returns the time from the end
// until the view says who minted, and has the server back.
func untilAttributed(ctx context.Context, house *ha.House, credential string, end func(leader int) error) (time.Duration, error) {
	leader, err := house.NATS.Leader(ctx, eventsStream)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := end(leader); err != nil {
		return 0, err
	}
	id, _, err := house.Mint(ctx, credential)
	if err != nil {
		return 0, err
	}
	if err := house.AwaitAttributed(ctx, credential, id); err != nil {
		return 0, err
	}
	took := time.Since(began)
	if err := house.NATS.Server(leader).Restart(ctx); err != nil {
		return 0, err
	}
	return took, house.NATS.AwaitReplicas(ctx, eventsStream)
}
