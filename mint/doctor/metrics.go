package doctor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	corev1 "k8s.io/api/core/v1"
)

const (
	scrapeTimeout   = 5 * time.Second // a NetworkPolicy may drop the connection silently
	maxMetricsBytes = 64 << 20
	// recentMismatch is how long a record in the wrong format keeps the log-format check failing.
	recentMismatch = time.Hour
)

// A scrape holds the metrics of one component.
type scrape struct {
	target   string
	families map[string]*dto.MetricFamily
	err      error
}

func parseScrape(target string, text []byte, err error) scrape {
	if err != nil {
		return scrape{target: target, err: err}
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	return scrape{target, families, err}
}

func scrapeURL(ctx context.Context, address string) scrape {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return scrape{target: "--metrics", err: errors.New("must be a URL")} // err would quote a password in it
	}
	target := request.URL.Redacted()
	response, err := (&http.Client{Timeout: scrapeTimeout}).Do(request)
	if err != nil {
		return scrape{target: target, err: err}
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return scrape{target: target, err: errors.New(response.Status)}
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetricsBytes))
	return parseScrape(target, text, err)
}

func (d *Doctor) scrapeURLs(ctx context.Context) []scrape {
	scrapes := make([]scrape, len(d.Metrics))
	var running sync.WaitGroup
	for i, address := range d.Metrics {
		running.Go(func() { scrapes[i] = scrapeURL(ctx, address) })
	}
	running.Wait()
	return scrapes
}

func (d *Doctor) scrapeIngestPods(ctx context.Context, pods []corev1.Pod) []scrape {
	return d.scrapePods(ctx, pods, "ingest", "all")
}

// scrapePods reads the metrics of the pods that run one of the subcommands, through kube-apiserver's pod proxy.
func (d *Doctor) scrapePods(ctx context.Context, pods []corev1.Pod, subcommands ...string) []scrape {
	ctx, cancel := context.WithTimeout(ctx, scrapeTimeout)
	defer cancel()
	var scrapes []scrape
	for _, pod := range pods {
		container := pod.Spec.Containers[0]
		port := slices.IndexFunc(container.Ports, func(p corev1.ContainerPort) bool { return p.Name == "metrics" })
		isWanted := slices.ContainsFunc(subcommands, func(subcommand string) bool { return runs(pod, subcommand) })
		if port < 0 || pod.DeletionTimestamp != nil || !isWanted {
			continue
		}
		text, err := d.client.CoreV1().Pods(pod.Namespace).ProxyGet("http", pod.Name, fmt.Sprint(container.Ports[port].ContainerPort), "metrics", nil).DoRaw(ctx)
		scrapes = append(scrapes, parseScrape("pod "+pod.Name, text, err))
	}
	return scrapes
}

func (s scrape) runsIngest() bool {
	for name := range s.families {
		if strings.HasPrefix(name, "mintlog_ingest_") {
			return true
		}
	}
	return false
}

func (s scrape) unreadable() Finding {
	return warn("forward its metrics port with kubectl port-forward, and pass the URL with --metrics", "cannot read the metrics of %s: %s", s.target, words(s.err))
}

// scrapeIngest returns the metrics of ingest, or the finding that says why there are none.
func (d *Doctor) scrapeIngest(ctx context.Context, c *cluster) ([]scrape, []Finding) {
	scrapes := d.scrapeURLs(ctx)
	if len(scrapes) == 0 {
		if err := c.the(listPods); err != nil {
			return nil, []Finding{unseen(err, listPods)}
		}
		scrapes = d.scrapeIngestPods(ctx, c.pods)
	}
	if len(scrapes) == 0 {
		return nil, []Finding{skipped("ingest runs in no pod of the chart, and --metrics was not given")}
	}
	return scrapes, nil
}

func (d *Doctor) checkLogFormat(ctx context.Context, c *cluster) []Finding {
	scrapes, findings := d.scrapeIngest(ctx, c)
	for _, s := range scrapes {
		findings = append(findings, judgeLogFormat(s, d.now()))
	}
	return findings
}

func judgeLogFormat(s scrape, now time.Time) Finding {
	if s.err != nil {
		return s.unreadable()
	}
	if !s.runsIngest() {
		return skipped(s.target + " does not run ingest")
	}
	for _, name := range []string{"mintlog_ingest_wrong_format_timestamp_seconds", "mintlog_ingest_webhook_wrong_format_timestamp_seconds"} {
		for _, metric := range s.families[name].GetMetric() {
			if last := time.Unix(int64(metric.GetGauge().GetValue()), 0); now.Sub(last) < recentMismatch {
				return fail("run mintlog ingest check on a sample to identify its format, and configure that format (docs/reference/log-formats.md)",
					"%s received records that do not match the configured log format, most recently at %s", s.target, last.UTC().Format(time.RFC3339))
			}
		}
	}
	return good("%s reports no records in the wrong format", s.target)
}

func (d *Doctor) checkVersions(ctx context.Context, _ *cluster) []Finding {
	var findings []Finding
	for _, s := range d.scrapeURLs(ctx) {
		version := "a version before v0.3.0"
		for _, metric := range s.families["mintlog_build_info"].GetMetric() {
			for _, label := range metric.GetLabel() {
				if label.GetName() == "version" {
					version = label.GetValue()
				}
			}
		}
		switch {
		case s.err != nil:
			findings = append(findings, s.unreadable())
		case s.families["mintlog_ingest_fluentbit_chunks_total"] != nil:
			findings = append(findings, skipped(s.target+" is the Fluent Bit plugin, which does not report its version"))
		case version != d.Version:
			findings = append(findings, warn("run the same version of all components and this command", "%s runs %s, and this command is %s", s.target, version, d.Version))
		default:
			findings = append(findings, good("%s runs %s", s.target, version))
		}
	}
	return findings
}
