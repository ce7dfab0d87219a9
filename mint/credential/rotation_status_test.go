package credential

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestRotationStatus(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2026, 3, 20, 12, 0, 0, 0, time.UTC)
	login := func(name, origin, user string, age time.Duration) *v1alpha1.Credential {
		c := &v1alpha1.Credential{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}}
		at := metav1.NewMicroTime(now.Add(-age))
		c.Status.Password = v1alpha1.PasswordStatus{Origin: origin, At: &at, By: user}
		return c
	}
	declare := func(secret string, own, partner *v1alpha1.Credential) *declaredRotation {
		rotation := annotation.Rotation{Credentials: []string{"orders.blue", "orders.green"}, Secret: secret, Every: model.Duration(30 * day)}
		return &declaredRotation{Rotation: rotation, own: own, partner: partner}
	}
	blue := login("orders.blue", v1alpha1.OriginMinted, "alice", 40*day)
	green := login("orders.green", v1alpha1.OriginMinted, "bob", 10*day)

	t.Run("both logins show the newer one", func(t *testing.T) {
		status := declare("shop/orders-db", blue, green).status()
		require.NotNil(t, status)
		assert.Equal(t, status, declare("shop/orders-db", green, blue).status())
		assert.Equal(t, "orders.green", status.Newer)
		assert.Equal(t, "bob", status.RotatedBy)
		assert.Equal(t, now.Add(20*day), status.DueAt.Time)

		row := &v1alpha1.Credential{Spec: v1alpha1.CredentialSpec{TargetSecret: "shop/orders-db"}}
		row.Status.Rotation = status
		storage := &Storage{viewer: viewer{now: func() time.Time { return now }}}
		assert.Equal(t, []any{"shop/orders-db", "orders.green", "10d", "bob", "2026-04-09"}, storage.rotationCells(row))
	})
	t.Run("a later revoke is not a rotation", func(t *testing.T) {
		revoked := login("orders.blue", v1alpha1.OriginRevoked, "alice", day)
		assert.Equal(t, "orders.green", declare("orders-db", revoked, green).status().Newer)
	})
	t.Run("nothing is due before the first mint", func(t *testing.T) {
		status := declare("orders-db", login("orders.blue", v1alpha1.OriginRevoked, "", day), &v1alpha1.Credential{}).status()
		assert.Equal(t, &v1alpha1.Rotation{Credentials: []string{"orders.blue", "orders.green"}, Every: "30d"}, status)
	})
	t.Run("a tenant's text never reaches a command", func(t *testing.T) {
		for _, secret := range []string{"", "a;b", "$(id)/db", "shop/db@`id`"} {
			assert.Nil(t, declare(secret, blue, green).status(), secret)
		}
		for _, partner := range []string{"orders.a b", "billing.green"} {
			rotation := declare("orders-db", blue, green)
			rotation.Credentials[1] = partner
			assert.Nil(t, rotation.status(), partner)
		}
	})
}
