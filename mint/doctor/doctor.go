// Package doctor looks at a running installation from the outside, with an administrator's own rights, and says check by
// check what it saw and what to mend. It writes nothing: the mints that it asks for are dry runs, which change nothing and
// stand in the audit log.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/stream"
)

// A Verdict is what a check came to.
type Verdict string

// The verdicts, from best to worst.
const (
	OK   Verdict = "OK"
	Warn Verdict = "WARN" // it works, or could not be looked at
	Fail Verdict = "FAIL" // it does not work, or does not hold what it promises
)

// Worse is the worse of two.
func (v Verdict) Worse(other Verdict) Verdict {
	if v == Fail || other == OK {
		return v
	}
	return other
}

// A Finding is one thing that was seen.
type Finding struct {
	Verdict Verdict `json:"verdict"`
	Seen    string  `json:"seen"`
	Mend    string  `json:"mend,omitempty"` // what to do; empty where nothing is to be done
	// Skipped marks a check that does not apply as doctor was run. Its Verdict is OK, because it must not affect the overall one.
	Skipped bool `json:"skipped,omitempty"`
	// Cause marks a fault that should be fixed first, and Consequence a problem that such a fault would explain.
	Cause       bool `json:"cause,omitempty"`
	Consequence bool `json:"consequence,omitempty"`
}

// A Result is what one check found. Its verdict is the worst of its findings.
type Result struct {
	Check    string    `json:"check"`
	Verdict  Verdict   `json:"verdict"`
	Findings []Finding `json:"findings"`
	Seconds  float64   `json:"seconds"`
	Skipped  bool      `json:"skipped,omitempty"` // every finding is skipped
}

// Options say what is looked at.
type Options struct {
	Config     *rest.Config // the administrator's
	APIServers []string     // URLs of all kube-apiservers; empty: those that the cluster names
	Identities enrolment.Identities
	Archive    *archive.Archive     // nil: it is not asked
	Stream     *stream.Stream       // nil: it is not asked
	Retention  time.Duration        // the mint server's
	Credential types.NamespacedName // what the dry runs are asked of; empty: one that is there
	Wait       time.Duration        // for the audit events of each dry run

	HasInsertURL        bool          // Archive has a URL of its own for inserts, which must therefore accept them
	Strict              bool          // the mint server runs in strict mode, which requires RequestReceived events
	AttributionDeadline time.Duration // the mint server's; 0 is the default
	FrontProxyNames     []string      // the mint server's, if it does not take them from kube-apiserver
	MintAddress         string        // where to read the serving certificate; empty: from ServingSecret
	ServingSecret       string        // empty: the chart's
	Metrics             []string      // URLs of components' metrics; empty: ingest pods are scraped through kube-apiserver
	Version             string        // of the caller, to compare with the components at Metrics
}

// checkTimeout is how long a check may take, unless it has a timeout of its own.
const checkTimeout = 15 * time.Second

// A Doctor looks once.
type Doctor struct {
	Options
	now      func() time.Time
	client   kubernetes.Interface
	objects  dynamic.Interface
	metadata metadata.Interface
	http     *http.Client
}

// New prepares to look.
func New(o Options) (*Doctor, error) {
	d := &Doctor{Options: o, now: time.Now}
	var problems [4]error
	d.client, problems[0] = kubernetes.NewForConfig(o.Config)
	d.objects, problems[1] = dynamic.NewForConfig(o.Config)
	d.metadata, problems[2] = metadata.NewForConfig(o.Config)
	d.http, problems[3] = rest.HTTPClientFor(o.Config)
	if err := errors.Join(problems[:]...); err != nil {
		return nil, fmt.Errorf("build the clients of kube-apiserver: %w", err)
	}
	return d, nil
}

// A check looks at one thing, when what it needs of the cluster was read.
type check struct {
	name    string
	needs   []right
	timeout time.Duration // 0: checkTimeout
	twice   bool          // where it fails: what it compares comes and goes while it is read
	look    func(context.Context, *cluster) []Finding
}

