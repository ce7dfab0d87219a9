package credential

import (
	"math"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// accountsCollector tells, at every scrape and from the cache, what the views of all accounts say: an operation that
// bypassed the log wakes nobody, so it is looked for. It names users only if userNames is set. It makes a view anew
// only where it may say something else than at the scrape before.
type accountsCollector struct {
	secrets   func() []*corev1.Secret
	viewer    viewer
	userNames bool

	mu   sync.Mutex
	seen map[*corev1.Secret]account // by what the cache holds: it replaces what changes
}

// An account is what is counted of a view, and until when that holds if nothing is written.
type account struct {
	origin                 string
	findings, attributions []string
	inGaps                 int // of the Unattributed findings
	changed                time.Time
	age                    passwordAge
	findingTypes, user     string
	operation              string // that changed the password last
	until                  time.Time
}

var (
	findingsMetric = prometheus.NewDesc("mintlog_findings",
		"Findings on the accounts of the enrolled namespaces, by type.", []string{"type"}, nil)
	inGapsMetric = prometheus.NewDesc("mintlog_unattributed_in_gaps",
		"Unattributed findings whose operation also has a Gap finding: its user is not known yet.", nil, nil)
	attributionsMetric = prometheus.NewDesc("mintlog_attributions",
		"Operations in the histories of the enrolled namespaces, by attribution.", []string{"attribution"}, nil)
	accountsMetric = prometheus.NewDesc("mintlog_accounts",
		"Accounts of the enrolled namespaces, by password origin.", []string{"origin"}, nil)
	lastChangeMetric = prometheus.NewDesc("mintlog_credential_last_change_timestamp_seconds",
		"When the password of an account last changed, and by which operation: create, migrate, mint, revoke, or write for a direct write.",
		[]string{"namespace", "credential", "operation"}, nil)
	passwordMetric = prometheus.NewDesc("mintlog_credential_password_timestamp_seconds",
		"When the stored password last changed, or NaN if that is unknown. age is Known, Unknown (it may be older) or None (revoked or never issued). user is empty without --metrics-user-names.",
		[]string{"namespace", "credential", "origin", "age", "findings", "user"}, nil)
)

// Describe sends the metrics that Collect sends.
func (c *accountsCollector) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- findingsMetric
	descriptions <- inGapsMetric
	descriptions <- attributionsMetric
	descriptions <- accountsMetric
	descriptions <- lastChangeMetric
	descriptions <- passwordMetric
}

// Collect counts what the views of all account Secrets in the cache say.
func (c *accountsCollector) Collect(metrics chan<- prometheus.Metric) {
	findings := counts(history.FindingUnattributed, history.FindingMismatch, history.FindingConflict, history.FindingSkewed,
		history.FindingUncommitted, history.FindingOutOfBand, history.FindingRestored, history.FindingBrokenLedger, history.FindingGap)
	attributions := counts(history.AuditLog, history.Platform, history.Pending, history.Unattributed, history.Expired)
	origins := counts(v1alpha1.OriginNotIssued, v1alpha1.OriginMigrated, v1alpha1.OriginMinted, v1alpha1.OriginRevoked)
	c.mu.Lock()
	defer c.mu.Unlock()
	now, secrets := c.viewer.now(), c.secrets()
	seen := make(map[*corev1.Secret]account, len(secrets))
	inGaps := 0
	for _, secret := range secrets {
		a, ok := c.seen[secret]
		if !ok || !now.Before(a.until) {
			view, _ := c.viewer.view(secret)
			a = summarize(view, now, c.viewer.pendingFor())
			if c.userNames {
				a.user = by(view)
			}
		}
		seen[secret] = a
		origins[a.origin]++
		inGaps += a.inGaps
		for _, f := range a.findings {
			findings[f]++
		}
		for _, word := range a.attributions {
			attributions[word]++
		}
		name := strings.TrimSuffix(secret.Name, event.AccountSecretSuffix)
		if a.operation != "" {
			metrics <- prometheus.MustNewConstMetric(lastChangeMetric, prometheus.GaugeValue, unixSeconds(a.changed), secret.Namespace, name, a.operation)
		}
		metrics <- prometheus.MustNewConstMetric(passwordMetric, prometheus.GaugeValue, unixSeconds(a.age.Changed),
			secret.Namespace, name, a.origin, a.age.State, a.findingTypes, a.user)
	}
	c.seen = seen
	send(metrics, findingsMetric, findings)
	metrics <- prometheus.MustNewConstMetric(inGapsMetric, prometheus.GaugeValue, float64(inGaps))
	send(metrics, attributionsMetric, attributions)
	send(metrics, accountsMetric, origins)
}

// summarize counts a view. What is pending in it will not be for ever, and what is unattributed may expire at any time, or
// come to lie in a gap.
func summarize(view *v1alpha1.Credential, now time.Time, deadline time.Duration) account {
	a := account{origin: view.Status.Password.Origin, age: ageOf(view), until: now.AddDate(1, 0, 0)}
	if len(view.Status.Findings) > 0 {
		a.findingTypes, a.inGaps = findingTypes(view), countInGaps(view.Status.Findings)
	}
	for _, f := range view.Status.Findings {
		a.findings = append(a.findings, f.Type)
	}
	for i, o := range view.Status.History {
		if i == 0 {
			a.changed, a.operation = o.At.Time, strings.ToLower(o.Operation)
			if a.age.Overwritten && !a.age.Changed.IsZero() {
				a.changed, a.operation = a.age.Changed, "write"
			}
		}
		a.attributions = append(a.attributions, o.Attribution)
		switch settled := o.At.Add(deadline); {
		case o.Attribution == v1alpha1.AttributionUnattributed:
			a.until = now
		case o.Attribution == v1alpha1.AttributionNotLogged && a.until.Sub(now) > deadline: // its gap may end before it
			a.until = now.Add(deadline)
		case o.Attribution == v1alpha1.AttributionPending && settled.Before(a.until):
			a.until = settled
		}
	}
	return a
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return math.NaN()
	}
	return float64(t.UnixMicro()) / 1e6
}

// initSeries exports the operation metrics before the first operation, which increase() would otherwise miss.
func (m *minter) initSeries() *minter {
	for _, operation := range []ledger.Operation{ledger.Mint, ledger.Revoke} {
		m.seconds.WithLabelValues(string(operation))
		for _, code := range []string{"201", "400", "403", "404", "409", "422", "429", "500", "503", "504"} {
			m.total.WithLabelValues(string(operation), code)
		}
	}
	return m
}

// counts begins at 0 for each word, so that an alert sees it rise.
func counts[Word ~string](words ...Word) map[string]float64 {
	counts := map[string]float64{}
	for _, w := range words {
		counts[string(w)] = 0
	}
	return counts
}

func send(metrics chan<- prometheus.Metric, metric *prometheus.Desc, counts map[string]float64) {
	for label, count := range counts {
		metrics <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, count, label)
	}
}
