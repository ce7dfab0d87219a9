//go:build cluster

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	changeInterval = 500 * time.Millisecond
	changeTimeout  = 12 * time.Second // longer than the mint server works on a request
	credentialPath = "/apis/credentials.cozystack.io/v1alpha1/namespaces/tenant-demo/credentials"
	// changedAccounts is large enough that a history keeps each change for eight minutes. It is odd, so that each account
	// meets both users.
	changedAccounts = 101
)

var changeUsers = []string{"jane", "omar"}

// A change is one request to mint or revoke.
type change struct {
	user, server string // server is the node of the kube-apiserver
	auditID      string
	began, ended time.Time
	id           string // empty unless it was acknowledged
	err          error
}

// An attribution is the name that a history first showed for an operation.
type attribution struct {
	user string
	seen time.Time
}

// A changeLoad mints and revokes as two users with their own certificates, through each kube-apiserver in turn. It never
// retries. It also records what the histories say.
type changeLoad struct {
	stop func()

	mu       sync.Mutex
	servers  []string             // that a load balancer would use
	readable map[string]time.Time // when a node's audit log last became readable again
	changes  []change
	names    map[string]attribution // by operation ID
	findings map[string]string      // one example of each type
}

func clientFor(t *testing.T, from *node.Node, kubeconfig, server string) rest.Interface {
	t.Helper()
	config, err := clientcmd.RESTConfigFromKubeConfig([]byte(kubeconfig))
	require.NoError(t, err)
	// Without HTTP/2, a request that times out closes its connection, as it does for kubectl.
	config.Host, config.Dial, config.QPS, config.NextProtos = "https://"+server, from.Dial, -1, []string{"http/1.1"}
	client, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	return client.Discovery().RESTClient()
}

func (i *installation) startChanges(t *testing.T, nodes []*node.Node) *changeLoad {
	t.Helper()
	i.declareLoadAccounts(t, changedAccounts)
	i.do(t, "kubectl create rolebinding omar --namespace tenant-demo --clusterrole mintlog-credentials-admin --user omar")
	l := &changeLoad{readable: map[string]time.Time{}, names: map[string]attribution{}, findings: map[string]string{}}
	clients := map[[2]string]rest.Interface{}
	for _, n := range nodes {
		if n.APIServer() == "" {
			continue
		}
		l.servers = append(l.servers, n.Name)
		for _, user := range changeUsers {
			kubeconfig := i.do(t, "kubeadm kubeconfig user --config /etc/kubernetes/kubeadm.yaml --client-name "+user)
			clients[[2]string{user, n.Name}] = clientFor(t, i.Node, kubeconfig, n.APIServer())
		}
		i.Eventually(t, fmt.Sprintf("kubectl get credential load.u%d --namespace tenant-demo --server https://%s", changedAccounts-1, n.APIServer()))
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	l.stop = func() { cancel(); running.Wait() }
	t.Cleanup(l.stop)
	running.Go(func() {
		for n, ticks := 0, time.Tick(changeInterval); ctx.Err() == nil; n++ {
			c := change{auditID: uuid.NewString(), user: changeUsers[n%len(changeUsers)], server: l.server(n / len(changeUsers))}
			running.Go(func() { l.send(clients[[2]string{c.user, c.server}], c, n) })
			<-ticks
		}
	})

	reader := clients[[2]string{"jane", i.Name}]
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	reading.Go(func() {
		wait.UntilWithContext(t.Context(), func(ctx context.Context) { l.readHistories(ctx, reader) }, 2*time.Second)
	})
	return l
}

func (l *changeLoad) server(turn int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.servers[turn%len(l.servers)]
}

// avoid stops using a node's kube-apiserver, as a load balancer would, until the returned function is called.
func (l *changeLoad) avoid(n *node.Node) (resume func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.servers
	l.servers = slices.DeleteFunc(slices.Clone(before), func(server string) bool { return server == n.Name })
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.servers = before
	}
}

func (l *changeLoad) noteReadable(n *node.Node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readable[n.Name] = time.Now()
}

func (l *changeLoad) send(client rest.Interface, c change, n int) {
	ctx, cancel := context.WithTimeout(context.Background(), changeTimeout)
	defer cancel()
	subresource, kind := "mint", "CredentialMint"
	if n%5 == 4 {
		subresource, kind = "revoke", "CredentialRevoke"
	}
	c.began = time.Now()
	body, err := client.Post().AbsPath(credentialPath, fmt.Sprint("load.u", n%changedAccounts), subresource).MaxRetries(0).
		SetHeader("Content-Type", "application/json").SetHeader("Audit-ID", c.auditID).
		Body(fmt.Appendf(nil, `{"apiVersion": "credentials.cozystack.io/v1alpha1", "kind": %q}`, kind)).Do(ctx).Raw()
	c.ended = time.Now()
	var response struct{ Status struct{ ID string } }
	if err == nil {
		err = json.Unmarshal(body, &response)
	} else {
		err = fmt.Errorf("%w %.300s", err, body) // the body of a failure has no password
	}
	c.id, c.err = response.Status.ID, err
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = append(l.changes, c)
}

