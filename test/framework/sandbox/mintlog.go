package sandbox

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Namespace is mintlog's, and ServiceName what the APIService points to.
const (
	Namespace   = "mintlog"
	ServiceName = "mint"
)

// Binary is the path of mintlog's own binary.
func (s *Sandbox) Binary() string { return s.binary("mintlog") }

// MintAddress is where the APIService looks for the mint server: an address of loopback, free until one listens there.
func (s *Sandbox) MintAddress() string { return s.mintAddress }

// MetricsAddress is free for the metrics of mintlog.
func (s *Sandbox) MetricsAddress() string { return s.metricsAddress }

// MintCertificate are the paths of the mint server's serving certificate and key, signed by what the APIService trusts.
func (s *Sandbox) MintCertificate() (certificate, key string) {
	return s.pki("mint.crt"), s.pki("mint.key")
}

// StateDirectory is where mintlog keeps its stream and its checkpoints.
func (s *Sandbox) StateDirectory() string { return s.path("state") }

// AllArguments make "mintlog all" serve this sandbox through its first kube-apiserver.
func (s *Sandbox) AllArguments() []string {
	certificate, key := s.MintCertificate()
	host, port := split(s.mintAddress)
	arguments := []string{"all",
		"--namespace=" + Namespace,
		"--mint-kubeconfig=" + s.serviceAccountKubeconfig("mint", 0),
		"--accounts-kubeconfig=" + s.serviceAccountKubeconfig("accounts", 0),
		"--projector-kubeconfig=" + s.serviceAccountKubeconfig("projector", 0),
		"--bind-address=" + host,
		"--secure-port=" + port,
		"--tls-cert-file=" + certificate,
		"--tls-private-key-file=" + key,
		"--state=" + s.StateDirectory(),
		"--victorialogs=" + s.VictoriaLogsURL(),
		"--metrics-address=" + s.metricsAddress,
		"--accounts-removal-delay=1s", // no test waits for minutes
	}
	for _, log := range s.AuditLogs() {
		arguments = append(arguments, "--audit-log="+log)
	}
	return arguments
}

// ProbeArguments name the kube-apiservers, if there are several: the kubernetes Service has no loopback endpoints.
func (s *Sandbox) ProbeArguments() []string {
	if len(s.apiServerAddresses) < 2 {
		return nil
	}
	return []string{"--probe-address=" + strings.Join(s.apiServerAddresses, ",")}
}

// RunAll starts "mintlog all" for this sandbox, with more arguments if there are any, and lays its API when the mint
// server is ready.
func (s *Sandbox) RunAll(ctx context.Context, more ...string) (*process.Process, error) {
	client, err := s.adminClient()
	if err != nil {
		return nil, err
	}
	started, err := s.RunWith(ctx, process.Options{
		Name:      "mintlog",
		Path:      s.Binary(),
		Arguments: slices.Concat(s.AllArguments(), s.ProbeArguments(), more),
		Ready:     process.Answers(client, "https://"+s.mintAddress+"/readyz"),
	})
	if err != nil {
		return nil, err
	}
	s.say("mintlog is ready")
	return started, s.LayAPI(ctx)
}

// Serve is RunAll and LayKind.
func (s *Sandbox) Serve(ctx context.Context, more ...string) (*process.Process, error) {
	mintlog, err := s.RunAll(ctx, more...)
	if err != nil {
		return nil, err
	}
	return mintlog, s.LayKind(ctx)
}

// RunParts runs each part of mintlog as a process of its own, called like its command, around a NATS server whose URL it
// returns. It lays the API and the kind Postgres.
func (s *Sandbox) RunParts(ctx context.Context, binary string, archiveFlags ...string) (nats string, err error) {
	if nats, err = s.StartNATS(ctx); err != nil {
		return "", err
	}
	client, err := s.adminClient()
	if err != nil {
		return "", err
	}
	last := len(s.apiServers) - 1
	logs := []string{"ingest", "--nats=" + nats, "--state=" + s.StateDirectory()}
	for _, log := range s.AuditLogs() {
		logs = append(logs, "--audit-log="+log)
	}
	for _, arguments := range [][]string{
		{"streams", "--nats=" + nats},
		append([]string{"mint"}, s.MintArguments(nats)...),
		{"accounts", "--kubeconfig=" + s.serviceAccountKubeconfig("accounts", last)},
		{"project", "--kubeconfig=" + s.serviceAccountKubeconfig("projector", last), "--nats=" + nats},
		append([]string{"archive", "--nats=" + nats, "--victorialogs=" + s.VictoriaLogsURL(), "--key-file=" + s.path("archive.key")}, archiveFlags...),
		logs,
	} {
		options := process.Options{Name: arguments[0], Path: binary, Arguments: append(arguments, "--metrics-address=")}
		if options.Name == "mint" {
			options.Ready = process.Answers(client, "https://"+s.mintAddress+"/readyz")
		}
		if _, err := s.RunWith(ctx, options); err != nil {
			return "", err
		}
	}
	if err := s.LayAPI(ctx); err != nil {
		return "", err
	}
	return nats, s.LayKind(ctx)
}

// MintArguments are the flags of a mint server beside the other parts.
func (s *Sandbox) MintArguments(nats string) []string {
	certificate, key := s.MintCertificate()
	host, port := split(s.mintAddress)
	return []string{"--kubeconfig=" + s.serviceAccountKubeconfig("mint", 0), "--nats=" + nats, "--bind-address=" + host, "--secure-port=" + port,
		"--tls-cert-file=" + certificate, "--tls-private-key-file=" + key}
}

// RestartAll starts what RunAll started once more, after stopping it if it runs, and waits until every kube-apiserver
// serves its API again: one that looked meanwhile answers 503 until it looks again.
func (s *Sandbox) RestartAll(ctx context.Context, mintlog *process.Process) error {
	if err := mintlog.Restart(ctx); err != nil {
		return err
	}
	return s.LayAPI(ctx)
}

// Run starts a process of ours under the sandbox's discipline: its output in a file of its name among the logs, and it
// ends with the sandbox. Stop sends SIGTERM and waits, Kill sends SIGKILL, Restart starts it again with the same
// arguments. A path that is not absolute is below this module's folder.
func (s *Sandbox) Run(ctx context.Context, name, binary string, arguments ...string) (*process.Process, error) {
	return s.RunWith(ctx, process.Options{Name: name, Path: binary, Arguments: arguments})
}

// RunWith is Run with all options but the log.
func (s *Sandbox) RunWith(ctx context.Context, options process.Options) (*process.Process, error) {
	if !filepath.IsAbs(options.Path) {
		options.Path = filepath.Join(s.root, options.Path)
	}
	if _, err := os.Stat(options.Path); err != nil {
		return nil, fmt.Errorf("%s is missing: run \"make build\"", options.Path)
	}
	options.LogFile = s.path("logs", options.Name+".log")
	started, err := s.startProbed(ctx, options)
	if err != nil {
		return nil, err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.ours = append(s.ours, started)
	return started, nil
}
