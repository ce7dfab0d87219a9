package doctor

import (
	"context"
	"crypto/ed25519"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// checkCoverage finds out how far the probes get, and which gaps are open. It leaves signatures to verify.
func (d *Doctor) checkCoverage(ctx context.Context, _ *cluster) []Finding {
	probing, gaps, err := d.readCoverage(ctx)
	if since, isUnlogged := d.unloggedSince(ctx); isUnlogged {
		return append(judgeGaps(gaps), warn("connect the audit log (docs/guides/install-without-an-audit-log.md#connect-the-log)",
			"mintlog has read no audit log since %s, so changes get no user names", since.UTC().Format(time.RFC3339)))
	}
	if err != nil && d.Archive != nil {
		return []Finding{warn("check that it exists, and that you may get it", "not checked: cannot read the %s ConfigMap: %s", coverage.ConfigMapName, words(err))}
	}
	return slices.Concat([]Finding{d.checkWatermark(ctx, probing)}, judgeReach(probing), judgeGaps(gaps))
}

func (d *Doctor) readLosses(ctx context.Context) (coverage.Records, error) {
	configMap, err := d.client.CoreV1().ConfigMaps(d.Identities.Namespace).Get(ctx, coverage.ConfigMapName, metav1.GetOptions{})
	if err != nil {
		return coverage.Records{}, err
	}
	return coverage.Decode(configMap.Data, configMap.Annotations)
}

// unloggedSince reports whether mintlog runs without an audit log. The coverage check warns of that, and no other one.
func (d *Doctor) unloggedSince(ctx context.Context) (time.Time, bool) {
	stored, _ := d.readLosses(ctx) // if it is unreadable, the checks expect a log
	return coverage.UnloggedSince(stored.Gaps)
}

// readCoverage returns the gaps that "mintlog gaps accept" lists, except those that the stream check reports.
func (d *Doctor) readCoverage(ctx context.Context) (probing coverage.Probing, gaps []gap.Gap, err error) {
	stored, err := d.readLosses(ctx)
	isInStreamCheck := func(g gap.Gap) bool { return d.Stream != nil && !coverage.IsHole(g) }
	return stored.Probing, slices.DeleteFunc(coverage.Assess(stored.Gaps, stored.Probing, d.now()).Acceptable(), isInStreamCheck), err
}

func (d *Doctor) checkWatermark(ctx context.Context, probing coverage.Probing) Finding {
	if d.Archive == nil {
		return warn("pass --victorialogs", "not checked: --victorialogs was not given")
	}
	marks, err := d.Archive.Watermarks(ctx, d.now(), func(ed25519.PublicKey) bool { return true })
	if err != nil {
		return warn("see the archive check", "not checked: cannot query the archive: %s", words(err))
	}
	return judgeCoverage(probing, marks.End(), d.now(), probing.Patience(d.AttributionDeadline))
}

// judgeReach says which kube-apiservers the probes speak for.
func judgeReach(probing coverage.Probing) []Finding {
	switch unreached := probing.Unreached(); {
	case probing.CopiedFrom.IsZero() || probing.Sent == 0: // the projector has not recorded it
		return nil
	case probing.Addresses == 0:
		return []Finding{warn("apply this release's RBAC, or pass --probe-address to the projector",
			"the projector may not get the kubernetes EndpointSlice, so it probes only one kube-apiserver")}
	case len(unreached) > 0:
		return []Finding{warn("allow the projector to connect to them, or correct its --probe-address",
			"these kube-apiservers do not answer probes, so nothing shows that their audit logs are read: %s", some(unreached))}
	}
	return []Finding{good("%d of %s answered the last probes", probing.Addresses-len(probing.UnansweredSince),
		counted(probing.Addresses, "kube-apiserver address", "kube-apiserver addresses"))}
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
