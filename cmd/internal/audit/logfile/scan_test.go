package logfile

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var start = time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC)

func scanInput(t testing.TB, path string, o Options) (Result, []event.Event) {
	t.Helper()
	var events []event.Event
	o.Selection, o.Event = &Selection{Words: []string{"secrets", event.Resource}, Match: ingest.SecretRequests.Matches}, func(e event.Event, _ string) { events = append(events, e) }
	results, err := Scan(t.Context(), []Input{{Path: path}}, o)
	require.NoError(t, err)
	return *results[0], events
}

func scanText(t testing.TB, text string) (Result, []event.Event) {
	return scanInput(t, Stdin, Options{Stdin: strings.NewReader(text)})
}

// forged is an event that a client puts into a request body.
func forged() string {
	e := auditlog.Mint(start, 999)
	e.User.Username = "framed"
	return auditlog.Line(e, "")
}

func TestEveryShapeGivesExactlyItsEvents(t *testing.T) {
	bodies := []string{"", "", forged(), `{"items":[` + forged() + `],"message":` + forged() + `}`, auditlog.CloudWatch([]string{forged()}),
		`{"a":"\\","a":"}]\""}`, `"` + strings.Repeat("x", 50<<10) + `"`}
	utf16 := func(text string) string {
		text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.TrimPrefix(text, "\ufeff"))
		return text
	}
	path := filepath.Join(t.TempDir(), "log")
	for _, shape := range auditlog.Shapes() {
		for seed := range uint64(12) {
			random := rand.New(rand.NewPCG(seed, 5))
			events := auditlog.Mints(start, 0, 1+random.IntN(8))
			var lines []string
			for _, e := range events {
				lines = append(lines, auditlog.Line(e, bodies[random.IntN(len(bodies))]))
			}
			save := []func(string) string{strings.Clone, strings.TrimSpace, auditlog.Gzip, utf16}[seed%4]
			require.NoError(t, os.WriteFile(path, []byte(save(shape.Wrap(lines))), 0o600))
			r, got := scanInput(t, path, Options{sectionSize: 1 + random.Int64N(4000)})
			name := fmt.Sprintf("%s, seed %d", shape.Name, seed)
			require.NoError(t, r.Err, name)
			require.Equal(t, shape.Format, r.Shape.Format.String(), name)
			require.ElementsMatch(t, auditlog.Identities(events), auditlog.Identities(got), name)
			require.Zero(t, r.Unreadable, name)
			require.Equal(t, []time.Time{events[0].StageTimestamp, events[len(events)-1].StageTimestamp}, []time.Time{r.First, r.Last}, name)
		}
	}
}

func TestShapesAreDetectedInLogsLongerThanTheHead(t *testing.T) {
	events := auditlog.Mints(start, 0, 1400)
	lines := auditlog.Lines(events...)
	for _, shape := range auditlog.Shapes() {
		r, got := scanText(t, shape.Wrap(lines))
		require.Equal(t, len(events), len(got), shape.Name)
		require.Zero(t, r.Unreadable, shape.Name)
	}
}

func TestTruncationIsReportedAndNeverTurnsABodyIntoAnEvent(t *testing.T) {
	first, carrier := auditlog.Line(auditlog.Mint(start, 0), ""), auditlog.Line(auditlog.Mint(start, 1), forged())
	cutAfterBody := carrier[:strings.Index(carrier, forged())+len(forged())]
	for _, shape := range auditlog.Shapes() {
		whole := shape.Wrap([]string{first, carrier})
		texts := []string{whole[:len(whole)-200]}
		if !strings.HasPrefix(shape.Name, "indented") {
			texts = append(texts, shape.Wrap([]string{first, cutAfterBody}))
		}
		for _, text := range texts {
			r, got := scanText(t, text)
			require.Positive(t, r.Unreadable, shape.Name)
			for _, e := range got {
				require.Equal(t, "jane", e.User.Username, shape.Name)
			}
		}
	}
}

func TestADamagedFirstLineDoesNotHideTheRest(t *testing.T) {
	line := auditlog.Line(auditlog.Mint(start, 0), "")
	for _, damaged := range []string{line[:1], line[:10], line[:300], line[300:], "[root@host]# cat audit.log", `{"a":1}`, "\x00\x00\x00\x00"} {
		r, got := scanText(t, damaged+"\n"+line+"\n"+line+"\n")
		require.Len(t, got, 2, damaged)
		require.EqualValues(t, 1, r.Unreadable, damaged)
	}
}

func TestOtherFilesAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"I0504 08:00:00.000001       1 server.go:42] started\n":        "component's own log",
		`{"kind":"Event","apiVersion":"v1","involvedObject":{}}`:       "Kubernetes Events",
		"2026-05-04T08:00:00Z AUDIT: id=\"1\" stage=\"Panic\"\n":       "legacy audit format",
		"type=SYSCALL msg=audit(1777881600.000:7): arch=c000003e\n":    "auditd",
		"timestamp,message\n1,\"{\"\"kind\"\":\"\"Event\"\"}\"\n":      "CSV",
		`{"level":"info","message":"started"}`:                         "JSON without audit events",
		`"payload":` + forged():                                        "unsupported envelope",
		"2026-05-04T08:00:00Z stderr F " + forged() + "\n":             "the format cri, but",
		`{"logStream":"authenticator-1","message":` + forged() + "}\n": "the format cloudwatch, but",
		"<html>": "HTML", "\x7fELF\x02\x01": "binary data", "hello\n": "plain text",
	} {
		r, got := scanText(t, text)
		require.Empty(t, got)
		require.ErrorContains(t, r.NotAnAuditLog(), want)
	}
}

func TestGKEEntriesBecomeEvents(t *testing.T) {
	entry := func(verb, resource, status string) string {
		return `{"insertId":"i","operation":{"id":"7"},"timestamp":"2026-05-04T08:00:00Z","protoPayload":{"serviceName":"k8s.io",` +
			`"methodName":"io.k8s.core.v1.secrets.` + verb + `","resourceName":"` + resource + `","status":` + status +
			`,"authenticationInfo":{"principalEmail":"sam@example.com"},"requestMetadata":{"callerIp":"192.0.2.1"}}}`
	}
	_, got := scanText(t, "["+entry("get", "core/v1/namespaces/shop/secrets/db", "{}")+",\n"+entry("list", "core/v1/secrets", `{"code":7}`)+"]")
	require.Len(t, got, 2)
	require.Equal(t, event.Event{
		AuditID: "7", Stage: event.ResponseComplete, Verb: "get", User: event.User{Username: "sam@example.com"}, SourceIPs: []string{"192.0.2.1"},
		ObjectRef:      &event.ObjectRef{APIVersion: "v1", Resource: "secrets", Namespace: "shop", Name: "db"},
		ResponseStatus: &event.ResponseStatus{Code: 200}, RequestReceivedTimestamp: start, StageTimestamp: start,
	}, got[0])
	require.Equal(t, &event.ObjectRef{APIVersion: "v1", Resource: "secrets"}, got[1].ObjectRef)
	require.Equal(t, 403, got[1].ResponseStatus.Code)
}

func TestCancellingDoesNotWaitForStandardInput(t *testing.T) {
	stdin, writer := io.Pipe()
	defer writer.Close()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _, _ = writer.Write([]byte("{")); cancel() }()
	_, err := Scan(ctx, []Input{{Path: Stdin}}, Options{Stdin: stdin})
	require.ErrorIs(t, err, context.Canceled)
}

// FuzzScan holds that no input passes as a healthy, empty audit log.
func FuzzScan(f *testing.F) {
	for _, shape := range auditlog.Shapes() {
		f.Add(shape.Wrap([]string{forged()}))
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, _ := scanText(t, text)
		if r.Err == nil && len(r.Layers) == 0 && strings.TrimSpace(text) != "" {
			require.EqualValues(t, len(text), r.Bytes)
			require.True(t, r.Events > 0 || r.NotAnAuditLog() != nil)
		}
	})
}

func TestEventDelivery(t *testing.T) {
	for _, count := range []int{1, eventsPerDelivery, 2*eventsPerDelivery + 1} {
		for _, end := range []error{io.EOF, io.ErrUnexpectedEOF} {
			t.Run(fmt.Sprintf("%d events, then %v", count, end), func(t *testing.T) {
				events := auditlog.Mints(start, 0, count)
				var log strings.Builder
				for _, e := range events {
					log.WriteString(auditlog.Line(e, "") + "\n")
				}
				compressed := auditlog.Gzip(log.String())
				if end != io.EOF {
					compressed = compressed[:len(compressed)-4] // of the trailer
				}
				r, got := scanText(t, compressed)
				require.Equal(t, end != io.EOF, r.Err != nil, "%v", r.Err)
				require.ElementsMatch(t, auditlog.Identities(events), auditlog.Identities(got))
			})
		}
	}
}
