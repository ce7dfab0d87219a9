package rotation

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const (
	refusalConfirmed = "The engine refuses the old password."
	refusalUnchecked = "cannot check that the engine refuses"
)

// A refusalRecorder is an engine without a status that records which passwords it is asked to refuse.
type refusalRecorder struct {
	*namespace
	asked  []string
	during func() error
}

func (r *refusalRecorder) checked(o *Options) {
	o.LoginCheck = func(v1alpha1.CredentialSpec) (LoginFunc, error) {
		return func(context.Context, string) error { return nil }, nil
	}
	o.RefusalCheck = func(spec v1alpha1.CredentialSpec) (LoginFunc, error) {
		return func(_ context.Context, password string) error {
			credential := "orders." + spec.Username
			assert.Equal(r.t, passwordFor(credential, r.accounts[credential].revision-1), password, "it must be the password that was just revoked")
			r.asked = append(r.asked, spec.Username)
			return r.during()
		}, nil
	}
}

func TestRefusalCheck(t *testing.T) {
	run := func(name string, test func(*testing.T, *refusalRecorder)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &refusalRecorder{namespace: newNamespace(t), during: func() error { return nil }}
				r.engineState = v1alpha1.EngineUnknown
				test(t, r)
			})
		})
	}
	interrupt := func(r *refusalRecorder, writes int) {
		ctx, cancel := context.WithCancel(r.t.Context())
		defer cancel()
		r.afterWrite = func(string) {
			if writes--; writes == 0 {
				cancel()
			}
		}
		require.Error(r.t, r.run(ctx, scheduled("orders", r.checked)))
	}
	// The writes are claim, mint, publish, restart, removal of the rollback and revoke.
	for writes := 1; writes <= 6; writes++ {
		run(fmt.Sprint("resumed after write ", writes), func(t *testing.T, r *refusalRecorder) {
			interrupt(r, writes)
			require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, func(o *Options) { o.IfOlder = 0 })))
			assert.Contains(t, r.output, "Revoked orders.green")
			assert.Contains(t, r.output, refusalConfirmed)
			assert.NotContains(t, r.secrets["orders-db"].Data, rollbackKey)
		})
	}
	for name, request := range map[string]func(*Options){"switch": func(*Options) {}, "abort": abort, "leak": leakedGreen} {
		run("each retry fails while the old password works: "+name, func(t *testing.T, r *refusalRecorder) {
			interrupt(r, 4)
			r.during = func() error { return errors.New("still accepted") }
			for range 3 {
				require.EqualError(t, r.run(t.Context(), scheduled("orders", r.checked, request)), "still accepted")
				assert.NotContains(t, r.output, "Revoked")
			}
			r.during = func() error { return nil }
			require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, request)))
			assert.Contains(t, r.output, refusalConfirmed)
			assert.NotContains(t, r.secrets["orders-db"].Data, rollbackKey)
		})
	}
	run("the password kept for the check cannot be restored", func(t *testing.T, r *refusalRecorder) {
		interrupt(r, 5)
		assert.ErrorIs(t, r.run(t.Context(), scheduled("orders", r.checked, abort)), ErrInvalid)
	})
	run("a run without a check finishes with a warning", func(t *testing.T, r *refusalRecorder) {
		interrupt(r, 6)
		require.NoError(t, r.run(t.Context(), scheduled("orders", func(o *Options) { o.IfOlder = 0 })))
		assert.Contains(t, r.output, refusalUnchecked)
		assert.NotContains(t, r.secrets["orders-db"].Data, rollbackKey)
	})
	run("a conflict causes no second failed login", func(t *testing.T, r *refusalRecorder) {
		r.during = func() error {
			r.edit("orders-db", func(*corev1.Secret) {})
			return nil
		}
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked)))
		assert.Equal(t, []string{"green"}, r.asked)
	})
	run("abort", func(t *testing.T, r *refusalRecorder) {
		interrupt(r, 4)
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, func(o *Options) { o.Abort = true })))
		assert.Equal(t, []string{"blue"}, r.asked)
	})
	run("leaked", func(t *testing.T, r *refusalRecorder) {
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, leakedGreen)))
		assert.Equal(t, []string{"green"}, r.asked)
		assert.NotContains(t, r.output, "Warning")
	})
	run("a failed login check locks nobody out", func(t *testing.T, r *refusalRecorder) {
		openServer := func(o *Options) {
			o.LoginCheck = func(v1alpha1.CredentialSpec) (LoginFunc, error) {
				return func(context.Context, string) error { return errors.New("admits anyone") }, nil
			}
		}
		require.EqualError(t, r.run(t.Context(), scheduled("orders", openServer, leakedGreen)), "admits anyone")
		assert.Empty(t, r.lockedOut())
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, leakedGreen)))
		assert.Equal(t, []string{"green"}, r.asked)
	})
	run("an edited password proves nothing", func(t *testing.T, r *refusalRecorder) {
		r.edit("orders-db", func(s *corev1.Secret) { s.Data = secretData("green", "a-password-that-never-worked") })
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, leakedGreen)))
		assert.Contains(t, r.output, refusalUnchecked)
	})
	run("nothing is revoked", func(t *testing.T, r *refusalRecorder) {
		require.NoError(t, r.run(t.Context(), scheduled("orders", r.checked, noRestart)))
		assert.Empty(t, r.asked)
	})
	for state, warns := range map[string]bool{v1alpha1.EngineUnknown: true, v1alpha1.EngineApplied: false} {
		run("settle alone, "+state, func(t *testing.T, r *refusalRecorder) {
			r.engineState = state
			settle := func(o *Options) { o.Settle = time.Millisecond }
			require.NoError(t, r.run(t.Context(), scheduled("orders", settle)))
			assert.Equal(t, warns, strings.Contains(r.output, "Warning: --settle checks nothing"), r.output)
			assert.Equal(t, warns, strings.Contains(r.output, refusalUnchecked), r.output)
			require.NoError(t, r.run(t.Context(), scheduled("orders", settle, notDue)))
			assert.NotContains(t, r.output, "Warning")
		})
	}
}

// The refusal of an older password would confirm a revoke that has not happened.
func TestSavedPasswordOfARevoke(t *testing.T) {
	for savedID, want := range map[string]string{"previous": "saved", "older": ""} {
		t.Run(savedID, func(t *testing.T) {
			seen := &observation{secret: &corev1.Secret{}, rollback: rollback{RevokingID: savedID, Revoking: []byte("saved")}}
			seen.Target.Previous.ID = "previous"
			s := &switcher{known: map[passwordKey]string{}}
			s.rememberPasswords(seen)
			assert.Equal(t, want, s.known[keyOf(seen.Target.Previous)])
		})
	}
}
