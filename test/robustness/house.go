package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A house is a cluster with each part of mintlog in a process of its own. Many runs take place in it, and share its faults.
type house struct {
	*sandbox.Sandbox
	directory *process.Directory
	nats      string // where the stream is
	archived  *archive.Archive
	watched   *watcher
	mutexes   sync.Map // of the processes
	leave     func()   // has nobody start what ends any more

	mutex  sync.Mutex
	faults []*Suffered         // of all runs
	keys   []ed25519.PublicKey // all that the archiver has had

	past         []Answer   // backdated changes, oldest first
	streamChange sync.Mutex // held from the loss of events in the stream to the end of their replay

	auditChange sync.Mutex // held while ingest is silenced or the audit policy is changed

	// archiveChange is held from the loss of rows in VictoriaLogs until that is accepted. It guards the fields below.
	archiveChange           sync.Mutex
	retainedDays            int
	wasReplaced, wasEmptied bool // the data of VictoriaLogs
}

// deadlineFlag shortens the waits for change rows and probes.
const deadlineFlag = "--attribution-deadline=20s"

// open starts everything. It has to run privately.
func open(ctx context.Context) (*house, error) {
	directory, err := process.NewDirectory("mintlog-robustness-")
	if err != nil {
		return nil, err
	}
	h := &house{directory: directory, retainedDays: pastDays + 1}
	if err := mountDisks(directory.Path); err != nil {
		return nil, errors.Join(err, h.close())
	}
	h.Sandbox, err = sandbox.Start(ctx, sandbox.Options{Directory: directory.Path, AuditLogMaxMegabytes: 1, AuditLogMaxBackups: 50})
	if err != nil {
		return nil, errors.Join(err, h.close())
	}
	h.archived = archive.New(h.VictoriaLogsURL(), archive.DefaultCluster, http.DefaultClient)
	if err := h.furnish(ctx); err != nil {
		return nil, errors.Join(err, fmt.Errorf("the servers' logs are kept in %s", h.KeepLogs()), h.close())
	}
	return h, nil
}

func (h *house) close() error {
	if h.leave != nil {
		h.leave()
	}
	var stopped error
	if h.Sandbox != nil {
		stopped = h.Stop()
	}
	return errors.Join(stopped, unmountDisks(h.directory.Path), h.directory.Remove())
}

func (h *house) furnish(ctx context.Context) error {
	if err := errors.Join(h.use(h.Binary()), h.newKey()); err != nil {
		return err
	}
	var err error
	if h.nats, err = h.RunParts(ctx, h.linked(), "--own-user="+attribution.NamespacePrefix(sandbox.Namespace)+"mint", deadlineFlag); err != nil {
		return err
	}
	projector := h.Process("project")
	projector.AddArguments(append(h.ProbeArguments(), deadlineFlag)...)
	if err := projector.Restart(ctx); err != nil {
		return err
	}
	if h.watched, err = watch(ctx, h.EtcdURL()); err != nil {
		return err
	}
	tending, stop := context.WithCancel(ctx)
	var tended sync.WaitGroup
	tended.Go(func() {
		for ; tending.Err() == nil; pause(tending, time.Second) {
			_ = h.tend(tending) // what fails is tried again
		}
	})
	h.leave = func() { stop(); tended.Wait() }
	return nil
}

// linked is where the parts find their binary, so that another can take its place.
func (h *house) linked() string { return filepath.Join(h.Directory(), "mintlog") }

// use has the parts run a binary from their next start on.
func (h *house) use(binary string) error {
	next := h.linked() + ".next"
	return errors.Join(os.Symlink(binary, next), os.Rename(next, h.linked()))
}

// heal waits until everything runs and the API is served.
func (h *house) heal(ctx context.Context) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		if err := h.tend(ctx); err != nil {
			return err
		}
		return h.LayAPI(ctx)
	})
}

// tend starts what has ended, as the kubelet would.
func (h *house) tend(ctx context.Context) error {
	var failed error
	for _, p := range h.Processes() {
		failed = errors.Join(failed, h.alone(p, func() error {
			if p.Running() {
				return nil
			}
			return p.Restart(ctx)
		}))
	}
	return failed
}

// alone does something with a process while nobody else does.
func (h *house) alone(p *process.Process, do func() error) error {
	mutex, _ := h.mutexes.LoadOrStore(p, &sync.Mutex{})
	mutex.(*sync.Mutex).Lock()
	defer mutex.(*sync.Mutex).Unlock()
	return do()
}

// look adds to a record what is to be seen of its accounts now.
func (h *house) look(ctx context.Context, r *Record) error {
	defer func() { r.Faults = h.since(r.Began) }() // with those that hit during the reads
	secrets := h.Kubernetes(sandbox.ClusterAdmin, 1).CoreV1().Secrets(sandbox.TenantAcme)
	for i := range r.Accounts {
		a := &r.Accounts[i]
		secret, err := secrets.Get(ctx, a.Credential+".account", metav1.GetOptions{})
		if err != nil {
			return err
		}
		a.Versions = append(h.watched.of(secret.Name), version(secret))
		view, err := h.View(ctx, sandbox.Call{Person: sandbox.Jane, Path: a.Credential})
		if err != nil {
			return err
		}
		a.View = *view
		a.Changes = nil
		q := archive.Query{Namespace: sandbox.TenantAcme, Credential: a.Credential, Start: secret.CreationTimestamp.Add(-time.Minute), End: time.Now().Add(time.Minute)}
		o := archive.ChangeOptions{Own: attribution.InNamespace(sandbox.Namespace), Keys: h.publicKeys()}
		o.Now = time.Now()
		if err := h.archived.ListChanges(ctx, q, o, func(c *attribution.Change) error { a.Changes = append(a.Changes, *c); return nil }); err != nil {
			return err
		}
		if err := attempt(func(t require.TestingT) {
			a.Panel = victorialogs.Joined(t, h.VictoriaLogsURL(), sandbox.TenantAcme, regexp.QuoteMeta(a.Credential))
			a.Rows = victorialogs.ChangeRows(t, h.VictoriaLogsURL(), "credential:="+strconv.Quote(a.Credential))
			a.RepeatedRows = len(victorialogs.Rows(t, h.VictoriaLogsURL(), `{log_source="mintlog_change"} credential:=`+strconv.Quote(a.Credential)+
				" | stats by (change_id, revision) count() rows | filter rows:>1"))
		}); err != nil {
			return err
		}
	}
	return nil
}
