package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// pollEvery is how often stream and archive are asked for the events of the dry run.
const pollEvery = 300 * time.Millisecond

// clocksApart bounds how far the clocks of kube-apiserver and of this machine may be apart for its events to be found.
const clocksApart = 10 * time.Minute

// An arrival is which events of a request a place has.
type arrival struct {
	asked           bool // the place can be asked
	received, final bool
	after           time.Duration // the request's end, when the second was seen
	err             error         // why it could not be asked the last time
}

func (a *arrival) complete() bool { return a.received && a.final }

// see asks a place once more, if there is need to.
func (a *arrival) see(auditID string, end time.Time, ask func() ([]event.Event, error)) (done bool) {
	if !a.asked || a.complete() {
		return true
	}
	var list []event.Event
	list, a.err = ask()
	for _, e := range list {
		if _, isMint := e.Operation(); isMint && e.AuditID == auditID { // the mint server's Secret update has the same audit ID
			a.received, a.final = a.received || e.Stage == event.RequestReceived, a.final || e.Stage != event.RequestReceived
		}
	}
	a.after = time.Since(end)
	return a.complete() || a.err != nil && !errors.Is(a.err, context.DeadlineExceeded)
}

// eventFacts are a dry run and what came of it.
type eventFacts struct {
	credential      types.NamespacedName
	auditID         string
	answer          answer
	waited          time.Duration
	strict          bool
	isUnlogged      bool
	delayExpected   bool // the attribution deadline was raised beyond the wait, for a log that arrives late
	stream, archive arrival
}

// lookAtEvents tries a mint through every kube-apiserver, one after the other: each writes an audit log of its own, and the
// stream can be asked for the last attempt only.
func (d *Doctor) lookAtEvents(ctx context.Context, c *cluster) []Finding {
	credential, unchosen := d.chooseCredential(c)
	if unchosen != nil {
		return []Finding{*unchosen}
	}
	var findings []Finding
	servers := d.apiServers(ctx)
	for _, server := range servers {
		for _, f := range d.tryThrough(ctx, server, credential) {
			if len(servers) > 1 {
				f.Seen = "through " + server + ": " + f.Seen
			}
			findings = append(findings, f)
		}
	}
	return findings
}