func (l *changeLoad) readHistories(ctx context.Context, client rest.Interface) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	body, err := client.Get().AbsPath(credentialPath).MaxRetries(0).Do(ctx).Raw()
	var list v1alpha1.CredentialList
	if err != nil || json.Unmarshal(body, &list) != nil {
		return // the API is allowed to be down; awaitNames fails if it stays down
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, credential := range list.Items {
		for _, entry := range credential.Status.History {
			if entry.By != "" && entry.By != l.names[entry.ID].user {
				l.names[entry.ID] = attribution{l.names[entry.ID].user + entry.By, time.Now()} // a name that changes is wrong
			}
		}
		for _, finding := range credential.Status.Findings {
			l.findings[string(finding.Type)] = fmt.Sprint(time.Now().Format(time.TimeOnly), " ", credential.Name, ": ", finding.Message)
		}
	}
}

// since returns the finished requests that began after a time, in that order.
func (l *changeLoad) since(start time.Time) []change {
	l.mu.Lock()
	defer l.mu.Unlock()
	changes := slices.DeleteFunc(slices.Clone(l.changes), func(c change) bool { return c.began.Before(start) })
	slices.SortFunc(changes, func(a, b change) int { return a.began.Compare(b.began) })
	return changes
}

func failuresOf(changes []change) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return c.err == nil })
}

// An interruption is what the clients noticed of a fault.
type interruption struct {
	lasted           time.Duration // until the end of the first request after which none failed
	slowestSuccess   time.Duration
	requests, failed int
}

func (i interruption) String() string {
	return fmt.Sprintf("%d of %d failed; the slowest success took %.1f s", i.failed, i.requests, i.slowestSuccess.Seconds())
}

// awaitRecovery waits until no request has failed for longer than one can take, and describes the time since a fault.
func (l *changeLoad) awaitRecovery(t *testing.T, fault time.Time) interruption {
	t.Helper()
	const quiet = changeTimeout + 3*time.Second
	called := time.Now()
	err := wait.PollUntilContextTimeout(t.Context(), time.Second, 4*time.Minute, true, func(context.Context) (bool, error) {
		return time.Since(called) > quiet && len(failuresOf(l.since(time.Now().Add(-quiet)))) == 0, nil
	})
	changes := l.since(fault)
	failures := failuresOf(changes)
	logFailures(t, fault, failures)
	require.NoError(t, err, "mints and revokes keep failing")
	require.NotEmpty(t, changes)
	recovered := changes[0]
	var slowest time.Duration
	for n, c := range changes[:len(changes)-1] {
		if c.err != nil {
			recovered = changes[n+1]
		} else {
			slowest = max(slowest, c.ended.Sub(c.began))
		}
	}
	return interruption{recovered.ended.Sub(fault), slowest, len(changes), len(failures)}
}

// logFailures prints when each kind of failure began and ended.
func logFailures(t *testing.T, fault time.Time, failures []change) {
	t.Helper()
	kinds := map[string][]change{}
	for _, c := range failures {
		kind := regexp.MustCompile(`[0-9]+`).ReplaceAllString(c.err.Error(), "N")
		kinds[kind] = append(kinds[kind], c)
	}
	for _, same := range kinds {
		first, last := same[0], same[len(same)-1]
		t.Logf("%d failed from %.1f s to %.1f s: %v", len(same), first.began.Sub(fault).Seconds(), last.began.Sub(fault).Seconds(), first.err)
	}
}

// awaitNames requires the right name for each change acknowledged since a time. It returns the longest that one took
// after its log was readable.
func (l *changeLoad) awaitNames(t *testing.T, start time.Time) (slowest time.Duration) {
	t.Helper()
	acknowledged := slices.DeleteFunc(l.since(start), func(c change) bool { return c.err != nil })
	require.NotEmpty(t, acknowledged)
	var unnamed []change
	err := wait.PollUntilContextTimeout(t.Context(), time.Second, 4*time.Minute, true, func(context.Context) (bool, error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		unnamed = slices.DeleteFunc(slices.Clone(acknowledged), func(c change) bool { return l.names[c.id].user != "" })
		return len(unnamed) == 0, nil
	})
	require.NoError(t, err, "changes without a name: %v", unnamed)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range acknowledged {
		name, readable := l.names[c.id], c.ended
		assert.Equal(t, c.user, name.user, c.id)
		if again := l.readable[c.server]; again.After(readable) && again.Before(name.seen) {
			readable = again
		}
		slowest = max(slowest, name.seen.Sub(readable))
	}
	return slowest
}

// checkArchive requires that "mintlog who" lists each acknowledged change as done by its user, and no other user for any.
func (l *changeLoad) checkArchive(i *installation) error {
	output, err := i.Try("mintlog who --namespace tenant-demo --since 2h -o json")
	if err != nil {
		return err
	}
	listed := map[string]string{}
	for rows := json.NewDecoder(strings.NewReader(output)); rows.More(); {
		var row struct{ AuditID, Who, Effect string }
		if err := rows.Decode(&row); err != nil {
			return err
		}
		listed[row.AuditID] += row.Effect + " by " + row.Who
	}
	var problems []error
	for _, c := range l.since(time.Time{}) {
		row := listed[c.auditID]
		isMissing := c.err == nil && row != "Done by "+c.user
		isMisnamed := row != "" && !strings.HasSuffix(row, " by "+c.user)
		if isMissing || isMisnamed {
			problems = append(problems, fmt.Errorf("who lists %v as %q", c, row))
		}
	}
	return errors.Join(problems[:min(len(problems), 10)]...)
}

// checkFindings requires that no credential has ever had a finding.
func (l *changeLoad) checkFindings(t *testing.T) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	assert.Empty(t, l.findings)
}
