package plugin

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestUnknownAPI(t *testing.T) {
	credentials := v1alpha1.Resource(v1alpha1.CredentialResource)
	status := func(details *metav1.StatusDetails) error {
		return &apierrors.StatusError{ErrStatus: metav1.Status{Code: http.StatusNotFound, Reason: metav1.StatusReasonNotFound, Details: details}}
	}
	const notServed = "This cluster does not serve"
	for name, c := range map[string]struct {
		err  error
		hint string
	}{
		"plain text":                  {apierrors.NewGenericServerResponse(http.StatusNotFound, "get", credentials, "a.b", "404 page not found", 0, true), notServed},
		"a Status without details":    {status(nil), notServed},
		"a Status with empty details": {status(&metav1.StatusDetails{}), notServed},
		"an unknown credential":       {apierrors.NewNotFound(credentials, "a.b"), "List credentials"},
	} {
		t.Run(name, func(t *testing.T) {
			failure := call{namespace: "shop"}.failed(c.err)
			assert.Equal(t, exitNotFound, failure.code)
			assert.Contains(t, failure.hint, c.hint)
		})
	}
}
