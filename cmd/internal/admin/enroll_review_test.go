package admin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
)

func TestLostGrantNeedsConsent(t *testing.T) {
	client := fake.NewClientset(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders.stored.account"}})
	for name, c := range map[string]struct {
		removed, answer      string
		asks, warns, refused bool
	}{
		"declared":       {"orders.declared", "n\n", true, true, true},
		"has a Secret":   {"orders.stored", "\n", true, true, true},
		"confirmed":      {"orders.declared", "y\n", true, true, false},
		"not a terminal": {"orders.declared", "", false, true, false},
		"unused":         {"orders.unused", "", true, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			review := &accountsReview{namespace: "shop"}
			review.checkRemoved(t.Context(), client, []string{c.removed}, []string{"orders.declared"})
			var printed strings.Builder
			err := review.present(t.Context(), strings.NewReader(c.answer), &printed, c.asks)
			assert.Equal(t, c.refused, err != nil, "%v", err)
			assert.Equal(t, c.warns, strings.Contains(printed.String(), "--accounts "+c.removed+" --add"))
		})
	}
}
