package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/ledger"
)

func TestSkippedChecks(t *testing.T) {
	scraping := func(metrics string) *Doctor {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, metrics) }))
		t.Cleanup(server.Close)
		return &Doctor{Options: Options{Metrics: []string{server.URL}}, now: doctor.now}
	}
	ingest, projector := scraping("mintlog_ingest_checkpoint_failures_total 0"), scraping("mintlog_projector_failures_total 0")
	justMinted := account("acme", "postgres-a", "one")
	justMinted.newest = ledger.Entry{ID: "x", Operation: ledger.Mint, At: now}
	justStarted := coverage.Probing{Series: now.Unix(), SentAt: now}

	for name, c := range map[string]struct {
		findings []Finding
		skipped  bool
		seen     string
	}{
		"no pods":                  {doctor.lookAtPods(t.Context(), &cluster{}), true, "no pods"},
		"no webhook sender":        {ingest.checkWebhookClients(t.Context(), nil), true, "audit webhook"},
		"metrics without ingest":   {projector.checkLogFormat(t.Context(), nil), true, "does not run ingest"},
		"metrics of ingest":        {ingest.checkLogFormat(t.Context(), nil), false, "no records in the wrong format"},
		"no probe has arrived yet": {[]Finding{judgeCoverage(justStarted, time.Time{}, now, time.Minute)}, true, "first probes"},
		"only a recent mint":       {doctor.lookAtHistories(t.Context(), &cluster{secrets: []secret{justMinted}}, nil), true, "older than " + settled.String()},
		"one part ran":             {[]Finding{skipped("first"), good("second"), skipped("third")}, false, "first"},
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, c.findings, OK, c.seen)
			assert.Equal(t, c.skipped, judged(name, c.findings).Skipped)
		})
	}
}
