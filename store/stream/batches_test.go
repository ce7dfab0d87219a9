package stream

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestABatchHasItsPlaceBehindTheLastAndComesUntilItIsStored(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	_, _, err := s.LastBatch(t.Context())
	require.ErrorIs(t, err, ErrNotFound)
	_, err = s.StoredBatch(t.Context())
	require.ErrorIs(t, err, ErrNotFound)
	first, err := s.AppendBatch(t.Context(), []byte("first"), 0)
	require.NoError(t, err)
	_, err = s.AppendBatch(t.Context(), []byte("another"), 0)
	require.ErrorIs(t, err, ErrConflict)
	second, err := s.AppendBatch(t.Context(), []byte("second"), first)
	require.NoError(t, err)
	value, last, err := s.LastBatch(t.Context())
	require.NoError(t, err)
	assert.Equal(t, second, last)
	assert.Equal(t, "second", string(value))

	for _, want := range []string{"first", "second"} {
		b, err := s.NextBatch(t.Context(), time.Minute)
		require.NoError(t, err)
		assert.Equal(t, want, string(b.Value))
		require.NoError(t, b.Ack())
	}
	wait.Equal(t, "second", func() string {
		stored, _ := s.StoredBatch(t.Context())
		return string(stored)
	})
	none, err := s.NextBatch(t.Context(), 10*time.Millisecond)
	require.NoError(t, err)
	assert.Nil(t, none)
}

func TestNoMoreBatchesAreTakenThanTheStreamKeeps(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	last, taken := uint64(0), 0
	for {
		next, err := s.AppendBatch(t.Context(), []byte("x"), last)
		if err != nil {
			require.ErrorIs(t, err, ErrFull)
			break
		}
		last = next
		taken++
		require.LessOrEqual(t, taken, maxWaiting)
	}
	require.Equal(t, maxWaiting, taken)
	b, err := s.NextBatch(t.Context(), time.Minute)
	require.NoError(t, err)
	require.NoError(t, b.Ack())
	wait.True(t, func() bool {
		_, err := s.AppendBatch(t.Context(), []byte("x"), last)
		return err == nil
	})
}
