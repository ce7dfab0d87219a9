package credential

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestOverdueRotation(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	minted := func(days time.Duration) passwordAge {
		return passwordAge{State: v1alpha1.AgeKnown, Changed: now.Add(-days * day)}
	}
	revoked := func(days time.Duration) passwordAge {
		return passwordAge{State: v1alpha1.AgeNone, Changed: now.Add(-days * day)}
	}
	for name, c := range map[string]struct {
		own, partner  passwordAge
		keepsPrevious bool
		days          time.Duration
	}{
		"two days late":             {minted(32), revoked(32), false, 0},
		"three days late":           {minted(33), revoked(33), false, 3},
		"revoked":                   {revoked(90), minted(90), false, 0},
		"of unknown age":            {passwordAge{State: v1alpha1.AgeUnknown}, revoked(1), false, 0},
		"the switch never finishes": {minted(33), minted(0), false, 3},
		"kept, with a daily drift":  {minted(63), minted(32), true, 0},
		"kept for too long":         {minted(65), minted(0), true, 3},
		"the newer of two":          {minted(33), minted(63), true, 3},
		"the only one":              {minted(33), revoked(1), true, 3},
	} {
		t.Run(name, func(t *testing.T) {
			rotation := annotation.Rotation{Every: model.Duration(30 * day), KeepsPrevious: c.keepsPrevious}
			assert.Equal(t, c.days*day, overdueBy(rotation, c.own, c.partner, now))
		})
	}
}

func TestOverdueRotationOnAWeeklySchedule(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	weekly := annotation.Rotation{Every: model.Duration(30 * day), LongestPause: model.Duration(7 * day)}
	for age, overdue := range map[time.Duration]time.Duration{37: 0, 38: 0, 39: 9} {
		own := passwordAge{State: v1alpha1.AgeKnown, Changed: now.Add(-age * day)}
		assert.Equal(t, overdue*day, overdueBy(weekly, own, passwordAge{State: v1alpha1.AgeNone}, now), "after %d days", age)
	}
}

func TestDeclaredRotation(t *testing.T) {
	blue := inAccountSet(t, "Postgres", "rotated", "blue", "green")
	_, err := blue.serve(t, nil).mint(t, blue)
	require.NoError(t, err)
	_, err = blue.servers.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "annotate", "accountset", "rotated", "-n", blue.namespace,
		annotation.Rotations+`=[{"credentials": ["rotated.green", "rotated.blue"], "secret": "rotated-db", "every": "30d"}]`)
	require.NoError(t, err)

	now := time.Now()
	storage := &Storage{cluster: blue.cluster, viewer: viewer{now: func() time.Time { return now }}}
	registry := prometheus.NewRegistry()
	registry.MustRegister(rotationCollector{storage})
	series := func() map[string]float64 {
		return metrictest.Gauges(t, registry, "mintlog_credential_rotation_overdue_seconds")
	}
	wait.True(t, func() bool { return len(series()) > 0 }, "the annotation is cached")
	labels := blue.credential + " " + blue.namespace
	assert.Equal(t, map[string]float64{labels: 0}, series())
	view := storage.view(t.Context(), blue.live(t))
	assert.Equal(t, "rotated-db", view.Spec.TargetSecret)
	assert.NotContains(t, findingTypes(view), v1alpha1.FindingRotationOverdue)
	due := float64(view.Status.Password.At.Add(30 * 24 * time.Hour).Unix())
	assert.Equal(t, map[string]float64{labels + " rotated-db": due}, metrictest.Gauges(t, registry, "mintlog_credential_rotation_due_timestamp_seconds"))

	now = view.Status.Password.At.Add(33 * 24 * time.Hour)
	assert.Equal(t, map[string]float64{labels: 3 * 86400}, series())
	assert.Contains(t, findingTypes(storage.view(t.Context(), blue.live(t))), v1alpha1.FindingRotationOverdue)
}
