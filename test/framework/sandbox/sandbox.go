// Package sandbox runs a small Kubernetes cluster of real servers on this machine: etcd, kube-apiservers with an audit
// log each, kube-controller-manager, VictoriaLogs, and on request NATS and mintlog itself. The demo, "make sandbox" and
// the end-to-end tests use it alike.
//
// Everything listens on 127.0.0.1 only, at free ports, and ends with the sandbox: when it is stopped, when the context
// it was started with is cancelled (give it one that an interrupt cancels), or when its process dies.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"

	"github.com/mintlog/mintlog/internal/watchprobe"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// Options of Start; all have a default.
type Options struct {
	Directory   string    // for data, keys and logs; empty: a temporary one, which Stop removes
	Apiservers  int       // default 2
	Log         io.Writer // gets a line of progress for each step; nil: none
	AuditPolicy string    // in YAML, instead of deploy/audit/policy.yaml

	// Rotation of the audit logs and verbosity of the kube-apiservers; 0 is kube-apiserver's default.
	AuditLogMaxMegabytes int
	AuditLogMaxBackups   int
	Verbosity            int

	// Synced has etcd sync every write to the disk, as it does in production: for measurements. Without, what etcd has
	// acknowledged outlives its processes but not the machine, and tests do not wait for a disk that others keep busy.
	Synced bool

	// NoControllerManager starts no kube-controller-manager, so that none has to be built. ClusterRoles are aggregated once,
	// at startup. Nothing collects garbage or deletes namespaces. "make test" sets it for every sandbox, through
	// MINTLOG_NO_CONTROLLER_MANAGER. It is also set if bin/ lacks the program, so a test that relies on it must declare it.
	NoControllerManager bool

	ExtraAPIServerFlags []string // of every kube-apiserver, behind the sandbox's own: "--audit-webhook-config-file=…"
}

// A Sandbox is a running cluster. Its methods may be called from several goroutines.
type Sandbox struct {
	// MintServers are the addresses of those that stand behind MintAddress, where there are several.
	MintServers []string

	options   Options
	directory string
	temporary *process.Directory // nil: the directory was given
	root      string
	began     time.Time

	clients, frontProxy, serving *Authority
	people                       map[string]person

	etcdAddress        string
	etcdMember         []string
	victoriaLogs       *victorialogs.Server
	apiServerAddresses []string
	mintAddress        string
	metricsAddress     string
	apiServers         []*process.Process
	chartsURL          string // where Flux finds what LayChart packs

	objects dynamic.Interface
	kinds   *restmapper.DeferredDiscoveryRESTMapper

	callers sync.Map // by host and person, the client of the last call: client-go closes connections that nobody holds

	ownCaches       watchprobe.Probe
	admissionRounds atomic.Int64
	rbacRoundsBegun atomic.Int64
	rbacRound       sync.Mutex // held during a round; guards rbacRoundDone
	rbacRoundDone   int64

	mutex   sync.Mutex         // guards what follows, and the log
	servers []*process.Process // in the order of their start
	ours    []*process.Process // mintlog's
	probes  []probe
	after   []func() // what OnStop was given

	release func() bool  // of the context
	stop    func() error // once
}

// Start starts the servers and lays the custom resources, mintlog's roles and the tenants. If it fails, or the context
// is cancelled, nothing is left running. The sandbox stops when the context is cancelled, even after Start returned: with
// a test's own context before the test's cleanups run, of which none may still use its directory then.
func Start(ctx context.Context, options Options) (*Sandbox, error) {
	s, err := prepare(options)
	if err != nil {
		return nil, fmt.Errorf("preparing the sandbox: %w", err)
	}
	if err := s.startAll(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("starting the sandbox: %w", err), s.Stop())
	}
	s.release = context.AfterFunc(ctx, func() { _ = s.Stop() })
	s.say("the sandbox is ready")
	return s, nil
}

