// Package shippers tests the log shipper configurations of the manual against a real receiver and a real NATS. It runs
// the fluent-bit in PATH, if there is one. Vector is never run: its records are built as its sources build them.
package shippers

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// fluentBit is the program's path, or empty.
var fluentBit, _ = exec.LookPath("fluent-bit")

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	if fluentBit == "" {
		fmt.Println("NOT RUN: no fluent-bit in PATH, so only its configuration and record shapes are checked")
	}
	os.Exit(m.Run())
}

// read returns a file of the repository.
func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", path))
	require.NoError(t, err)
	return string(text)
}

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string always marshals
	return string(quoted)
}

// A consumer collects the identities of the events in the stream.
type consumer struct {
	stream *stream.Stream
	seen   []string
}

func openStream(t *testing.T, o stream.Options) *stream.Stream {
	t.Helper()
	o.MaxBytes, o.EvidenceBytes = 16<<20, 16<<20
	s, err := stream.Open(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() }) // the server may be gone
	return s
}

func (c *consumer) await(t *testing.T, events ...event.Event) {
	t.Helper()
	wait.For(t, func() error {
		messages, err := c.stream.Fetch(t.Context(), stream.ProjectorEvents, 1, time.Second)
		for _, m := range messages {
			c.seen = append(c.seen, m.Event.Identity())
			_ = m.Ack() // otherwise it is seen twice
		}
		for i, identity := range auditlog.Identities(events) {
			if !slices.Contains(c.seen, identity) {
				return fmt.Errorf("the stream lacks event %d of %d (last error: %v)", i+1, len(events), err)
			}
		}
		return nil
	})
}

// A receiver is "mintlog ingest webhook" with a NATS of its own.
type receiver struct {
	consumer
	*sandbox.AuditWebhook
	directory string // with its certificates
}

func startReceiver(t *testing.T, format string) *receiver {
	t.Helper()
	nats := natsserver.Start(t)
	r := &receiver{consumer: consumer{stream: openStream(t, stream.Options{URL: nats.URL()})}, directory: t.TempDir()}
	binary, err := process.Binary("mintlog")
	require.NoError(t, err)
	r.AuditWebhook, err = sandbox.NewAuditWebhook(r.directory)
	require.NoError(t, err)
	start(t, process.Options{Name: "mintlog", Path: binary, Ready: process.Listens(r.Address), Arguments: append([]string{
		"ingest", "webhook", "--nats=" + nats.URL(), "--metrics-address=", "--format=" + format, "--set-aside=" + t.TempDir(),
	}, r.Flags()...)})
	return r
}

// post sends a compressed body until it is not told to retry, as a shipper does.
func (r *receiver) post(t *testing.T, path, body string) {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", r.Kubeconfig)
	require.NoError(t, err)
	client, err := rest.HTTPClientFor(config)
	require.NoError(t, err)
	wait.For(t, func() error {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+r.Address+path, strings.NewReader(auditlog.Gzip(body)))
		require.NoError(t, err)
		request.Header.Set("Content-Encoding", "gzip")
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		reply, _ := io.ReadAll(response.Body)
		if response.StatusCode == http.StatusServiceUnavailable {
			return fmt.Errorf("503: %s", reply)
		}
		require.Equal(t, http.StatusOK, response.StatusCode, "%s", reply)
		return nil
	})
}

// start runs a program until the test ends, and shows its log if the test fails.
func start(t *testing.T, o process.Options) *process.Process {
	t.Helper()
	o.Directory = t.TempDir()
	o.LogFile = filepath.Join(o.Directory, "log")
	p, err := process.Start(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() {
		p.Kill()
		if log, _ := os.ReadFile(o.LogFile); t.Failed() {
			t.Logf("log of %s:\n%s", o.Name, log[max(0, len(log)-8<<10):])
		}
	})
	return p
}
