package credential

import (
	"math"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/metrictest"
)

func TestHolderAndAge(t *testing.T) {
	written := minted.Add(30 * time.Minute)
	listed := func(s *corev1.Secret) {
		s.Annotations[annotation.DirectWrites] = annotation.EncodeWrites([]annotation.Write{{At: written, By: "eve"}})
	}
	for name, c := range map[string]struct {
		change         func(*corev1.Secret)
		by, lastChange string
		labels         string // the values of the password metric, by label name
		changed        time.Time
		operation      string
	}{
		"minted":          {nil, "jane", "60m", "Known postgres-orders.app  tenant-acme Minted jane", minted, "mint"},
		"earlier write":   {listed, "jane", "60m", "Known postgres-orders.app  tenant-acme Minted jane", minted, "mint"},
		"unattributed":    {withoutHistory, "", "60m", "Known postgres-orders.app Unattributed tenant-acme Minted <unattributed>", minted, "mint"},
		"overwritten":     {func(s *corev1.Secret) { writtenByHand("eve")(s); listed(s) }, "", "30m", "Unknown postgres-orders.app OutOfBand tenant-acme Minted eve", written, "write"},
		"without a time":  {writtenByHand(), "", "<unknown>", "Unknown postgres-orders.app OutOfBand tenant-acme Minted <by hand>", time.Time{}, "mint"},
		"a broken ledger": {func(s *corev1.Secret) { delete(s.Annotations, ledger.Annotation) }, "", "<unknown>", "Unknown postgres-orders.app BrokenLedger tenant-acme Unknown <unknown>", time.Time{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			v := viewer{now: func() time.Time { return minted.Add(time.Hour) }, retention: 24 * time.Hour}
			view := viewAt(time.Hour, c.change)
			assert.Equal(t, c.by, view.Status.Password.By)
			assert.Equal(t, c.changed.IsZero(), view.Status.Password.ChangedAt == nil)
			assert.Equal(t, c.lastChange, (&Storage{viewer: v}).lastChange(view))

			collect := func(userNames bool, metric string) map[string]float64 {
				registry := prometheus.NewRegistry()
				registry.MustRegister(&accountsCollector{secrets: func() []*corev1.Secret { return []*corev1.Secret{mintedSecret(c.change)} }, viewer: v, userNames: userNames})
				return metrictest.Gauges(t, registry, metric)
			}
			series := collect(true, "mintlog_credential_password_timestamp_seconds")
			require.Contains(t, series, c.labels)
			assert.True(t, series[c.labels] == float64(c.changed.Unix()) || c.changed.IsZero() && math.IsNaN(series[c.labels]), series)
			for labels := range collect(false, "mintlog_credential_password_timestamp_seconds") {
				assert.Regexp(t, ` $`, labels, "user names are opt-in")
			}
			if c.operation != "" {
				assert.Contains(t, collect(false, "mintlog_credential_last_change_timestamp_seconds"), "postgres-orders.app tenant-acme "+c.operation)
			}
		})
	}
}
