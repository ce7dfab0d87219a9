package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	inNamespaces   = 500
	accountsOfEach = 3
	objectsOfEach  = accountsOfEach + 2 // their Secrets, a Role and a RoleBinding
	roleWorkers    = 64                 // as mintlog's default is
	steadyFor      = 30 * time.Second

	accountSecrets  = "credentials.cozystack.io/account=true" // a label selector
	accountsAccount = "system:serviceaccount:mintlog:accounts"
)

// applicationsPolicy records what the role asks.
const applicationsPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - {level: Metadata, users: ["` + accountsAccount + `"]}
  - level: None
`

// A herd is many applications in a sandbox of their own.
type herd struct {
	*sandbox.Sandbox
	admin  kubernetes.Interface
	count  int           // applications
	took   time.Duration // the role, for all of them
	writes float64       // by the controller in that time
}

func namespaceOf(n int) string   { return fmt.Sprintf("tenant-herd-%03d", n%inNamespaces) }
func applicationOf(n int) string { return fmt.Sprintf("db%05d", n) }
func releaseOf(n int) string     { return "postgres-" + applicationOf(n) }

// each calls do with from to until-1, by some workers.
func each(from, until, workers int, do func(n int) error) error {
	var group errgroup.Group
	group.SetLimit(workers)
	for n := from; n < until; n++ {
		group.Go(func() error { return do(n) })
	}
	return group.Wait()
}

// applications has the accounts role find applications that came while it was away, between two runs each of bare programs that
// make the same objects for the same owners: what a fuller cluster makes slower, it makes slower for all alike.
func (b *bencher) applications(ctx context.Context) (_ []figure, err error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, AuditPolicy: applicationsPolicy, AuditLogMaxMegabytes: 4000, Log: os.Stderr, Synced: true})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	h := &herd{Sandbox: s, count: b.options.applications}
	if h.admin, err = kubernetes.NewForConfig(protobuf(s.RESTConfig(sandbox.ClusterAdmin, 0))); err != nil {
		return nil, err
	}
	if err := h.lay(ctx); err != nil {
		return nil, err
	}
	bare, err := h.barePrograms(ctx)
	if err != nil {
		return nil, err
	}
	quarter := max(h.count/4, 1)
	for _, p := range bare {
		if err := p.run(ctx, h, 0, quarter); err != nil {
			return nil, err
		}
	}
	figures, err := h.measureRole(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range []*bareProgram{bare[1], bare[0]} {
		if err := p.run(ctx, h, quarter, 2*quarter); err != nil {
			return nil, err
		}
	}
	for _, p := range bare {
		rate, bareRate := h.writes/h.took.Seconds(), float64(2*quarter*objectsOfEach)/p.took.Seconds()
		figures = append(figures, figure{
			fmt.Sprintf("%d applications of %d accounts in %d namespaces: the accounts controller's write rate; baseline: bare client-go %s", h.count, accountsOfEach, inNamespaces, p.as),
			perSecond(rate), perSecond(bareRate), ratio(rate, bareRate), "≥ 0.80",
		})
	}
	return figures, nil
}

// lay has the role see the kind, and lays the applications when it is gone again.
func (h *herd) lay(ctx context.Context) error {
	if err := h.LayDefinition(ctx); err != nil {
		return err
	}
	role, err := h.startRole(ctx, true)
	if err != nil {
		return err
	}
	if err := errors.Join(h.AwaitFirstSight(ctx, "Postgres"), role.stop()); err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "creating %d applications\n", h.count)
	if err := each(0, inNamespaces, 8, func(n int) error {
		namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespaceOf(n)}}
		if _, err := h.admin.CoreV1().Namespaces().Create(ctx, namespace, metav1.CreateOptions{}); err != nil {
			return err
		}
		return h.Enrol(ctx, namespaceOf(n))
	}); err != nil {
		return err
	}
	return each(0, h.count, 8, func(n int) error { return h.install(ctx, n, accountsOfEach) })
}

func (h *herd) install(ctx context.Context, n, accounts int) error {
	_, err := h.InstallRelease(ctx, namespaceOf(n), "Postgres", applicationOf(n), sandbox.Values(sandbox.Users(accounts)...))
	return err
}

// measureRole measures the role from its start to its end, and then what its caches hold alone.
func (h *herd) measureRole(ctx context.Context) ([]figure, error) {
	began := time.Now()
	role, err := h.startRole(ctx, true)
	if err != nil {
		return nil, err
	}
	defer role.stop() // a second time where all goes well
	// Only Secrets count towards completion: the controller also deletes the grants that the baseline left behind.
	for secrets := 0.0; secrets < float64(h.count*accountsOfEach); {
		if secrets, err = counted(role.metrics, "mintlog_accounts_writes_total", "secret"); err != nil {
			return nil, err
		}
		if err := pause(ctx, 100*time.Millisecond); err != nil {
			return nil, err
		}
	}
	h.took = time.Since(began)
	if h.writes, err = counted(role.metrics, "mintlog_accounts_writes_total", ""); err != nil {
		return nil, err
	}
	asked, err := h.steady(ctx)
	if err != nil {
		return nil, err
	}
	whole := liveHeap()
	added, err := h.change(ctx)
	if err != nil {
		return nil, err
	}
	if err := role.stop(); err != nil {
		return nil, err
	}
	alone, err := h.startRole(ctx, false)
	if err != nil {
		return nil, err
	}
	if err := wait.Until(ctx, func(context.Context) error {
		if cached := len(alone.caches.AllAccountSecrets()); cached < h.count*accountsOfEach {
			return fmt.Errorf("%d account Secrets are in the caches", cached)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	caches := liveHeap()
	return []figure{
		{fmt.Sprintf("%d applications in sync: the controller's writes and lists in %s", h.count, steadyFor), fmt.Sprint(asked), "-", "-", "0"},
		{"the same: live heap above that of the caches alone", fmt.Sprintf("%.2f KiB an account", (whole-caches)/1024/float64(h.count*accountsOfEach)), "-", "-", "≤ 3 KiB"},
		{fmt.Sprintf("an account added to one of them, until its Secret exists, p50 and maximum of %d", len(added)), ms(percentile(added, 50)) + ", " + ms(percentile(added, 100)), "-", "-", "≤ 200 ms"},
	}, alone.stop()
}

// liveHeap is what this process holds when what is no more needed has gone.
func liveHeap() float64 {
	runtime.GC()
	runtime.GC() // what the first has put aside goes with the second
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// steady counts the role's writes and lists by the audit log, when it has come to rest.
func (h *herd) steady(ctx context.Context) (asked int, err error) {
	if err := pause(ctx, 5*time.Second); err != nil {
		return 0, err
	}
	log, err := os.Open(h.AuditLog(0))
	if err != nil {
		return 0, err
	}
	defer log.Close()
	if _, err := log.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}
	if err := pause(ctx, steadyFor); err != nil {
		return 0, err
	}
	lines := bufio.NewScanner(log)
	for lines.Scan() {
		var e struct{ Verb string }
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			return 0, fmt.Errorf("reading the audit log: %w", err)
		}
		if e.Verb != "get" && e.Verb != "watch" {
			asked++
		}
	}
	return asked, lines.Err()
}

// change adds an account to each application of one namespace, one at a time, and measures until its Secret is there.
func (h *herd) change(ctx context.Context) (added []time.Duration, err error) {
	secrets, err := h.admin.CoreV1().Secrets(namespaceOf(0)).Watch(ctx, metav1.ListOptions{LabelSelector: accountSecrets})
	if err != nil {
		return nil, err
	}
	defer secrets.Stop()
	for n := 0; n < h.count; n += inNamespaces {
		if err := h.install(ctx, n, accountsOfEach+1); err != nil {
			return nil, err
		}
		began, name := time.Now(), fmt.Sprintf("%s.u%d.account", releaseOf(n), accountsOfEach)
		for event := range secrets.ResultChan() {
			if secret, ok := event.Object.(*corev1.Secret); ok && event.Type == watch.Added && secret.Name == name {
				break
			}
		}
		added = append(added, time.Since(began))
	}
	return added, ctx.Err()
}
