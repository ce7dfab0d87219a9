// Package logrotation holds the test that ingest loses nothing while a real kube-apiserver writes and rotates its audit
// log and ingest is killed.
package logrotation

import (
	"context"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/streamtest"
)

const (
	backups = 20       // rotated files that kube-apiserver keeps
	padding = 80 << 10 // bytes by which a request makes its line long
)

// house is a cluster whose audit log is 1 MB long, and comes by its files and by the webhook into one stream, and by
// its files alone into another.
type house struct {
	t *testing.T
	*sandbox.Sandbox
	both, alone  *reader
	files, again *process.Process // follow the files into both and into alone
	webhook      *process.Process // receives into both
	mints        []mint
}

// A mint was answered with a password.
type mint struct {
	id         string // the audit id
	began, got time.Time
}

func open(t *testing.T) *house {
	t.Helper()
	h := &house{t: t}
	h.both, h.alone = h.openStream(), h.openStream()
	webhook, err := sandbox.NewAuditWebhook(t.TempDir())
	require.NoError(t, err)
	h.Sandbox = sandbox.Open(t, sandbox.Options{
		Apiservers: 1, AuditLogMaxMegabytes: 1, AuditLogMaxBackups: backups,
		ExtraAPIServerFlags: []string{
			"--audit-log-compress",
			"--audit-webhook-config-file=" + webhook.Kubeconfig,
			"--audit-webhook-batch-max-wait=100ms",
			"--audit-webhook-batch-max-size=100", // of lines that long, more are a body beyond the receiver's limit
			"--audit-webhook-initial-backoff=1s",
		},
	})
	state := t.TempDir()
	h.webhook = h.run("webhook", append([]string{"ingest", "webhook", "--nats=" + h.both.url, "--set-aside=" + filepath.Join(state, "set-aside")}, webhook.Flags()...)...)
	h.files = h.run("files", "ingest", "--nats="+h.both.url, "--state="+filepath.Join(state, "files"), "--audit-log="+h.AuditLog(0))
	// By a pattern, which must not take the rotated files for logs.
	pattern := filepath.Join(filepath.Dir(filepath.Dir(h.AuditLog(0))), "*", "*.log")
	h.again = h.run("again", "ingest", "--nats="+h.alone.url, "--state="+filepath.Join(state, "again"), "--audit-log="+pattern)
	h.serveMint(t.Context())
	return h
}

func (h *house) run(name string, arguments ...string) *process.Process {
	h.t.Helper()
	started, err := h.Run(h.t.Context(), name, h.Binary(), append(arguments, "--metrics-address=")...)
	require.NoError(h.t, err)
	return started
}

func (h *house) serveMint(ctx context.Context) {
	h.t.Helper()
	kubeconfig, err := h.ServiceAccountKubeconfig(ctx, "mint", 0)
	require.NoError(h.t, err)
	certificate, key := h.MintCertificate()
	host, port, err := net.SplitHostPort(h.MintAddress())
	require.NoError(h.t, err)
	h.run("mint", "mint", "--kubeconfig="+kubeconfig, "--bind-address="+host, "--secure-port="+port,
		"--tls-cert-file="+certificate, "--tls-private-key-file="+key)
	require.NoError(h.t, h.LayDefinition(ctx))
	_, err = h.InstallRelease(ctx, sandbox.TenantAcme, "Postgres", "orders", sandbox.Values(sandbox.Users(150)...))
	require.NoError(h.t, err)
	require.NoError(h.t, h.LayAPI(ctx))
}

// mint mints a password of an account that is declared, under an audit id of its own. No account takes more than twenty in quick
// succession.
func (h *house) mint() {
	h.t.Helper()
	m := mint{id: uuid.NewString(), began: time.Now()}
	_, err := h.Mint(h.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: fmt.Sprintf("postgres-orders.u%d/mint", len(h.mints)/15), AuditID: m.id})
	require.NoError(h.t, err)
	m.got = time.Now()
	h.mints = append(h.mints, m)
}

// rotated counts the log's rotations: it remembers the names that it has seen.
type rotated map[string]bool

func (r rotated) look(log string) int {
	found, _ := filepath.Glob(strings.TrimSuffix(log, ".log") + "-*") // the pattern is well formed: no error
	for _, path := range found {
		r[strings.TrimSuffix(path, ".gz")] = true
	}
	return len(r)
}

// A reader reads a stream as the projector does, and tells events by their identities.
type reader struct {
	*stream.Stream
	url    string
	events map[string]map[string]string // by what was done under which audit id: identities, with what source came first
}

func (h *house) openStream() *reader {
	h.t.Helper()
	r := &reader{url: natsserver.Start(h.t).URL(), events: map[string]map[string]string{}}
	r.Stream = streamtest.Open(h.t, stream.Options{URL: r.url, MaxBytes: 256 << 20, EvidenceBytes: 16 << 20})
	return r
}

// What an answered mint leaves in the log.
const (
	asked    = "RequestReceived create mint"
	answered = "ResponseComplete create mint"
	stored   = "ResponseComplete write"
)

func done(e *event.Event) string {
	if e.IsWrite() {
		return string(e.Stage) + " write"
	}
	return string(e.Stage) + " " + e.Verb + " " + e.ObjectRef.Subresource
}

// read takes everything that has come.
func (r *reader) read(ctx context.Context) error {
	for _, consumer := range []stream.Consumer{stream.ProjectorEvents, stream.ProjectorUnanswered, stream.ProjectorIntents} {
		for {
			messages, err := r.Fetch(ctx, consumer, 500, 100*time.Millisecond)
			if err != nil {
				return err
			}
			for _, m := range messages {
				key := m.Event.AuditID + " " + done(&m.Event)
				if r.events[key] == nil {
					r.events[key] = map[string]string{}
				}
				r.events[key][m.Event.Identity()] = m.Event.Source
				if err := m.Ack(); err != nil {
					return err
				}
			}
			if len(messages) == 0 {
				break
			}
		}
	}
	return nil
}

// missing are what of the mints has not come.
func (r *reader) missing(mints []mint) (missing []mint) {
	for _, m := range mints {
		for _, what := range []string{asked, answered, stored} {
			if len(r.events[m.id+" "+what]) == 0 {
				missing = append(missing, m)
				break
			}
		}
	}
	return missing
}

// twice are what the projector would take for two events.
func (r *reader) twice() (twice []string) {
	for key, identities := range r.events {
		if len(identities) > 1 {
			twice = append(twice, fmt.Sprint(key, slices.Collect(maps.Keys(identities))))
		}
	}
	return twice
}

// sources are what came first with the events.
func (r *reader) sources() map[string]int {
	sources := map[string]int{}
	for _, identities := range r.events {
		for _, source := range identities {
			sources[source]++
		}
	}
	return sources
}

// explained reports whether a mint lies in one of the gaps altogether.
func explained(m mint, gaps []gap.Gap) bool {
	return slices.ContainsFunc(gaps, func(g gap.Gap) bool { return !m.began.Before(g.From) && !m.got.After(g.End()) })
}
