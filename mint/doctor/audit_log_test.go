package doctor

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// test/suites/cluster takes these metrics from real pods.
func TestAuditLogCheck(t *testing.T) {
	sample := func(name, kind, source string, value int) string {
		return fmt.Sprintf("# TYPE mintlog_ingest_%[1]s %[2]s\nmintlog_ingest_%[1]s{source=%[3]q} %[4]d\n", name, kind, source, value)
	}
	missing := func(value int) string { return sample("missing", "gauge", "/a.log", value) }
	counters := func(bytes, failures int) string {
		return sample("read_bytes_total", "counter", "/a.log", bytes) + sample("read_failures_total", "counter", "/a.log", failures)
	}
	for name, c := range map[string]struct {
		metrics string
		verdict Verdict
		seen    string
	}{
		"a log that is read":             {missing(0) + counters(9, 0), OK, "follows /a.log"},
		"no new line since a restart":    {missing(0) + counters(0, 0), OK, "follows /a.log"},
		"a failure between reads":        {missing(0) + counters(1, 1), OK, "follows /a.log"},
		"a log that was never found":     {missing(1) + counters(0, 0), Fail, "finds no audit log at /a.log"},
		"a pattern without a match":      {sample("missing", "gauge", "/*.log", 1), Fail, "finds no audit log at /*.log"},
		"a log that has disappeared":     {missing(1) + counters(9, 0), Warn, "no longer finds"},
		"a file that may not be opened":  {missing(0) + counters(0, 1), Fail, "never been able to read"},
		"a directory that is not listed": {counters(0, 1), Fail, "never been able to read"},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, judgeAuditLogs(parseScrape("ingest", []byte(c.metrics), nil)), c.verdict, c.seen)
		})
	}
	for name, metrics := range map[string]string{"the webhook": "", "before the first attempt": counters(0, 0)} {
		t.Run(name+" is skipped", func(t *testing.T) {
			findings := judgeAuditLogs(parseScrape("ingest", []byte(metrics), nil))
			require.Len(t, findings, 1)
			assert.True(t, findings[0].Skipped)
		})
	}
	t.Run("of the components that --metrics names", func(t *testing.T) {
		ingest := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, missing(1)) }))
		defer ingest.Close()
		d := &Doctor{Options: Options{Metrics: []string{ingest.URL}}}
		expect(t, d.checkAuditLog(t.Context(), nil), Fail, "finds no audit log")
	})
	t.Run("unreadable metrics", func(t *testing.T) {
		expect(t, judgeAuditLogs(parseScrape("ingest", nil, errors.New("timeout"))), Warn, "cannot read the metrics")
	})
}