// apiServers are the URLs of all kube-apiservers: those given, or the one of the kubeconfig and, where there are several,
// those that the cluster names.
func (d *Doctor) apiServers(ctx context.Context) []string {
	if len(d.APIServers) > 0 {
		return d.APIServers
	}
	list, err := d.client.DiscoveryV1().EndpointSlices(metav1.NamespaceDefault).List(ctx, metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=kubernetes"})
	if err != nil {
		return []string{d.Config.Host}
	}
	return apiServersOf(d.Config.Host, list.Items)
}

// apiServersOf are the URL of the kubeconfig and, where there are several servers, those of the Service kubernetes.
func apiServersOf(host string, endpoints []discoveryv1.EndpointSlice) []string {
	var named []string
	for _, s := range endpoints {
		for _, e := range s.Endpoints {
			if len(s.Ports) > 0 && s.Ports[0].Port != nil && len(e.Addresses) > 0 {
				named = append(named, "https://"+net.JoinHostPort(e.Addresses[0], strconv.Itoa(int(*s.Ports[0].Port))))
			}
		}
	}
	if len(named) < 2 {
		return []string{host}
	}
	return append([]string{host}, slices.DeleteFunc(named, func(url string) bool { return url == host })...)
}

func (d *Doctor) tryThrough(ctx context.Context, server string, credential types.NamespacedName) []Finding {
	f := eventFacts{credential: credential, auditID: uuid.NewString(), stream: arrival{asked: d.Stream != nil}, archive: arrival{asked: d.Archive != nil}}
	f.strict, f.delayExpected = d.Strict, d.AttributionDeadline > max(d.Wait, settled)
	var err error
	if f.answer, err = d.dryRun(ctx, server, credential, f.auditID); err != nil {
		return []Finding{warn("run doctor from a host that reaches every kube-apiserver, or pass their URLs with --apiserver", "the dry-run mint of %s got no response: %s", credential, words(err))}
	}
	_, f.isUnlogged = d.unloggedSince(ctx)
	if f.answer.code == http.StatusCreated && !f.isUnlogged {
		d.await(ctx, &f)
	}
	return judgeEvents(f)
}

// chooseCredential is what the dry runs are asked of: what whoever looks has named, else an account that has a Secret.
func (d *Doctor) chooseCredential(c *cluster) (types.NamespacedName, *Finding) {
	if d.Credential.Name != "" {
		return d.Credential, nil
	}
	for _, right := range []right{listSecrets, listReleases, listDefinitions, listBindings} {
		if err := c.the(right); err != nil {
			f := unseen(err, right)
			f.Mend += "; or choose a credential with --credential"
			return types.NamespacedName{}, &f
		}
	}
	served, has, works := c.served(), map[types.NamespacedName]bool{}, map[string]bool{}
	for _, r := range c.releases {
		has[r.NamespacedName] = served[r.kind] && !r.leaving
	}
	for _, e := range c.enrolled {
		works[e.Namespace] = e.Mint
	}
	for _, s := range c.secrets {
		if s.labelled && !s.leaving && works[s.Namespace] && has[s.release] {
			return types.NamespacedName{Namespace: s.Namespace, Name: s.credential()}, nil
		}
	}
	f := warn("choose a credential with --credential, or install an application of a served kind in an enrolled namespace", "not checked: there is no account for a dry-run mint")
	return types.NamespacedName{}, &f
}

// An answer is what the mint server, or kube-apiserver before it, answered.
type answer struct {
	code    int
	message string // of an error
	asked   time.Time
	took    time.Duration
}

// dryRun asks for a mint that changes nothing and returns no password.
func (d *Doctor) dryRun(ctx context.Context, server string, credential types.NamespacedName, auditID string) (answer, error) {
	url := fmt.Sprintf("%s/apis/%s/v1alpha1/namespaces/%s/credentials/%s/mint?dryRun=All", strings.TrimRight(server, "/"), v1alpha1.GroupName, credential.Namespace, credential.Name)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(`{"apiVersion": "`+v1alpha1.GroupName+`/v1alpha1", "kind": "CredentialMint"}`))
	if err != nil {
		return answer{}, err
	}
	request.Header = http.Header{"Accept": {"application/json"}, "Content-Type": {"application/json"}, "Audit-Id": {auditID}}
	a := answer{asked: time.Now()}
	response, err := d.http.Do(request)
	if err != nil {
		return a, err
	}
	defer response.Body.Close()
	a.took, a.code, a.message = time.Since(a.asked), response.StatusCode, http.StatusText(response.StatusCode)
	var status metav1.Status
	if a.code >= 400 && json.NewDecoder(response.Body).Decode(&status) == nil && status.Message != "" {
		a.message = status.Message
	}
	return a, nil
}

// await asks stream and archive until both have the events, or the wait is over.
func (d *Doctor) await(ctx context.Context, f *eventFacts) {
	end := f.answer.asked.Add(f.answer.took)
	ctx, cancel := context.WithTimeout(ctx, d.Wait)
	defer cancel()
	query := archive.Query{
		Namespace: f.credential.Namespace, Credential: f.credential.Name, AuditID: f.auditID,
		Start: f.answer.asked.Add(-clocksApart), End: end.Add(clocksApart),
	}
	for {
		streamed := f.stream.see(f.auditID, end, func() ([]event.Event, error) {
			return d.Stream.LastRefused(ctx, f.credential.Namespace, f.credential.Name, ledger.Mint)
		})
		archived := f.archive.see(f.auditID, end, func() (list []event.Event, err error) {
			err = d.Archive.Query(ctx, query, func(e event.Event) error { list = append(list, e); return nil })
			return list, err
		})
		f.waited = time.Since(end)
		if streamed && archived {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollEvery):
		}
	}
}

