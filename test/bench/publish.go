package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/streamserver"
)

const (
	publishLines  = 15_000
	publishRounds = 3
)

// publish compares "mintlog ingest" on a file in which every line is ours with a bare client that publishes the same messages to
// the same server: into streams that sync each message and know it by its id for ten minutes, and into such as mintlog's,
// which also keep an event until all their consumers have acknowledged it.
func (b *bencher) publish(ctx context.Context) ([]figure, error) {
	server, err := b.startNATS(ctx, "nats-publish")
	if err != nil {
		return nil, err
	}
	defer server.Kill()
	binary, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	builtIn := map[int]*streamserver.BuiltIn{}
	for _, servers := range []int{1, 3} {
		if builtIn[servers], err = streamserver.RunBuiltIn(ctx, binary, b.path(fmt.Sprint("built-in-", servers)), servers); err != nil {
			return nil, err
		}
		defer builtIn[servers].Kill()
	}
	var rates [5][]float64
	for round := range publishRounds {
		log, messages, err := b.publishable(round)
		if err != nil {
			return nil, err
		}
		for i, publish := range []func() (float64, error){
			func() (float64, error) { return b.ingested(ctx, log, "--nats="+server.URL()) },
			func() (float64, error) { return publishBare(ctx, server.URL(), messages, plainStream) },
			func() (float64, error) { return publishBare(ctx, server.URL(), messages, streamLikeOurs) },
			func() (float64, error) { return b.ingested(ctx, log, builtIn[1].Flags("ingest")...) },
			func() (float64, error) { return b.ingested(ctx, log, builtIn[3].Flags("ingest")...) },
		} {
			rate, err := publish()
			if err != nil {
				return nil, err
			}
			rates[i] = append(rates[i], rate)
		}
	}
	beside := func(what string, bare []float64) figure {
		return figure{what, perSecond(median(rates[0])), perSecond(median(bare)), ratio(median(rates[0]), median(bare)), "≥ 0.80"}
	}
	return []figure{
		beside(fmt.Sprintf("%d events from a file into a stream that syncs each write, median of %d; baseline: the bare JetStream client", publishLines, publishRounds), rates[1]),
		beside("the same; baseline: the bare JetStream client into streams with mintlog's retention and consumers", rates[2]),
		{"the same into the built-in stream with three servers; baseline: with one",
			perSecond(median(rates[4])), perSecond(median(rates[3])), ratio(median(rates[4]), median(rates[3])), "-"},
	}, nil
}

// publishable is a log in which every line is ours, and the messages that its events become. Those of a round are its own.
func (b *bencher) publishable(round int) (log string, messages []*nats.Msg, err error) {
	for n := range publishLines {
		e := ours(round*publishLines + n)
		payload, err := json.Marshal(e)
		if err != nil {
			return "", nil, err
		}
		kind := "done"
		if e.Stage == event.RequestReceived {
			kind = "received"
		}
		messages = append(messages, &nats.Msg{Subject: "bare." + kind, Data: payload, Header: nats.Header{nats.MsgIdHdr: {e.Identity()}}})
	}
	log = b.path(fmt.Sprintf("publish-%d.log", round))
	return log, messages, writeOurs(log, round*publishLines, publishLines)
}

// ingested has a process of mintlog publish a log and returns its events a second, from the first it has published.
func (b *bencher) ingested(ctx context.Context, log string, natsFlags ...string) (float64, error) {
	if err := os.RemoveAll(log + ".state"); err != nil { // an earlier run's checkpoint
		return 0, err
	}
	address, err := process.FreeAddress()
	if err != nil {
		return 0, err
	}
	binary, err := process.Binary("mintlog")
	if err != nil {
		return 0, err
	}
	started, err := process.Start(ctx, process.Options{
		Name: "mintlog-ingest", Path: binary, LogFile: log + ".out", Ready: process.Listens(address),
		Arguments: append([]string{"ingest", "--audit-log", log, "--state", log + ".state", "--metrics-address", address}, natsFlags...),
	})
	if err != nil {
		return 0, err
	}
	defer started.Kill()
	return rateOf(ctx, publishLines, func() (float64, error) { return counted(scraped(address), "mintlog_ingest_published_events_total", "") })
}

// rateOf is how many a second are done of so many, from when the first are seen to be.
func rateOf(ctx context.Context, all float64, done func() (float64, error)) (float64, error) {
	var first time.Time
	before := 0.0
	for {
		now, err := done()
		switch {
		case err != nil:
			return 0, err
		case first.IsZero() && now > 0:
			first, before = time.Now(), now
		case now >= all:
			return (now - before) / time.Since(first).Seconds(), nil
		}
		if err := pause(ctx, 10*time.Millisecond); err != nil {
			return 0, err
		}
	}
}

// ourStreams are mintlog's, by what the bare client's are called.
var ourStreams = map[string]string{"received": "MINTLOG_INTENTS", "done": "MINTLOG_EVENTS"}

// plainStream keeps messages, and nothing more.
func plainStream(ctx context.Context, js jetstream.JetStream, kind string) error {
	_, err := js.CreateStream(ctx, jetstream.StreamConfig{
		Name: "BARE-" + kind, Subjects: []string{"bare." + kind}, Storage: jetstream.FileStorage, Duplicates: 10 * time.Minute,
	})
	return err
}

// streamLikeOurs is configured as mintlog's is, and so are its consumers.
func streamLikeOurs(ctx context.Context, js jetstream.JetStream, kind string) error {
	ours, err := js.Stream(ctx, ourStreams[kind])
	if err != nil {
		return err
	}
	configuration := ours.CachedInfo().Config
	configuration.Name, configuration.Subjects = "BARE-"+kind, []string{"bare." + kind}
	made, err := js.CreateStream(ctx, configuration)
	if err != nil {
		return err
	}
	consumers := ours.ListConsumers(ctx)
	for consumer := range consumers.Info() {
		if _, err := made.CreateConsumer(ctx, consumer.Config); err != nil {
			return err
		}
	}
	return consumers.Err()
}

// publishBare publishes messages into streams that are made for them, as fast as the client does with 512 that are not
// acknowledged, and returns how many a second.
func publishBare(ctx context.Context, url string, messages []*nats.Msg, makeStream func(context.Context, jetstream.JetStream, string) error) (rate float64, err error) {
	connection, err := nats.Connect(url)
	if err != nil {
		return 0, err
	}
	defer connection.Close()
	js, err := jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(512))
	if err != nil {
		return 0, err
	}
	for kind := range ourStreams {
		if err := makeStream(ctx, js, kind); err != nil {
			return 0, fmt.Errorf("making a stream for the bare client: %w", err)
		}
		defer func() { err = errors.Join(err, js.DeleteStream(ctx, "BARE-"+kind)) }()
	}
	var futures []jetstream.PubAckFuture
	took, err := timed(func() error {
		for _, m := range messages {
			future, err := js.PublishMsgAsync(m, jetstream.WithStallWait(10*time.Second))
			if err != nil {
				return err
			}
			futures = append(futures, future)
		}
		select {
		case <-js.PublishAsyncComplete():
			return nil
		case <-time.After(time.Minute):
			return errors.New("the bare client's messages were not acknowledged within a minute")
		}
	})
	for _, future := range futures {
		select {
		case failed := <-future.Err():
			err = errors.Join(err, failed)
		default:
		}
	}
	return float64(len(messages)) / took.Seconds(), err
}
