package abi_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/natsserver"
)

func TestDamagedEventIsAGapInTheStream(t *testing.T) {
	t.Parallel()
	server := natsserver.Start(t)
	s := openStream(t, server.URL())
	h := startHost(t)
	require.Equal(t, done, h.init(0, "address="+server.URL(), "node=node-1"))
	require.Equal(t, done, h.flush(0, bytes.Replace(records(0, 2), []byte(`"jane"`), []byte(`123456`), 1)))
	gaps, err := s.Gaps(t.Context())
	require.NoError(t, err)
	require.Len(t, gaps, 1)
	assert.Equal(t, "fluentbit:node-1", gaps[0].Source)
	assert.True(t, gaps[0].Explains(time.Date(2026, 8, 21, 10, 0, 0, 0, time.UTC)))
	assert.Equal(t, identities(t, 1, 2), identitiesOf(drain(t, s, 1)))
	h.exit(0)
}
