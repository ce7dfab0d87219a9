package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// What kube-apiserver's webhook backend sends at most, by its defaults: ten batches of 400 events a second.
const (
	batchEvents   = 400
	batchesSecond = 10
	webhookFor    = time.Minute
	webhookEvery  = 100 // events of which one is ours
)

// webhook drives "mintlog ingest webhook" as a kube-apiserver does, into a stream that syncs each write.
func (b *bencher) webhook(ctx context.Context) ([]figure, error) {
	server, err := b.startNATS(ctx, "nats-webhook")
	if err != nil {
		return nil, err
	}
	defer server.Kill()
	way, err := sandbox.NewAuditWebhook(b.directory.Path)
	if err != nil {
		return nil, err
	}
	binary, err := process.Binary("mintlog")
	if err != nil {
		return nil, err
	}
	receiver, err := process.Start(ctx, process.Options{
		Name: "mintlog-webhook", Path: binary, LogFile: b.path("webhook.out"), Ready: process.Listens(way.Address),
		Arguments: append([]string{"ingest", "webhook", "--nats=" + server.URL(), "--metrics-address=", "--set-aside=" + b.path("set-aside")}, way.Flags()...),
	})
	if err != nil {
		return nil, err
	}
	defer receiver.Kill()
	config, err := clientcmd.BuildConfigFromFlags("", way.Kubeconfig)
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	var mutex sync.Mutex
	var took []time.Duration
	refused, failures := 0, error(nil)
	send := func(batch []byte) {
		code := 0
		duration, err := timed(func() error {
			response, err := client.Post(config.Host, "application/json", bytes.NewReader(batch))
			if err != nil {
				return err
			}
			defer response.Body.Close()
			code = response.StatusCode
			_, err = io.Copy(io.Discard, response.Body)
			return err
		})
		mutex.Lock()
		defer mutex.Unlock()
		took, failures = append(took, duration), errors.Join(failures, err)
		if code != http.StatusOK {
			refused++
		}
	}
	var waiting sync.WaitGroup
	ticker := time.NewTicker(time.Second / batchesSecond)
	defer ticker.Stop()
	for n := range int(webhookFor.Seconds()) * batchesSecond {
		next := batch(batchEvents, webhookEvery, n*batchEvents/webhookEvery)
		<-ticker.C
		waiting.Go(func() { send(next) }) // whether earlier ones have been answered or not
	}
	waiting.Wait()
	if failures != nil {
		return nil, failures
	}
	resident, err := memory(receiver.PID(), "VmHWM")
	what := fmt.Sprintf("webhook, %d events/s, 1 in %d relevant, batches of %d for %s", batchEvents*batchesSecond, webhookEvery, batchEvents, webhookFor)
	return []figure{
		{what + ": responses other than 200", fmt.Sprintf("%d of %d", refused, len(took)), "-", "-", "0"},
		{what + ": p99", ms(percentile(took, 99)), "-", "-", "≤ 250 ms"},
		{what + ": peak resident memory", mib(resident), "-", "-", "< 256 MiB"},
	}, errors.Join(err, receiver.Stop())
}
