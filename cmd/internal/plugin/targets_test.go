package plugin

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestUnlessSwitchedNeedsEvidence(t *testing.T) {
	s := newServer(t)
	s.answers["GET /api/v1/namespaces/tenant-acme/secrets"] = refuses(apierrors.NewForbidden(v1alpha1.Resource("secrets"), "", errors.New("no rule")))
	r := s.command(t, "mint", "postgres-orders.app", "--yes", "--unless-switched")
	assert.Equal(t, exitRefused, r.code, r.err)
	assert.Len(t, s.requests(), 1, "nothing is minted")
}
