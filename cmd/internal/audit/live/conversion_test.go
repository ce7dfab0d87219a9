package live

import (
	"testing"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestAccountConversion(t *testing.T) {
	t.Run("the previous password may still be in effect", func(t *testing.T) {
		for state, want := range map[string]bool{
			v1alpha1.EngineApplied: false, v1alpha1.EngineUnknown: false, v1alpha1.EnginePending: true, v1alpha1.EngineFailed: true,
		} {
			var c v1alpha1.Credential
			c.Status.Engine = &v1alpha1.EngineStatus{State: state}
			assert.Equal(t, want, accountOf(&c).NotApplied, state)
		}
		var c v1alpha1.Credential
		assert.False(t, accountOf(&c).NotApplied)
		c.Status.Password.Waiting = "the release is suspended"
		assert.True(t, accountOf(&c).NotApplied)
	})
	t.Run("an account that is being deleted", func(t *testing.T) {
		var c v1alpha1.Credential
		assert.NotNil(t, accountOf(&c).ForJoin())
		c.DeletionTimestamp = &metav1.Time{}
		assert.True(t, accountOf(&c).Deleting)
	})
}
