// Package prober sends the requests whose arrival in the archive proves that the audit log is being recorded.
package prober

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	discoveryclient "k8s.io/client-go/kubernetes/typed/discovery/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
)

const (
	probeTimeout = 2 * time.Second
	// early is how much sooner a round may be sent, so that it need not wait for another call.
	early = 2500 * time.Millisecond
)

// A Prober is the coverage.Prober of a cluster.
type Prober struct {
	Config    *rest.Config
	Namespace string        // mintlog's own
	Deadline  time.Duration // of attribution
	Log       *slog.Logger
	// Addresses are the host:port of each kube-apiserver. If there are none, those of the kubernetes Service are used.
	Addresses []string
	// Stream, if set, is searched for the probes that the archiver has not confirmed. Own are the senders whose probes count.
	Stream Stream
	Own    attribution.Identities

	last    coverage.Probing          // which the ConfigMap may lack after a failed update
	clients map[string]rest.Interface // by address; the empty one is Config's
	lookups map[string]int            // by address, how often its node was looked up

	streamed streamedProbes
}

func (p *Prober) Advance(ctx context.Context, state *coverage.Probing, isNew bool) error {
	now := time.Now()
	p.recall(state)
	state.Interval, state.Deadline = coverage.ProbeInterval(p.Deadline), p.Deadline
	second := now.UTC().Truncate(time.Second)
	if state.CopiedFrom.IsZero() { // from now on, readers take a count of 0 for a missing permission
		state.CopiedFrom = second
		_, _ = p.recordServers(ctx, state) // each round repeats it, and reports a failure
	}
	if state.Series == 0 { // the series is stored before it is used, so that replicas agree on it
		state.Series, state.Sent, state.Unanswered, state.SentAt = now.Unix(), 0, 0, second
		if isNew {
			state.RequiredFrom = second
		}
		return nil
	}
	p.noteStreamed(ctx, state, now)
	if state.Sent > 0 && now.Sub(state.SentAt).Abs() < state.Interval-early {
		return nil
	}
	return p.Finish(ctx, state)
}

// sendRound probes each address that responds. The round ends with Config's server, which is the likeliest to.
func (p *Prober) sendRound(ctx context.Context, state *coverage.Probing, addresses []string, now time.Time) (err error) {
	servers := p.withNodes(ctx, state, addresses)
	if len(p.Addresses) == 0 && len(addresses) == 1 { // it is the one behind the Service
		state.BeginRoundOfOne(servers[0])
		addresses = nil
	} else {
		state.BeginRound(servers)
	}
	before, failing := state.Sent, state.UnansweredSince
	state.UnansweredSince = map[string]time.Time{}
	for _, address := range append(slices.Clone(addresses), "") {
		probe := coverage.Probe{
			Series: state.Series, Number: state.NextNumber(), Unanswered: state.Unanswered,
			Opens: state.Sent == before, Closes: address == "",
		}
		if err = p.send(ctx, address, probe); err != nil {
			state.Unanswered++
			if address == "" {
				break
			}
			if failing[address].IsZero() {
				p.Log.Warn("a kube-apiserver does not answer probes, so nothing shows that its audit log is read", "address", address, "error", err)
			}
			state.UnansweredSince[address] = cmp.Or(failing[address], now.UTC().Truncate(time.Second))
			continue
		}
		state.Sent, state.Unanswered, state.SentAt = probe.Number, 0, now.UTC().Truncate(time.Second)
	}
	p.last = *state
	maps.DeleteFunc(p.clients, func(address string, _ rest.Interface) bool {
		return address != "" && !slices.Contains(addresses, address)
	})
	if err != nil {
		return fmt.Errorf("send a probe: %w", err)
	}
	return nil
}

// send returns nil if kube-apiserver has handled the probe, and so must have logged it with mintlog's username.
func (p *Prober) send(ctx context.Context, address string, probe coverage.Probe) error {
	client, err := p.client(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err = client.Patch(types.MergePatchType).Namespace(p.Namespace).Resource("secrets").Name(coverage.ProbeSecret).
		Param("dryRun", metav1.DryRunAll).SetHeader("Audit-ID", probe.AuditID()).Body([]byte("{}")).MaxRetries(0).Do(ctx).Error()
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) { // the RBAC of releases before 0.5.0 forbids it
		return nil
	}
	return err
}

// client connects to the address, but expects the certificate of Config's server.
func (p *Prober) client(address string) (rest.Interface, error) {
	if client := p.clients[address]; client != nil {
		return client, nil
	}
	config := rest.CopyConfig(p.Config)
	if address != "" {
		config.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	}
	client, err := corev1client.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	if p.clients == nil {
		p.clients = map[string]rest.Interface{}
	}
	p.clients[address] = client.RESTClient()
	return p.clients[address], nil
}

// servers returns the addresses of the kube-apiservers.
func (p *Prober) servers(ctx context.Context) (addresses []string, err error) {
	if len(p.Addresses) > 0 {
		return p.Addresses, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	client, err := discoveryclient.NewForConfig(p.Config)
	if err != nil {
		return nil, err
	}
	slice, err := client.EndpointSlices(metav1.NamespaceDefault).Get(ctx, "kubernetes", metav1.GetOptions{})
	if err != nil || len(slice.Ports) == 0 || slice.Ports[0].Port == nil {
		return nil, err
	}
	for _, endpoint := range slice.Endpoints { // each has at least one address
		addresses = append(addresses, net.JoinHostPort(endpoint.Addresses[0], strconv.Itoa(int(*slice.Ports[0].Port))))
	}
	return addresses, nil
}

func (p *Prober) Finish(ctx context.Context, state *coverage.Probing) error {
	p.recall(state)
	now := time.Now()
	addresses, err := p.recordServers(ctx, state)
	if err != nil {
		return err
	}
	reserveAfterPause(state, addresses, now)
	p.sendOwed(ctx, state, addresses)
	return p.sendRound(ctx, state, addresses, now)
}

// recordServers returns the addresses to probe, and stores their number. After an error no round may be sent, because it would
// vouch for the logs of servers that it leaves out.
func (p *Prober) recordServers(ctx context.Context, state *coverage.Probing) ([]string, error) {
	addresses, err := p.servers(ctx)
	switch {
	case apierrors.IsForbidden(err):
		state.Addresses = 0
	case err == nil, apierrors.IsNotFound(err):
		state.Addresses = max(len(addresses), 1)
	default:
		return nil, fmt.Errorf("list the kube-apiservers to probe: %w", err)
	}
	return addresses, nil
}

// recall adds the probes that this process has sent and could not record.
func (p *Prober) recall(state *coverage.Probing) {
	if p.last.Series == state.Series && p.last.Sent+p.last.Unanswered > state.Sent+state.Unanswered {
		state.Sent, state.Unanswered, state.SentAt = p.last.Sent, p.last.Unanswered, p.last.SentAt
		state.Rosters, state.Owed = p.last.Rosters, p.last.Owed
	}
}
