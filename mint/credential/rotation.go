package credential

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
)

// graceOf allows for the wait until the schedule's next run, and for one more day.
func graceOf(r annotation.Rotation) time.Duration {
	const day = 24 * time.Hour
	return max(day, time.Duration(r.LongestPause)) + day
}

// rotationOf returns the declared rotation of an account, or nil, and how long its password is overdue.
func (s *Storage) rotationOf(ctx context.Context, secret *corev1.Secret) (rotation *annotation.Rotation, overdue time.Duration) {
	application, _, _ := accountsecret.Split(secret.Name)
	release, found := s.cluster.Release(secret.Namespace, application)
	if !found {
		return nil, 0
	}
	age := func(secret *corev1.Secret) passwordAge {
		view, _ := s.viewer.view(secret)
		return ageOf(view)
	}
	rotations, _ := annotation.ParseRotations(release.Rotations) // doctor reports an invalid one
	for _, r := range rotations {
		i := slices.Index(r.Credentials, strings.TrimSuffix(secret.Name, event.AccountSecretSuffix))
		if i < 0 {
			continue
		}
		var partner passwordAge
		if other, err := s.cluster.AccountSecret(ctx, secret.Namespace, secretName(r.Credentials[1-i])); err == nil {
			partner = age(other)
		}
		return &r, overdueBy(r, age(secret), partner, s.viewer.now())
	}
	return nil, 0
}

// overdueBy returns the time since a password was due, or 0 within the grace period. It judges each working password, so a
// switch that mints but never revokes is overdue too.
func overdueBy(r annotation.Rotation, own, partner passwordAge, now time.Time) time.Duration {
	if own.State == v1alpha1.AgeNone || own.Changed.IsZero() {
		return 0
	}
	due := own.Changed.Add(time.Duration(r.Every))
	isPrevious := partner.State != v1alpha1.AgeNone && partner.Changed.After(own.Changed)
	if r.KeepsPrevious && isPrevious {
		due = due.Add(time.Duration(r.Every)).Add(graceOf(r))
	}
	if late := now.Sub(due); late > graceOf(r) {
		return late
	}
	return 0
}

func (s *Storage) addRotation(ctx context.Context, secret *corev1.Secret, c *v1alpha1.Credential) {
	rotation, overdue := s.rotationOf(ctx, secret)
	if rotation == nil {
		return
	}
	c.Spec.TargetSecret = rotation.Secret
	if overdue > 0 {
		c.Status.Findings = append(c.Status.Findings, v1alpha1.Finding{
			Type:    v1alpha1.FindingRotationOverdue,
			Message: fmt.Sprintf("the password must be rotated every %s, and is %d days late", rotation.Every, overdue/(24*time.Hour)),
		})
	}
}

var rotationMetric = prometheus.NewDesc("mintlog_credential_rotation_overdue_seconds",
	"For a login with a declared rotation, the time since its password was due. It is 0 until that exceeds two days, or the longest pause of its schedule and one day.",
	[]string{"namespace", "credential"}, nil)

type rotationCollector struct{ storage *Storage }

func (rotationCollector) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- rotationMetric
}

func (c rotationCollector) Collect(metrics chan<- prometheus.Metric) {
	for _, secret := range c.storage.cluster.AllAccountSecrets() {
		if rotation, overdue := c.storage.rotationOf(context.Background(), secret); rotation != nil {
			name := strings.TrimSuffix(secret.Name, event.AccountSecretSuffix)
			metrics <- prometheus.MustNewConstMetric(rotationMetric, prometheus.GaugeValue, overdue.Seconds(), secret.Namespace, name)
		}
	}
}
