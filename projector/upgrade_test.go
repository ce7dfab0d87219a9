package projector

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestUpgradeCompletesAfterAnInterruptionAtEveryRequest(t *testing.T) {
	t.Parallel()
	for interruptAt := 1; interruptAt <= 4; interruptAt++ { // a read and a write for each of two accounts
		b := newBench(t)
		accounts := []*applicant{b.newAccount("postgres-orders.a"), b.newAccount("postgres-orders.b")}
		for _, a := range accounts {
			mint := a.operate("jane")
			book, err := ledger.Parse(a.secret().Annotations[ledger.Annotation])
			require.NoError(t, err)
			format1Key := fmt.Sprintf("%x", sha256.Sum256([]byte("entry/"+book.Account+"/2")))
			_, err = b.stream.Evidence().Put(t.Context(), format1Key, encode([]event.Event{mint}), 0)
			require.NoError(t, err)
		}
		// upgrade is one run of a process, which stops before the given API request.
		upgrade := func(stopAt int) (requests int, err error) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			config := rest.CopyConfig(b.projector)
			config.Wrap(func(next http.RoundTripper) http.RoundTripper {
				return sandbox.RoundTripper(func(r *http.Request) (*http.Response, error) {
					if requests++; requests == stopAt {
						stop()
						return nil, ctx.Err()
					}
					return next.RoundTrip(r)
				})
			})
			loop := New(Options{Stream: b.stream, Client: kubernetes.NewForConfigOrDie(config).CoreV1(), Own: own, Log: b.logger()})
			err = loop.recomputeHistories(ctx, map[target]bool{})
			return requests, err
		}
		_, err := upgrade(interruptAt)
		require.Error(t, err)
		_, err = upgrade(0)
		require.NoError(t, err)
		for _, a := range accounts {
			assert.Equal(t, []string{"jane"}, a.names())
		}
		requests, err := upgrade(0)
		require.NoError(t, err)
		assert.Equal(t, len(accounts), requests, "a later start reads each account and writes none")
	}
}

func TestDirectWritesAcrossRollback(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, during []string // the users who write before and during the rollback; "mint" is a mint
		want           []string
	}{
		"first write":         {nil, []string{"eve"}, []string{"eve"}},
		"another user":        {[]string{"ivan"}, []string{"eve"}, []string{"eve", "ivan"}},
		"the same user":       {[]string{"eve"}, []string{"eve"}, []string{"eve", "eve"}},
		"a mint, and a write": {[]string{"ivan", "olga"}, []string{"mint", "eve"}, []string{"eve", "olga", "ivan"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			a := b.newAccount("postgres-orders.app")
			loop := New(Options{Stream: b.stream, Client: kubernetes.NewForConfigOrDie(b.projector).CoreV1(), Own: own, Log: b.logger()})
			change := func(user string) event.Event {
				if user == "mint" {
					return a.operate("jane")
				}
				a.update(b.admin, func(s *corev1.Secret) { s.Data["password"] = []byte(newID(t)) })
				return a.writeOf(user, annotatedWith(event.PasswordWrittenAnnotation))
			}
			require.NoError(t, loop.recomputeHistories(t.Context(), map[target]bool{}))
			for _, user := range c.before {
				require.NoError(t, loop.project(t.Context(), target{a.namespace, a.credential}, []*stream.Message{{Event: change(user)}}))
			}
			for _, user := range c.during {
				a.keepAsRelease030(loop, change(user))
			}

			require.NoError(t, loop.recomputeHistories(t.Context(), map[target]bool{}))
			var listed []string
			for _, w := range annotation.ParseWrites(a.secret().Annotations[annotation.DirectWrites]) {
				listed = append(listed, w.By)
			}
			assert.Equal(t, c.want, listed)
		})
	}
}

// keepAsRelease030 adds an event to the evidence as 0.3.0 does: of the direct writes, it keeps only each user's newest
// since the last operation.
func (a *applicant) keepAsRelease030(loop *Loop, fresh event.Event) {
	secret := a.secret()
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	require.NoError(a.t, err)
	account := targetOf(fresh).of(secret, book)
	require.NoError(a.t, loop.update(a.t.Context(), account.key(), func(value []byte) []byte {
		known, _ := decode(value) // empty at first
		events := account.readable(append(known, fresh))
		writes := account.outOfBand(events, own)
		return encode(append(writes, slices.DeleteFunc(events, func(e event.Event) bool { return account.isDirectWrite(e, own) })...))
	}))
}
