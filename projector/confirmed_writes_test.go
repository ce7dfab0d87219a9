package projector

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/stream"
)

func TestCopyOfConfirmedWrites(t *testing.T) {
	t.Parallel()
	newLoop := func(b *bench) *Loop {
		return New(Options{Stream: b.stream, Client: kubernetes.NewForConfigOrDie(b.projector).CoreV1(), Own: own, Log: b.logger()})
	}
	overwrite := func(t *testing.T, loop *Loop, a *applicant) {
		a.update(a.admin, func(s *corev1.Secret) { s.Data["password"] = []byte("direct") })
		written := a.writeOf("eve", annotatedWith(event.PasswordWrittenAnnotation))
		require.NoError(t, loop.project(t.Context(), target{a.namespace, a.credential}, []*stream.Message{{Event: written}}))
	}
	t.Run("is renewed", func(t *testing.T) {
		b := newBench(t)
		loop, a := newLoop(b), b.newAccount("postgres-orders.app")
		overwrite(t, loop, a)
		key := a.folded().confirmedWritesKey()
		value, _, err := b.stream.Evidence().Get(t.Context(), key)
		require.NoError(t, err)
		assert.True(t, loop.isCurrentEvidence(t.Context(), key, value))
	})
	t.Run("does not hold up the history if the bucket is full", func(t *testing.T) {
		b := newBench(t)
		require.NoError(t, b.stream.Close())
		b.evidence, b.directory = 50_000, t.TempDir()
		b.openStream()
		loop, a := newLoop(b), b.newAccount("postgres-orders.app")
		require.NoError(t, loop.project(t.Context(), target{a.namespace, a.credential}, []*stream.Message{{Event: a.operate("jane")}}))
		for size, n := 8192, 0; size > 0; n++ {
			if _, err := b.stream.Evidence().Put(t.Context(), fmt.Sprint(n), make([]byte, size), 0); err != nil {
				require.ErrorIs(t, err, stream.ErrFull)
				size /= 2
			}
		}
		overwrite(t, loop, a)
		assert.Equal(t, []string{"eve"}, a.history().Writers)

		require.NoError(t, newLoop(b).recomputeHistories(t.Context(), map[target]bool{}))
		assert.Equal(t, []string{"eve"}, a.history().Writers, "after a restart")
		listed := annotation.ParseWrites(a.secret().Annotations[annotation.DirectWrites])
		require.Len(t, listed, 1, "after a restart")
		assert.Equal(t, "eve", listed[0].By)

		a.update(a.admin, func(s *corev1.Secret) { s.Annotations[history.Annotation] = "" })
		require.NoError(t, newLoop(b).recomputeHistories(t.Context(), map[target]bool{}))
		assert.Equal(t, []string{"jane"}, a.names()[:1], "a restart recomputes a history that names no writer")
		assert.Equal(t, listed, annotation.ParseWrites(a.secret().Annotations[annotation.DirectWrites]))
	})
}
