package plugin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
)

// deliver is the command of a pipeline, whose output is thrown away.
func deliver(ctx context.Context, t *testing.T, s *server, kms *wiretest.Server) result {
	r := s.inContext(ctx, t, terminal{in: strings.NewReader(""), nowhere: true},
		"mint", "postgres-orders.app", "--if-origin=NotIssued", "--to-kms="+kms.Address+"/tenant-acme?env=prod")
	assert.Empty(t, r.out)
	assert.NotContains(t, r.err, made)
	return r
}

func TestAPasswordGoesIntoTheKMSOnceAndNobodySeesIt(t *testing.T) {
	s, kms := holding(t, "NotIssued"), wiretest.Start(t)
	r := deliver(t.Context(), t, s, kms)
	require.Equal(t, exitOK, r.code, r.err)
	assert.Contains(t, r.err, "Nobody has seen it")
	password, _ := kms.Value("/tenant-acme", "prod", "postgres-orders.app")
	assert.Equal(t, made, password)
	operation, _ := kms.Value("/tenant-acme", "prod", "postgres-orders.app.id")
	assert.Equal(t, id, operation)

	c := credential()
	c.Status.Password.Origin, c.Status.History[0].ID = "Minted", id
	s.answers["GET "+app] = sends(200, c)
	calls := kms.Calls()
	r = deliver(t.Context(), t, s, kms)
	require.Equal(t, exitOK, r.code, r.err)
	assert.Contains(t, r.err, "Nothing was changed")
	assert.Len(t, s.mints(), 1)
	assert.Equal(t, calls+2, kms.Calls(), "two reads, and nothing written")
}

func TestNothingIsMintedForAKMSThatWouldNotTakeIt(t *testing.T) {
	f := func(answer *wiretest.Answer, code int) {
		t.Helper()
		s, kms := holding(t, "NotIssued"), wiretest.Start(t)
		kms.Meddle(func(r wiretest.Request) *wiretest.Answer {
			if r.Op == wiretest.Put {
				return answer
			}
			return nil
		})
		r := deliver(t.Context(), t, s, kms)
		assert.Equal(t, code, r.code, r.err)
		assert.Contains(t, r.err, "Nothing was changed")
		assert.Empty(t, s.mints())
	}
	f(wiretest.Forbidden, exitRefused)
	f(wiretest.Failure, exitLater)
	f(wiretest.Cut, exitLater)
}

func TestAPasswordThatTheKMSDoesNotTakeIsToBeMintedOver(t *testing.T) {
	s, kms := holding(t, "NotIssued"), wiretest.Start(t)
	ctx, cancel := context.WithCancel(t.Context()) // as the end of its patience does, or of its pod
	mint := s.answers["POST "+app+"/mint"]
	s.answers["POST "+app+"/mint"] = func(w http.ResponseWriter, r *http.Request) {
		kms.Meddle(func(wiretest.Request) *wiretest.Answer { cancel(); return wiretest.Failure })
		mint(w, r)
	}
	r := deliver(ctx, t, s, kms)
	assert.Equal(t, exitConflict, r.code, r.err)
	over := "kubectl credentials mint postgres-orders.app --if-id "
	assert.Contains(t, r.err, over+id+" --to-kms '"+kms.Address+"/tenant-acme?env=prod'")

	kms.Meddle(nil)
	c := credential()
	c.Status.Password.Origin = "Minted"
	s.answers["GET "+app] = sends(200, c)
	r = deliver(t.Context(), t, s, kms)
	assert.Equal(t, exitConflict, r.code, "the pipeline's next run: %s", r.err)
	assert.Contains(t, r.err, over+c.Status.History[0].ID)
	assert.Len(t, s.mints(), 1)
}

func TestAPasswordThatAnotherRunHasJustPutIntoTheKMSIsEnough(t *testing.T) {
	s, kms := holding(t, "NotIssued"), wiretest.Start(t) // the view is a moment behind
	kms.Set("/tenant-acme", "prod", "postgres-orders.app.id", []byte(id))
	kms.Set("/tenant-acme", "prod", "postgres-orders.app", []byte(made))
	s.answers["POST "+app+"/mint"] = func(w http.ResponseWriter, r *http.Request) {
		c := credential()
		c.Status.Password.Origin, c.Status.History[0].ID = "Minted", id
		s.answers["GET "+app] = sends(200, c)
		refuses(apierrors.NewConflict(schema.GroupResource{Resource: "credentials"}, "postgres-orders.app", errors.New("another mint came first")))(w, r)
	}
	r := deliver(t.Context(), t, s, kms)
	require.Equal(t, exitOK, r.code, r.err)
	assert.Contains(t, r.err, "Nothing was changed")
}

// alreadyInKMS is a minted account whose current password the KMS holds.
func alreadyInKMS(t *testing.T) (*server, *wiretest.Server) {
	kms := wiretest.Start(t)
	kms.Set("/tenant-acme", "prod", "postgres-orders.app", []byte("previous"))
	kms.Set("/tenant-acme", "prod", "postgres-orders.app.id", []byte(credential().Status.History[0].ID))
	return holding(t, "Minted"), kms
}

func mintToKMS(t *testing.T, s *server, address, flag string) result {
	return s.inContext(t.Context(), t, terminal{in: strings.NewReader(""), nowhere: true}, "mint", "postgres-orders.app", flag, "--to-kms="+address+"/tenant-acme?env=prod")
}

func TestToKMSRotatesOnceWhenAFlagAsksForIt(t *testing.T) {
	for _, flag := range []string{"--yes", "--if-origin=Minted", "--if-id=" + credential().Status.History[0].ID} {
		s, kms := alreadyInKMS(t)
		r := mintToKMS(t, s, kms.Address, flag)
		require.Equal(t, exitOK, r.code, r.err)
		assert.Len(t, s.mints(), 1, flag)
		password, _ := kms.Value("/tenant-acme", "prod", "postgres-orders.app")
		assert.Equal(t, made, password, flag)
	}
}

func TestToKMSFailsIfARotationsPreconditionIsNotMet(t *testing.T) {
	s, kms := alreadyInKMS(t)
	s.answers["POST "+app+"/mint"] = refuses(apierrors.NewConflict(schema.GroupResource{Resource: "credentials"}, "postgres-orders.app", errors.New("precondition id")))
	for _, flag := range []string{"--if-id=stale", "--if-origin=Revoked"} {
		assert.Equal(t, exitConflict, mintToKMS(t, s, kms.Address, flag).code, flag)
	}
}

func TestToKMSNoticesADeletedPassword(t *testing.T) {
	s, kms := alreadyInKMS(t)
	kms.Set("/tenant-acme", "prod", "postgres-orders.app", nil)
	r := deliver(t.Context(), t, s, kms)
	assert.Equal(t, exitConflict, r.code, r.err)
	assert.Contains(t, r.err, "the KMS does not have it")
	assert.Empty(t, s.mints())
}

func TestToKMSSendsNothingInCleartextWhenTLSIsAskedFor(t *testing.T) {
	for scheme, flag := range map[string]string{"https": "--yes", "zap": "--require-tls"} {
		t.Run(scheme, func(t *testing.T) {
			s, plain := holding(t, "NotIssued"), wiretest.Start(t, wiretest.OnDefaultPort)
			r := mintToKMS(t, s, scheme+"://"+plain.Address, flag)
			assert.Equal(t, exitLater, r.code, r.err)
			assert.Contains(t, r.err, "over TLS")
			assert.Zero(t, plain.Calls())
			assert.Empty(t, s.mints())
		})
	}
}
