//go:build cluster

package cluster

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

var floodLength = flag.Duration("flood", 10*time.Minute, "how long TestFlood sends requests")

const (
	floodRate    = 500 // requests a second, at most
	floodSenders = 48
	floodGroups  = 200
)

// TestFlood has one tenant send timed-out mints to an installation with the chart's default limits, while another mints.
func TestFlood(t *testing.T) {
	i := newInstallation(t)
	// Without a request, VictoriaLogs gets almost no CPU on a saturated node.
	i.createTenantAndArchive(t)
	i.do(t, "kubectl set resources deployment/victoria-logs --namespace logs --requests cpu=250m")
	// kube-apiserver is no pod here, and would outweigh all pods. This gives its threads about the weight of kubeadm's request, 250m.
	i.do(t, "renice --priority 6 --pid $(ls /proc/$(</run/kube-apiserver.pid)/task)")
	i.installWithBuiltInStream(t)
	i.startPrometheus(t, []*node.Node{i.Node})
	i.do(t, `kubectl create namespace flooded; mintlog enroll flooded
		kubectl create rolebinding olga --namespace flooded --clusterrole mintlog-credentials-admin --user olga`)
	const restarts = "kubectl get pods --namespace mintlog -l '!job-name' -o jsonpath='{range .items[*]}{.metadata.name}={.status.containerStatuses[*].restartCount} {end}'"
	before, began := i.do(t, restarts), time.Now()
	strictWho := "mintlog who --namespace tenant-demo --strict --since " + began.UTC().Format(time.RFC3339)
	load := i.startLoad(t, 2*time.Second, firstAPIServer)

	stop := i.startFlood(t)
	for time.Since(began) < *floodLength {
		i.Eventually(t, strictWho+" | wc -l")
		time.Sleep(min(time.Minute, *floodLength-time.Since(began)))
	}
	i.Eventually(t, `report=$(mintlog doctor 2>&1 || true); echo "$report"; grep -q '^  - "olga" sent' <<<$report`)
	sent, ended := stop(), time.Now()
	t.Logf("sent %d requests, %.0f a second", sent, float64(sent)/ended.Sub(began).Seconds())

	load.finish(t, i)
	i.Eventually(t, strictWho+" | wc -l")
	eventually(t, 20*time.Minute, func() error {
		until, err := i.Try(`kubectl get configmap mintlog-seals --namespace mintlog -o jsonpath='{.data.change-rows\.json}' | grep -oP '"until":"\K[^"]+'`)
		if err == nil && until < ended.UTC().Format(time.RFC3339) {
			err = fmt.Errorf("the change rows are complete until %s", until)
		}
		return err
	})
	t.Logf("the change rows were complete %s after the flood", time.Since(ended).Round(time.Second))
	t.Logf("peak resident MiB:\n%s", i.queryPrometheus(t, `round(max by (pod) (max_over_time(process_resident_memory_bytes{job="mintlog-metrics"}[1h])) / 2^20)`))
	t.Logf("gaps:\n%s", i.do(t, "mintlog gaps 2>&1 || true"))
	require.Equal(t, before, i.do(t, restarts))
	// MintlogArchiveDropped is true if the flooded namespace has exceeded its limit.
	const fired = `count by (alertname) (count_over_time(ALERTS{alertstate="firing"%s}[1h]))`
	t.Logf("alerts that have fired: %s", i.queryPrometheus(t, fmt.Sprintf(fired, "")))
	assert.Empty(t, i.queryPrometheus(t, fmt.Sprintf(fired, `, alertname!="MintlogArchiveDropped"`)))
}

// startFlood mints made-up accounts as olga, who is in many groups. stop returns the number of requests.
func (i *installation) startFlood(t *testing.T) (stop func() int64) {
	t.Helper()
	kubeconfig := i.do(t, fmt.Sprintf("kubeadm kubeconfig user --config /etc/kubernetes/kubeadm.yaml --client-name olga "+
		"$(for _ in $(seq %d); do echo --org $(cat /proc/sys/kernel/random/uuid); done)", floodGroups))
	client := multiplexedClientFor(t, i.Node, kubeconfig, node.FirstAPIServer)
	ctx, cancel := context.WithCancel(t.Context())
	var sent atomic.Int64
	var running sync.WaitGroup
	ticks := time.Tick(time.Second / floodRate)
	for range floodSenders {
		running.Go(func() {
			for ; ctx.Err() == nil; <-ticks {
				path := fmt.Sprintf("/apis/credentials.cozystack.io/v1alpha1/namespaces/flooded/credentials/made-up-%d.app/mint", sent.Add(1))
				client.Post().AbsPath(path).Param("timeout", "1ms").SetHeader("Content-Type", "application/json").Body([]byte("{}")).MaxRetries(0).Do(ctx)
			}
		})
	}
	stop = func() int64 {
		cancel()
		running.Wait()
		return sent.Load()
	}
	t.Cleanup(func() { stop() })
	return stop
}

// multiplexedClientFor uses HTTP/2, so that a timeout costs no new connection.
func multiplexedClientFor(t *testing.T, from *node.Node, kubeconfig, server string) rest.Interface {
	t.Helper()
	config, err := clientcmd.RESTConfigFromKubeConfig([]byte(kubeconfig))
	require.NoError(t, err)
	config.Host, config.Dial, config.QPS = "https://"+server, from.Dial, -1
	client, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	return client.Discovery().RESTClient()
}
