package doctor

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/coverage"
)

// checkCoverage finds out how far the probes get. It leaves signatures, and holes in the past, to verify.
func (d *Doctor) checkCoverage(ctx context.Context, _ *cluster) []Finding {
	if d.Archive == nil {
		return []Finding{warn("pass --victorialogs", "not checked: --victorialogs was not given")}
	}
	configMap, err := d.client.CoreV1().ConfigMaps(d.Identities.Namespace).Get(ctx, coverage.ConfigMapName, metav1.GetOptions{})
	var probing coverage.Probing
	if err == nil {
		err = json.Unmarshal([]byte(cmp.Or(configMap.Data[coverage.ProbingKey], "{}")), &probing)
	}
	if err != nil {
		return []Finding{warn("check that it exists, and that you may get it", "not checked: cannot read the %s ConfigMap: %s", coverage.ConfigMapName, words(err))}
	}
	patience := probing.Patience(d.AttributionDeadline)
	marks, err := d.Archive.Watermarks(ctx, d.now().Add(-patience), func(ed25519.PublicKey) bool { return true })
	if err != nil {
		return []Finding{warn("see the archive check", "not checked: cannot query the archive: %s", words(err))}
	}
	return []Finding{judgeCoverage(probing, marks.End(), d.now(), patience)}
}

func judgeCoverage(probing coverage.Probing, watermark, now time.Time, patience time.Duration) Finding {
	const pipeline = "follow docs/alerts.md, MintlogWatermarkStale: the audit policy must log patches of Secrets, and the archiver's --own-user must include the projector's username"
	state, report := "time since then is not covered", fail
	if probing.RequiredFrom.IsZero() { // an upgrade must not fail a check that passed before
		state, report = "coverage is unproven", warn
	}
	ago := func(at time.Time) time.Duration { return max(now.Sub(at), 0).Round(time.Second) }
	switch {
	case probing.Series == 0:
		return warn("check that the projector runs, and upgrade it to 0.5.0 or later", "coverage is unproven: the projector has sent no probes")
	case ago(watermark) < patience:
		return good("a probe got through the audit log to the archive %s ago", ago(watermark))
	case ago(probing.SentAt) >= patience:
		return report("check the projector's pod and its log", "the projector sent its last probe %s ago: %s", ago(probing.SentAt), state)
	case watermark.IsZero() && ago(time.Unix(probing.Series, 0)) < patience:
		return skipped("the first probes are on their way to the archive")
	case watermark.IsZero():
		return report(pipeline, "none of the probes since %s has reached the archive: %s", time.Unix(probing.Series, 0).UTC().Format(time.RFC3339), state)
	}
	return report(pipeline, "probes are sent, but the last one that reached the archive is %s old: %s", ago(watermark), state)
}
