package stream

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCreated(t *testing.T) {
	createdIn := func(directory string) time.Time {
		s, err := Open(t.Context(), Options{Directory: directory})
		require.NoError(t, err)
		defer s.Close()
		created, err := s.Created(t.Context(), ArchiverEvents)
		require.NoError(t, err)
		return created
	}
	directory := t.TempDir()
	first := createdIn(directory)
	for range 2 {
		require.Equal(t, first, createdIn(directory), "after a restart")
	}
	require.True(t, createdIn(t.TempDir()).After(first))
}
