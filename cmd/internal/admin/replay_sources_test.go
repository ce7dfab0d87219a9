package admin

import (
	"crypto/ed25519"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestReplaySelectsItsRows(t *testing.T) {
	url, nats := victorialogs.Start(t).URL, natsserver.Start(t).URL()
	s := openTestStream(t, stream.Options{URL: nats})
	defer s.Close()
	command := []string{"replay", "--victorialogs=" + url, "--nats=" + nats}
	expect := func(want string, flags ...string) {
		t.Helper()
		out, err := program.Output(t, append(command, flags...)...)
		require.NoError(t, err)
		assert.Contains(t, out, want)
	}
	ship := func(cluster string, n int) {
		line, err := json.Marshal(auditlog.Mint(noon, n))
		require.NoError(t, err)
		record := victorialogs.AsCozystack(t, line)
		record["cluster"] = cluster
		victorialogs.InsertAsCozystack(t, url, record)
	}
	ship("prod", 0)
	expect("replayed 0 events")
	expect("replayed 1 events", "--cluster=prod", "--of-namespace=tenant-acme", "--log-level=error")
	expect("replayed 0 events", "--cluster=prod", "--of-namespace=tenant-beta")
	expect("replayed 0 events", "--cluster=prod", "--victorialogs-tenant=1:2")
	ship("staging", 1)
	suggestion := func() string {
		var text strings.Builder
		require.NoError(t, suggestClusters(t.Context(), archive.New(url, archive.DefaultCluster, nil), archive.Query{Start: noon.Add(-time.Hour), End: noon.Add(time.Hour)}, &text))
		return text.String()
	}
	assert.Contains(t, suggestion(), `["prod" "staging"]`)

	key, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	public := archive.EncodePublicKey(key)
	require.NoError(t, archive.New(url, archive.DefaultCluster, nil).Import(t.Context(), private, auditlog.Mints(noon, 0, 1)))
	signed := victorialogs.Rows(t, url, "eventID:*")[0]
	expect("replayed 1 events", "--cluster=")
	assert.Contains(t, suggestion(), `["prod"]`) // prod shares a request with mintlog's rows, staging does not
	victorialogs.InsertUnsignedCopy(t, url, signed, map[string]string{"user_username": "ivan"})
	expect("skipped 1 unsigned rows", "--public-key="+public)

	missed := lost(0, time.Minute)
	missed.Source = gap.Projector
	require.NoError(t, s.RecordGap(t.Context(), missed))
	expect("only one namespace was replayed", "--of-namespace=tenant-acme")
	expect("closed the gap of " + gap.Projector)
}
