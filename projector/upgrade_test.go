package projector

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/sandbox"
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
		assert.Zero(t, requests, "a completed upgrade is not repeated")
	}
}
