package shippers

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A node is a directory that stands for the paths in a Fluent Bit configuration.
type node string

func (n node) path(name string) string { return filepath.Join(string(n), name) }

// configure writes a configuration file, with the node's paths and further replacements.
func (n node) configure(t *testing.T, name, text string, replacements ...string) {
	t.Helper()
	for _, directory := range []string{"/fluent-bit/etc", "/fluent-bit/plugins", "/var/log/audit/kube", "/var/lib/fluent-bit"} {
		replacements = append(replacements, directory, string(n))
	}
	require.NoError(t, os.WriteFile(n.path(name), []byte(strings.NewReplacer(replacements...).Replace(text)), 0o600))
}

func (n node) log(t *testing.T, lines ...string) {
	t.Helper()
	file, err := os.OpenFile(n.path("audit.log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	defer file.Close()
	_, err = file.WriteString(strings.Join(lines, "\n") + "\n")
	require.NoError(t, err)
}

func (n node) start(t *testing.T, environment ...string) *process.Process {
	t.Helper()
	return start(t, process.Options{Name: "fluent-bit", Path: fluentBit, Arguments: []string{"-c", n.path("fluent-bit.conf")}, Environment: environment})
}

func TestFluentBitHTTPOutput(t *testing.T) {
	const stamp = "2026-05-04T08:00:00.000000001Z"
	events := auditlog.Mints(time.Now(), 0, 2)
	lines := []string{auditlog.Line(events[0], quote(strings.Repeat("x", 20<<10))), auditlog.Line(events[1], "")}
	documented := codeBlock(t, "docs/reference/audit-delivery.md", "ini")
	for _, setting := range []string{`Retry_Limit +no_limits`, `storage.type +filesystem`, `Format +json\n`, `Compress +gzip`} {
		assert.Regexp(t, setting, documented)
	}
	for name, c := range map[string]struct {
		format, input string
		file          []string
		records       []string // what Fluent Bit 5.1.1 makes of file, without the date
	}{
		"lines":  {"log", "", lines, []string{`{"log":` + quote(lines[0]) + "}", `{"log":` + quote(lines[1]) + "}"}},
		"parsed": {"plain", "Parser audit", lines, lines},
		"container output": {
			"log", "multiline.parser cri",
			[]string{stamp + " stdout P " + lines[0][:16<<10], stamp + " stdout F " + lines[0][16<<10:], stamp + " stdout F " + lines[1]},
			[]string{`{"stream":"stdout","_p":"P","log":` + quote(lines[0]) + "}", `{"stream":"stdout","_p":"F","log":` + quote(lines[1]) + "}"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := startReceiver(t, c.format)
			if fluentBit == "" {
				r.post(t, regexp.MustCompile(`URI +(\S+)`).FindStringSubmatch(documented)[1], "["+strings.Join(c.records, ",")+"]")
				r.await(t, events...)
				return
			}
			n := node(t.TempDir())
			host, port, err := net.SplitHostPort(r.Address)
			require.NoError(t, err)
			n.configure(t, "parsers.conf", read(t, "deploy/fluentbit/parsers.conf"))
			n.configure(t, "fluent-bit.conf", documented, "[SERVICE]\n", "[SERVICE]\n    Parsers_File "+n.path("parsers.conf")+"\n",
				"[INPUT]\n", "[INPUT]\n    "+c.input+"\n", "mintlog-ingest.mintlog.svc", host, "9443", port,
				"/etc/mintlog/serving-ca.crt", filepath.Join(r.directory, "server.ca"), "/etc/mintlog", r.directory)
			n.log(t, c.file...)
			n.start(t)
			r.await(t, events...)
		})
	}
}

func TestFluentBitPlugin(t *testing.T) {
	shipped := read(t, "deploy/fluentbit/fluent-bit.conf")
	t.Run("configuration", func(t *testing.T) {
		assert.NotRegexp(t, `(?im)^ +(Parsers|Plugins)_File +[^/ ]`, shipped, "a reload is refused with a relative path")
		assert.NotRegexp(t, `(?im)^ +Workers +[^0 ]`, shipped, "a reload crashes with a worker")
		assert.NotRegexp(t, `(?im)^ +Exclude_Path`, shipped, "files that rotate while Fluent Bit is down would be lost")
		for _, variable := range regexp.MustCompile(`\$\{(\w+)\}`).FindAllStringSubmatch(shipped, -1) {
			assert.Contains(t, read(t, "deploy/fluentbit/README.md"), "`"+variable[1]+"`", "an unset variable can stop Fluent Bit")
		}
	})
	if fluentBit == "" {
		return
	}

	n := node(t.TempDir())
	build := exec.CommandContext(t.Context(), "go", "-C", "../../../cmd/fluentbit", "build", "-buildvcs=false", "-buildmode=c-shared", "-o", n.path("out_mintlog.so"), ".")
	build.Env = append(os.Environ(), "CGO_ENABLED=1")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)

	nats, logs := natsserver.StartGuarded(t), victorialogs.Start(t)
	openStream(t, stream.Options{URL: nats.URL(), NKeyFile: nats.Seed("STREAMS")})
	published := &consumer{stream: openStream(t, stream.Options{URL: nats.URL(), NKeyFile: nats.Seed("PROJECTOR"), Existing: true})}
	api, err := process.FreeAddress()
	require.NoError(t, err)
	_, apiPort, _ := net.SplitHostPort(api)
	logsHost, logsPort, _ := net.SplitHostPort(strings.TrimPrefix(logs.URL, "http://"))
	for _, name := range []string{"fluent-bit.conf", "parsers.conf", "plugins.conf"} {
		n.configure(t, name, read(t, "deploy/fluentbit/"+name), "0.0.0.0:9405", "127.0.0.1:0", "0.0.0.0", "127.0.0.1", "2020", apiPort)
	}

	var events []event.Event
	mint := func() {
		events = append(events, auditlog.Mint(time.Now(), len(events)))
		n.log(t, auditlog.Line(events[len(events)-1], ""))
	}
	awaitOwnPipeline := func() {
		wait.Equal(t, len(events), func() int { return len(victorialogs.Rows(t, logs.URL, "log_source:audit_log | uniq by (auditID)")) })
	}

	t.Log("NATS is down at startup, and holds up only mintlog's input")
	nats.Kill()
	mint()
	shipper := n.start(t, "NODE_NAME=node-1", "MINTLOG_NATS="+nats.URL(), "MINTLOG_NATS_CREDENTIALS="+nats.Seed("FLUENTBIT"),
		"VICTORIALOGS_HOST="+logsHost, "VICTORIALOGS_PORT="+logsPort)
	awaitOwnPipeline()
	wait.True(t, func() bool {
		log, _ := os.ReadFile(shipper.LogFile())
		require.NotContains(t, string(log), "headers not supported")
		return strings.Contains(string(log), "no connection to the stream")
	}, "the plugin has not reported the outage")
	require.NoError(t, nats.Restart(t.Context()))
	published.await(t, events...)

	t.Log("hot reloads")
	for reload := 1; reload <= 3; reload++ {
		require.NoError(t, syscall.Kill(shipper.PID(), syscall.SIGHUP))
		wait.For(t, func() error {
			require.True(t, shipper.Running(), "Fluent Bit died in reload %d", reload)
			response, err := http.Get("http://" + api + "/api/v2/reload")
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if reply, _ := io.ReadAll(response.Body); !strings.Contains(string(reply), fmt.Sprintf(`"hot_reload_count":%d`, reload)) {
				return fmt.Errorf("reload %d has not finished: %s", reload, reply)
			}
			return nil
		})
		mint()
		published.await(t, events...)
		awaitOwnPipeline()
	}

	t.Log("the log rotates twice while Fluent Bit is down")
	require.NoError(t, shipper.Stop())
	for rotation := range 2 {
		mint()
		require.NoError(t, os.Rename(n.path("audit.log"), n.path(fmt.Sprintf("audit-2026-05-04T08-00-0%d.000.log", rotation))))
	}
	mint()
	require.NoError(t, shipper.Restart(t.Context()))
	published.await(t, events...)
	awaitOwnPipeline()
}