func prepare(options Options) (*Sandbox, error) {
	if options.Apiservers == 0 {
		options.Apiservers = 2
	}
	if _, err := process.Binary("kube-controller-manager"); err != nil || os.Getenv("MINTLOG_NO_CONTROLLER_MANAGER") != "" {
		options.NoControllerManager = true
	}
	root, err := process.Root()
	if err != nil {
		return nil, err
	}
	s := &Sandbox{options: options, root: root, began: time.Now(), directory: options.Directory}
	s.stop = sync.OnceValue(s.end)
	if s.directory == "" {
		if s.temporary, err = process.NewDirectory("mintlog-sandbox-"); err != nil {
			return nil, err
		}
		s.directory = s.temporary.Path
	}
	if err := s.prepareDirectory(); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

func (s *Sandbox) prepareDirectory() error {
	var err error
	if s.directory, err = filepath.Abs(s.directory); err != nil {
		return err
	}
	for _, name := range []string{"pki", "kubeconfig", "logs", "etcd", "home"} {
		if err := os.MkdirAll(s.path(name), 0o700); err != nil {
			return err
		}
	}
	s.apiServerAddresses = make([]string, s.options.Apiservers)
	s.apiServers = make([]*process.Process, s.options.Apiservers)
	addresses := []*string{&s.etcdAddress, &s.mintAddress, &s.metricsAddress}
	for number := range s.apiServerAddresses {
		addresses = append(addresses, &s.apiServerAddresses[number])
	}
	for _, address := range addresses {
		if *address, err = process.FreeAddress(); err != nil {
			return err
		}
	}
	if err := s.preparePKI(); err != nil {
		return fmt.Errorf("making certificates: %w", err)
	}
	if err := s.preparePeople(); err != nil {
		return err
	}
	policy := []byte(s.options.AuditPolicy)
	if len(policy) == 0 {
		if policy, err = os.ReadFile(filepath.Join(s.root, "deploy", "audit", "policy.yaml")); err != nil {
			return fmt.Errorf("reading the audit policy: %w", err)
		}
	}
	return os.WriteFile(s.path("audit-policy.yaml"), policy, 0o600)
}

func (s *Sandbox) startAll(ctx context.Context) error {
	if err := together(
		func() error { return s.startEtcd(ctx) },
		func() error { return s.startVictoriaLogs(ctx) },
	); err != nil {
		return err
	}
	starts := make([]func() error, len(s.apiServers))
	for number := range starts {
		starts[number] = func() error { return s.startAPIServer(ctx, number) }
	}
	if err := together(starts...); err != nil {
		return err
	}
	if err := s.connect(); err != nil {
		return err
	}
	if err := together(
		func() error {
			// The garbage collector looks for new resources every 30 s only: they are there before it starts.
			if err := s.layCustomResources(ctx); err != nil {
				return fmt.Errorf("laying the custom resources: %w", err)
			}
			if s.options.NoControllerManager {
				return nil
			}
			return s.startControllerManager(ctx)
		},
		func() error { return s.layAccess(ctx) },
	); err != nil {
		return err
	}
	if s.options.NoControllerManager {
		if err := s.aggregateClusterRoles(ctx); err != nil {
			return fmt.Errorf("aggregating ClusterRoles: %w", err)
		}
	}
	return s.awaitTenantRoles(ctx)
}

// Stop ends everything, waits until it is gone, and removes the directory if the sandbox made it. mintlog's processes
// are asked to end, and killed after three minutes; the servers are killed. A second call waits for the first, and returns
// what it does.
func (s *Sandbox) Stop() error { return s.stop() }

func (s *Sandbox) end() error {
	s.mutex.Lock()
	ours, servers := s.ours, s.servers
	s.mutex.Unlock()
	if s.release != nil {
		s.release()
	}
	var stops []func() error
	for _, mintlog := range ours {
		stops = append(stops, func() error {
			err := mintlog.Stop()
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGTERM {
				return nil // it was started a moment ago, and had no signal handler yet
			}
			return err
		})
	}
	err := together(stops...)
	stops = nil
	for _, server := range servers {
		stops = append(stops, func() error { server.Kill(); return nil })
	}
	err = errors.Join(err, together(stops...))
	for _, f := range s.after {
		f()
	}
	if s.temporary != nil {
		err = errors.Join(err, s.temporary.Remove())
	}
	return err
}

// OnStop has the end of the sandbox end something else, when its processes are gone.
func (s *Sandbox) OnStop(f func()) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.after = append(s.after, f)
}

// Directory holds everything the sandbox writes.
func (s *Sandbox) Directory() string { return s.directory }

// Root is the folder of this module.
func (s *Sandbox) Root() string { return s.root }

// LogFiles are the output of every process that has run in the sandbox, and the audit logs.
func (s *Sandbox) LogFiles() []string {
	var files []string
	for _, pattern := range []string{s.path("audit", "*", "*"), s.path("logs", "*"), s.path("nats", "log")} {
		found, _ := filepath.Glob(pattern) // it is well formed: no error
		files = append(files, found...)
	}
	return files
}

// AuditLog is the path of a kube-apiserver's audit log, which is in a folder of its own together with its backups.
func (s *Sandbox) AuditLog(apiserver int) string {
	return s.path("audit", apiServerName(apiserver), "audit.log")
}

// AuditLogs are those of all kube-apiservers.
func (s *Sandbox) AuditLogs() []string {
	logs := make([]string, len(s.apiServers))
	for number := range logs {
		logs[number] = s.AuditLog(number)
	}
	return logs
}

// VictoriaLogsURL is the address of VictoriaLogs, without a trailing slash.
func (s *Sandbox) VictoriaLogsURL() string { return s.victoriaLogs.URL }

// EtcdURL is where etcd serves its clients.
func (s *Sandbox) EtcdURL() string { return "http://" + s.etcdAddress }

// EtcdMember are the flags that make etcd the member that it is, the folder of its data among them: what a restore of a
// snapshot takes too.
func (s *Sandbox) EtcdMember() []string { return slices.Clone(s.etcdMember) }

// APIServer is a kube-apiserver's process: to be killed, stopped and restarted.
func (s *Sandbox) APIServer(number int) *process.Process { return s.apiServers[number] }

// APIServerURL is its address.
func (s *Sandbox) APIServerURL(number int) string { return "https://" + s.apiServerAddresses[number] }

// Processes are all that were started, the servers before mintlog's.
func (s *Sandbox) Processes() []*process.Process {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return append(append([]*process.Process{}, s.servers...), s.ours...)
}

// Process is the one of that name.
func (s *Sandbox) Process(name string) *process.Process {
	all := s.Processes()
	at := slices.IndexFunc(all, func(p *process.Process) bool { return p.Name() == name })
	if at < 0 {
		panic("the sandbox runs no " + name)
	}
	return all[at]
}

func (s *Sandbox) path(names ...string) string {
	return filepath.Join(append([]string{s.directory}, names...)...)
}

func (s *Sandbox) pki(file string) string { return s.path("pki", file) }

func (s *Sandbox) binary(name string) string { return filepath.Join(s.root, "bin", name) }

func (s *Sandbox) say(format string, arguments ...any) {
	if s.options.Log == nil {
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	fmt.Fprintf(s.options.Log, "%5.1fs  %s\n", time.Since(s.began).Seconds(), fmt.Sprintf(format, arguments...))
}

// together runs all at once and returns all their errors.
func together(functions ...func() error) error {
	results := make([]error, len(functions))
	var group sync.WaitGroup
	for i, function := range functions {
		group.Go(func() { results[i] = function() })
	}
	group.Wait()
	return errors.Join(results...)
}
