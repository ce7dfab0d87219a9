package doctor

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

func TestRejectedPodsFailWithTheRejection(t *testing.T) {
	failure := func(kind, name, message string, age time.Duration) corev1.Event {
		return corev1.Event{InvolvedObject: corev1.ObjectReference{Kind: kind, Name: name}, Message: message, LastTimestamp: metav1.NewTime(now.Add(-age))}
	}
	failures := []corev1.Event{
		failure("StatefulSet", "mintlog", "exceeded quota", time.Hour),
		failure("StatefulSet", "mintlog", `violates PodSecurity "baseline:latest"`, time.Minute),
		failure("ReplicaSet", "mintlog-mint-5d8f", "no service account", 0),
	}
	judge := func(kind, name string, ready int32) []Finding {
		return doctor.judgeWorkloads(&cluster{workloads: []workload{{kind, name, 2, ready, latestRejection(failures, kind, name)}}})
	}
	expect(t, judge("StatefulSet", "mintlog", 0), Fail, "0 of 2", "violates PodSecurity", "enforce=privileged")
	expect(t, judge("Deployment", "mintlog-mint", 1), Fail, "no service account", "describe deployment mintlog-mint")
	assert.Empty(t, judge("StatefulSet", "mintlog", 2))
}

func TestServingCertificateNeedsTrustNameAndLifetime(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	chain, err := presentedChain(t.Context(), server.Listener.Addr().String())
	require.NoError(t, err)
	bundle, expiry := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chain[0].Raw}), chain[0].NotAfter
	expect(t, []Finding{judgeChain(chain, bundle, "example.com", now)}, OK, "valid until")
	expect(t, []Finding{judgeChain(chain, bundle, "mint.mintlog.svc", now)}, Fail, "not valid for mint.mintlog.svc")
	expect(t, []Finding{judgeChain(chain, []byte(authority(t, "other", expiry)), "example.com", now)}, Fail, "unknown authority")
	expect(t, []Finding{judgeChain(chain, bundle, "example.com", expiry.Add(-time.Hour))}, Warn, "expires on")
	expect(t, []Finding{judgeCABundle("the CA", bundle, expiry.Add(time.Hour))}, Fail, "expired on")
	expect(t, []Finding{judgeCABundle("the CA", nil, now)}, Fail, "no certificate")
}

func TestMintServerClockIsComparedWithKubeAPIServer(t *testing.T) {
	for drift, verdict := range map[time.Duration]Verdict{0: OK, 2 * time.Second: OK, 4 * time.Second: Warn, time.Minute: Fail, -time.Minute: Fail} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			at := now
			if r.URL.Path == groupPath {
				at = at.Add(drift)
			}
			w.Header().Set("Date", at.Format(http.TimeFormat))
		}))
		d := Doctor{Options: Options{Config: &rest.Config{Host: server.URL}}, now: doctor.now, http: server.Client()}
		expect(t, d.checkClocks(t.Context(), nil), verdict, "the mint server")
		server.Close()
	}
}

func TestMetricsRevealWrongFormatAndVersionSkew(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const gauge = "mintlog_ingest_wrong_format_timestamp_seconds"
		fmt.Fprintf(w, "# TYPE %s gauge\n%[1]s{source=\"a\"} %d\nmintlog_build_info{version=\"v1.0.0\"} 1\n", gauge, now.Unix())
	}))
	d := Doctor{Options: Options{Metrics: []string{strings.Replace(server.URL, "//", "//user:hunter2@", 1)}, Version: "v1.0.0"}, now: doctor.now}
	expect(t, d.checkLogFormat(t.Context(), nil), Fail, "configured log format", "ingest check")
	expect(t, d.checkVersions(t.Context(), nil), OK, "v1.0.0")

	d.Version, d.now = "v1.1.0", func() time.Time { return now.Add(2 * time.Hour) }
	expect(t, d.checkLogFormat(t.Context(), nil), OK)
	expect(t, d.checkVersions(t.Context(), nil), Warn, "runs v1.0.0")

	server.Close()
	findings := d.checkLogFormat(t.Context(), nil)
	expect(t, findings, Warn, "cannot read the metrics")
	assert.NotContains(t, fmt.Sprint(findings), "hunter2")
}

func TestFluentBitPluginVersion(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "mintlog_ingest_fluentbit_chunks_total 9")
	}))
	defer server.Close()
	d := Doctor{Options: Options{Metrics: []string{server.URL}, Version: "v1.0.0"}, now: doctor.now}
	expect(t, d.checkVersions(t.Context(), nil), OK, "does not report its version")
}
