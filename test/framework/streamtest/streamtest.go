// Package streamtest opens streams for tests. It is separate from natsserver, which the tests of store/stream import.
package streamtest

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/output"
)

// Open opens a stream until the test ends, and shows its log if the test fails. Without a URL or a directory, the stream
// is embedded in a temporary directory.
func Open(t testing.TB, o stream.Options) *stream.Stream {
	t.Helper()
	if o.URL == "" && o.Directory == "" {
		o.Directory = t.TempDir()
	}
	o.Log = output.Logger(t)
	s, err := stream.Open(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, s.Close()) })
	return s
}
