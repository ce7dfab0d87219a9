//go:build cluster

package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// loadAccounts keeps each account below its limit of operations per minute.
const loadAccounts = 50

// A load mints as jane at an interval, through each kube-apiserver in turn. It never retries.
type load struct {
	stop func()

	mu       sync.Mutex
	minted   int
	failures []string
}

// declareLoadAccounts creates the credentials load.u0, load.u1 and so on.
func (i *installation) declareLoadAccounts(t *testing.T, count int) {
	t.Helper()
	var users []string
	for n := range count {
		users = append(users, fmt.Sprintf("u%d: {}", n))
	}
	i.Apply(t, "apiVersion: mintlog.github.io/v1alpha1\nkind: AccountSet\nmetadata: {name: load, namespace: tenant-demo}\n"+
		"spec: {kind: Postgres, users: {"+strings.Join(users, ", ")+"}}")
	i.do(t, "kubectl wait accountset/load --namespace tenant-demo --for condition=Ready --timeout 3m")
}

func (i *installation) startLoad(t *testing.T, interval time.Duration, apiServers ...string) *load {
	t.Helper()
	i.declareLoadAccounts(t, loadAccounts)
	var clients []*http.Client
	for n, server := range apiServers {
		socket := filepath.Join(i.Home, fmt.Sprint("proxy", n))
		i.do(t, fmt.Sprintf("kubectl proxy --as jane --server %s --unix-socket %s >/dev/null 2>&1 &", server, socket))
		i.Eventually(t, fmt.Sprintf("test -S %s; kubectl get credential load.u0 --namespace tenant-demo --server %s", socket, server))
		clients = append(clients, &http.Client{Timeout: time.Minute, Transport: &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) },
		}})
	}
	l := &load{}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	l.stop = func() { cancel(); running.Wait() }
	t.Cleanup(l.stop)
	running.Go(func() {
		var inFlight [loadAccounts]sync.Mutex // on a slow machine, two mints of one account would conflict
		for n, ticks := 0, time.Tick(interval); ctx.Err() == nil; n++ {
			account := n % loadAccounts
			inFlight[account].Lock()
			running.Go(func() {
				defer inFlight[account].Unlock()
				l.record(mintThrough(clients[n%len(clients)], fmt.Sprint("load.u", account)))
			})
			<-ticks
		}
	})
	return l
}

func mintThrough(client *http.Client, credential string) error {
	response, err := client.Post("http://localhost/apis/credentials.cozystack.io/v1alpha1/namespaces/tenant-demo/credentials/"+credential+"/mint",
		"application/json", strings.NewReader(`{"apiVersion": "credentials.cozystack.io/v1alpha1", "kind": "CredentialMint"}`))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusCreated {
		return fmt.Errorf("%s: %s: %s", credential, response.Status, body)
	}
	return err
}

func (l *load) record(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.failures = append(l.failures, fmt.Sprint(time.Now().Format(time.TimeOnly), " ", err))
	} else {
		l.minted++
	}
}

// finish stops the load. No mint may have failed, the archive must have all of them, and every history must be attributed.
func (l *load) finish(t *testing.T, i *installation) {
	t.Helper()
	l.stop()
	t.Logf("%d mints succeeded and %d failed", l.minted, len(l.failures))
	require.Empty(t, l.failures[:min(len(l.failures), 10)])
	require.Greater(t, l.minted, loadAccounts)
	i.Eventually(t, fmt.Sprintf(`n=$(mintlog who --namespace tenant-demo --by jane%s | grep -c 'load\.u.*new password'); echo $n; [ $n = %d ]`, i.archiveFlag(t), l.minted))
	i.Eventually(t, `kubectl get credentials --namespace tenant-demo -o jsonpath='{range .items[*].status.history[?(@.operation=="Mint")]}{.attribution} {.by}{"\n"}{end}' |
		sort -u | tee /dev/stderr | cmp - <(echo AuditLog jane)`)
}
