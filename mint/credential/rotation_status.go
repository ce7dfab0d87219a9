package credential

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
)

// A declaredRotation is a rotation as one of its two logins sees it.
type declaredRotation struct {
	annotation.Rotation
	own, partner *v1alpha1.Credential // partner is empty if it has no account Secret
}

// rotationOf returns the declared rotation of an account, or nil.
func (s *Storage) rotationOf(ctx context.Context, secret *corev1.Secret) *declaredRotation {
	application, _, _ := accountsecret.Split(secret.Name)
	release, found := s.cluster.Release(secret.Namespace, application)
	if !found {
		return nil
	}
	rotations, _ := annotation.ParseRotations(release.Rotations) // doctor reports an invalid one
	for _, r := range rotations {
		i := slices.Index(r.Credentials, strings.TrimSuffix(secret.Name, event.AccountSecretSuffix))
		if i < 0 {
			continue
		}
		declared := &declaredRotation{Rotation: r, partner: &v1alpha1.Credential{}}
		declared.own, _ = s.viewer.view(secret)
		if other, err := s.cluster.AccountSecret(ctx, secret.Namespace, secretName(r.Credentials[1-i])); err == nil {
			declared.partner, _ = s.viewer.view(other)
		}
		return declared
	}
	return nil
}

func (r *declaredRotation) overdue(now time.Time) time.Duration {
	return overdueBy(r.Rotation, ageOf(r.own), ageOf(r.partner), now)
}

// isPresentable reports whether the declaration, which a tenant writes, names only valid objects and this application's
// logins. Clients put those names into commands.
func (r *declaredRotation) isPresentable() bool {
	application, _, _ := accountsecret.SplitCredential(r.own.Name)
	for _, name := range r.Credentials {
		release, _, _ := accountsecret.SplitCredential(name)
		if release != application || len(validation.IsDNS1123Subdomain(name)) > 0 {
			return false
		}
	}
	target := r.Target(r.own.Namespace)
	isInvalid := func(name string) bool { return name != "" && len(validation.IsDNS1123Subdomain(name)) > 0 }
	return target.Name != "" && !slices.ContainsFunc([]string{target.Name, target.Namespace, target.NamespaceUID}, isInvalid)
}

// status returns what both logins show of their rotation, or nil.
func (r *declaredRotation) status() *v1alpha1.Rotation {
	if !r.isPresentable() {
		return nil
	}
	status := &v1alpha1.Rotation{Credentials: r.Credentials, Every: r.Every.String()}
	for _, c := range []*v1alpha1.Credential{r.own, r.partner} {
		age := ageOf(c)
		isNewer := status.RotatedAt == nil || age.Changed.After(status.RotatedAt.Time)
		if age.State != v1alpha1.AgeKnown || !isNewer {
			continue
		}
		status.Newer, status.RotatedAt = c.Name, new(metav1.NewMicroTime(age.Changed))
		status.DueAt = new(metav1.NewMicroTime(age.Changed.Add(time.Duration(r.Every))))
		status.RotatedBy, status.ImpersonatedBy = c.Status.Password.By, c.Status.Password.ImpersonatedBy
	}
	return status
}
