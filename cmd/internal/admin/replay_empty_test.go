package admin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestReplayIntoEmptyNATS(t *testing.T) {
	archived, nats := victorialogs.Start(t).URL, natsserver.Start(t).URL()
	victorialogs.InsertAsCozystack(t, archived, victorialogs.CozystackRecord(noon.Add(0), "create", "credentials", "mint", "postgres-orders.app"))
	replay := []string{"replay", "--nats=" + nats, "--victorialogs=" + archived}
	require.ErrorContains(t, program.Run(t, append(replay, "--nats-existing")...), "run mintlog streams")

	said, err := program.Output(t, replay...)
	require.NoError(t, err)
	assert.Contains(t, said, "replayed 1 events")
	s := openTestStream(t, stream.Options{URL: nats, Existing: true})
	defer s.Close()
	messages, err := s.Fetch(t.Context(), stream.ProjectorEvents, 1, time.Minute)
	require.NoError(t, err)
	assert.Len(t, messages, 1)
}