func (d *Doctor) checks() []check {
	checks := []check{
		{name: "pods", needs: []right{listPods}, look: d.checkPods},
		{name: "api-service", needs: []right{getAPIService}, look: d.lookAtAPIService},
		{name: "front-proxy", needs: []right{getFrontProxy}, look: d.lookAtFrontProxy},
		{name: "policies", needs: []right{listPolicies}, look: d.lookAtPolicies},
		{name: "definitions", needs: []right{listDefinitions, getKinds}, look: d.lookAtDefinitions},
		{name: "enrolments", needs: []right{listBindings, listDefinitions, listReleases, listSecrets, listTemplates}, look: d.lookAtEnrolments},
		{name: "grants", needs: []right{listDefinitions, listReleases, listSecrets, listRoles, listBindings, listTemplates}, twice: true, look: d.lookAtGrants},
		{name: "events", timeout: 5*d.Wait + checkTimeout, look: d.lookAtEvents},
		{name: "stream", timeout: heldBatchPatience + checkTimeout, look: d.lookAtStream},
		{name: "archive", look: d.lookAtArchive},
		{name: "coverage", look: d.checkCoverage},
		{name: "histories", needs: []right{listSecrets}, look: d.checkHistories},
		{name: "api", look: d.checkAPI},
		{name: "serving-certificate", needs: []right{getAPIService}, look: d.checkCertificate},
		{name: "clocks", look: d.checkClocks},
		{name: "audit-log", look: d.checkAuditLog},
		{name: "log-format", look: d.checkLogFormat},
		{name: "webhook-clients", look: d.checkWebhookClients},
		{name: "rotations", look: d.checkRotations},
	}
	if len(d.Metrics) > 0 {
		checks = append(checks, check{name: "versions", look: d.checkVersions})
	}
	return checks
}

// Run makes all checks at once, each by itself, and returns their results in a fixed order when all are done or ctx is.
// It tells done of each result as it comes, one at a time.
func (d *Doctor) Run(ctx context.Context, done func(result Result, finished, of int)) []Result {
	shared, checks := d.newCluster(ctx), d.checks()
	results := make([]Result, len(checks))
	var telling sync.Mutex
	var running sync.WaitGroup
	finished := 0
	causes := sync.OnceValue(func() []cause { return d.findCauses(ctx, shared) })
	running.Go(func() { causes() })
	for i, c := range checks {
		running.Go(func() {
			results[i] = withCauses(d.run(ctx, c, shared), causes())
			telling.Lock()
			defer telling.Unlock()
			finished++
			done(results[i], finished, len(checks))
		})
	}
	running.Wait()
	return results
}

func (d *Doctor) run(ctx context.Context, c check, shared *cluster) Result {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.timeout, checkTimeout))
	defer cancel()
	began := time.Now()
	result := judged(c.name, c.from(ctx, shared))
	if result.Verdict == Fail && c.twice {
		select {
		case <-ctx.Done():
		case <-time.After(2 * time.Second):
			result = judged(c.name, c.from(ctx, d.newCluster(ctx)))
		}
	}
	result.Seconds = time.Since(began).Round(time.Millisecond).Seconds()
	return result
}

func (c check) from(ctx context.Context, read *cluster) []Finding {
	for _, right := range c.needs {
		if err := read.the(right); err != nil {
			return []Finding{unseen(err, right)}
		}
	}
	return c.look(ctx, read)
}

func judged(check string, findings []Finding) Result {
	result := Result{Check: check, Verdict: OK, Findings: findings, Skipped: len(findings) > 0}
	for _, f := range findings {
		result.Skipped = result.Skipped && f.Skipped
		result.Verdict = result.Verdict.Worse(f.Verdict)
	}
	return result
}

func good(format string, a ...any) Finding {
	return Finding{Verdict: OK, Seen: fmt.Sprintf(format, a...)}
}

func skipped(reason string) Finding {
	return Finding{Verdict: OK, Seen: "not checked: " + reason, Skipped: true}
}

// counted puts a number before the phrase that agrees with it.
func counted(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// warn and fail say what was seen and what to mend; the format is what was seen.
func warn(mend, format string, a ...any) Finding {
	return Finding{Verdict: Warn, Seen: fmt.Sprintf(format, a...), Mend: mend}
}

func fail(mend, format string, a ...any) Finding {
	return Finding{Verdict: Fail, Seen: fmt.Sprintf(format, a...), Mend: mend}
}

// unseen is what a check comes to that could not look.
func unseen(err error, right right) Finding {
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
		return warn(fmt.Sprintf("run doctor as a user who can %s", right), "not checked: missing permission to %s", right)
	}
	return fail("check that this kubeconfig reaches kube-apiserver and that the resource is installed", "cannot %s: %s", right, words(err))
}

// words are an error without what an API server says, which may quote what is stored.
func words(err error) string {
	var status apierrors.APIStatus
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return "timed out"
	case errors.Is(err, nats.ErrReconnectBufExceeded):
		return "not connected to NATS"
	case errors.As(err, &status):
		return fmt.Sprintf("kube-apiserver returned %d %s", status.Status().Code, status.Status().Reason)
	}
	return err.Error()
}

// shown is how many objects are named where many are alike.
const shown = 5

// some are the first of a list in words.
func some(list []string) string {
	slices.Sort(list)
	if len(list) <= shown {
		return strings.Join(list, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(list[:shown], ", "), len(list)-shown)
}