func judgeEvents(f eventFacts) []Finding {
	switch {
	case namedaccess.IsNotGranted(f.answer.message) || strings.Contains(f.answer.message, "is not enrolled"):
		return []Finding{warn("see the enrollments and grants checks, or choose another account with --credential", "not checked: %s", f.answer.message)}
	case f.answer.code == http.StatusForbidden || f.answer.code == http.StatusUnauthorized:
		return []Finding{warn("run doctor as a user who can create credentials/mint in the namespace "+f.credential.Namespace, "not checked: missing permission to create credentials/mint for %s", f.credential)}
	case f.answer.code != http.StatusCreated:
		return []Finding{fail("see the api-service check and the mint server's log", "the dry-run mint of %s returned %d: %s", f.credential, f.answer.code, f.answer.message)}
	}
	findings := []Finding{good("a dry-run mint of %s succeeded in %s (audit id %s)", f.credential, f.answer.took.Round(time.Millisecond), f.auditID)}
	if f.isUnlogged {
		return append(findings, skipped("its audit events, because mintlog runs without an audit log"))
	}
	if !f.stream.asked && !f.archive.asked {
		return append(findings, warn("pass --victorialogs or --nats", "the arrival of its audit events was not checked"))
	}
	if f.stream.asked {
		findings = append(findings, f.judgeArrival("the stream", f.stream,
			"check that ingest runs and follows the log of every kube-apiserver (its log, mintlog_ingest metrics), and that kube-apiserver writes one: --audit-policy-file with deploy/audit/policy.yaml, --audit-log-path or --audit-webhook-config-file",
			"see the stream check"))
	}
	if f.archive.asked {
		mend := "check that ingest, the stream and the archiver run, and that kube-apiserver writes an audit log; with --nats this check identifies the component"
		switch {
		case f.stream.final:
			mend = "check that the archiver runs, and read its log: the events are in the stream"
		case f.stream.asked && f.stream.err == nil && !f.archive.complete() && f.archive.err == nil: // said above
			return findings
		}
		inArchive := f.judgeArrival("the archive", f.archive, mend, "see the archive check")
		if f.stream.complete() && f.archive.received != f.archive.final { // the audit policy has logged both
			inArchive.Mend = mend
		}
		findings = append(findings, inArchive)
	}
	return findings
}

func (f eventFacts) judgeArrival(place string, a arrival, mend, unasked string) Finding {
	waited := f.waited.Round(time.Second)
	const policy = "use deploy/audit/policy.yaml as kube-apiserver's --audit-policy-file, or merge its two parts into yours"
	const stages = "move a top-level omitStages of the audit policy into your own rules, or else " + policy
	switch {
	case a.complete():
		return good("both its audit events arrived in %s, the last after %s", place, a.after.Round(10*time.Millisecond))
	case a.err != nil && !errors.Is(a.err, context.DeadlineExceeded):
		return warn(unasked, "cannot tell whether its audit events arrived in %s: %s", place, words(a.err))
	case a.final && !f.strict:
		return warn("if you control the audit policy, "+stages, "its final audit event arrived in %s, but RequestReceived did not within %s: attribution works, but strict mode would not", place, waited)
	case !a.final && f.delayExpected:
		return warn("run doctor with a --wait as long as the attribution deadline", "its final audit event did not arrive in %s within %s, which is still inside the attribution deadline", place, waited)
	case a.final:
		return fail(stages+": it must not omit the stage RequestReceived of mint and revoke", "its final audit event arrived in %s, and RequestReceived did not within %s", place, waited)
	case a.received:
		return fail(policy+": it must record the stage ResponseComplete", "its RequestReceived arrived in %s, and the final audit event did not within %s", place, waited)
	}
	return fail(mend, "none of its audit events arrived in %s within %s: new operations will be Unattributed", place, waited)
}
