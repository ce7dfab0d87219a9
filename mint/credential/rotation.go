package credential

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// graceOf allows for the wait until the schedule's next run, and for one more day.
func graceOf(r annotation.Rotation) time.Duration {
	const day = 24 * time.Hour
	return max(day, time.Duration(r.LongestPause)) + day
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
	rotation := s.rotationOf(ctx, secret)
	if rotation == nil {
		return
	}
	c.Spec.TargetSecret = rotation.Target(secret.Namespace).String()
	c.Status.Rotation = rotation.status()
	if overdue := rotation.overdue(s.viewer.now()); overdue > 0 {
		c.Status.Findings = append(c.Status.Findings, v1alpha1.Finding{
			Type:    v1alpha1.FindingRotationOverdue,
			Message: fmt.Sprintf("the password must be rotated every %s, and is %d days late", rotation.Every, overdue/(24*time.Hour)),
		})
	}
}

var rotationMetric = prometheus.NewDesc("mintlog_credential_rotation_overdue_seconds",
	"For a login with a declared rotation, the time since its password was due. It is 0 until that exceeds two days, or the longest pause of its schedule and one day.",
	[]string{"namespace", "credential"}, nil)

var rotationDueMetric = prometheus.NewDesc("mintlog_credential_rotation_due_timestamp_seconds",
	"For a login with a declared rotation, when its pair is next due, or 0 if neither login has a minted password. The label target is spec.targetSecret.",
	[]string{"namespace", "credential", "target"}, nil)

type rotationCollector struct{ storage *Storage }

func (rotationCollector) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- rotationMetric
	descriptions <- rotationDueMetric
}

func (c rotationCollector) Collect(metrics chan<- prometheus.Metric) {
	for _, secret := range c.storage.cluster.AllAccountSecrets() {
		rotation := c.storage.rotationOf(context.Background(), secret)
		if rotation == nil {
			continue
		}
		namespace, name := secret.Namespace, rotation.own.Name
		metrics <- prometheus.MustNewConstMetric(rotationMetric, prometheus.GaugeValue, rotation.overdue(c.storage.viewer.now()).Seconds(), namespace, name)
		status := rotation.status()
		if status == nil {
			continue
		}
		var due int64
		if status.DueAt != nil {
			due = status.DueAt.Unix()
		}
		metrics <- prometheus.MustNewConstMetric(rotationDueMetric, prometheus.GaugeValue, float64(due), namespace, name, rotation.Target(namespace).String())
	}
}
