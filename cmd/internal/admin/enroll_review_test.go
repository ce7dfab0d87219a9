package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
)

func TestLostGrantWarning(t *testing.T) {
	client := fake.NewClientset(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders.stored.account"}})
	for removed, warns := range map[string]bool{"orders.declared": true, "orders.stored": true, "orders.unused": false} {
		t.Run(removed, func(t *testing.T) {
			review := &accountsReview{namespace: "shop"}
			review.checkRemoved(t.Context(), client, []string{removed}, []string{"orders.declared"})
			assert.Equal(t, warns, strings.Contains(strings.Join(review.warnings, "\n"), "--accounts "+removed+" --add"))
		})
	}
}
