// Package archived fills a test's VictoriaLogs through a real archiver.
package archived

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Fill archives events under the default cluster name, and returns when their raw rows and change rows are visible.
// The events must be in the past. auditlog.MintServer and the other default ServiceAccounts count as mintlog.
func Fill(t testing.TB, victoriaLogs string, events []event.Event) {
	t.Helper()
	FillCluster(t, victoriaLogs, archive.DefaultCluster, events)
}

// FillCluster is Fill for a cluster of another name.
func FillCluster(t testing.TB, victoriaLogs, cluster string, events []event.Event) {
	t.Helper()
	s, err := stream.Open(t.Context(), stream.Options{Directory: t.TempDir(), MaxBytes: 64 << 20, EvidenceBytes: 64 << 20, Log: output.Logger(t)})
	require.NoError(t, err)
	defer func() { assert.NoError(t, s.Close()) }()
	require.NoError(t, s.Publish(t.Context(), events))
	const short = 100 * time.Millisecond
	archiver := archive.NewArchiver(archive.ArchiverOptions{
		Archive: archive.New(victoriaLogs, cluster, victorialogs.FlushingClient()), Stream: s, Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)),
		Own: attribution.Components([]string{auditlog.MintServer}), Deadline: short, Wait: short, Visible: short, Settle: short, Log: output.Logger(t),
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- archiver.Run(ctx) }()
	defer func() { cancel(); assert.NoError(t, <-ended) }()
	for _, consumer := range []stream.Consumer{stream.ArchiverEvents, stream.ArchiverUnanswered, stream.ArchiverIntents, stream.ArchiverAttempts, stream.ArchiverBatches} {
		wait.True(t, func() bool {
			_, states, err := s.Inspect(t.Context())
			return err == nil && slices.ContainsFunc(states, func(c stream.ConsumerState) bool {
				return c.Name == consumer && c.Pending == 0 && c.Unsettled == 0
			})
		}, "%s has more", consumer)
	}
	for _, seal := range victorialogs.Rows(t, victoriaLogs, fmt.Sprintf(`{log_source="mintlog_seal"} cluster:=%q | unpack_json from seal fields (at)`, cluster)) {
		sealed, err := time.Parse(time.RFC3339Nano, seal["at"])
		require.NoError(t, err)
		wait.True(t, func() bool {
			span, err := archive.ChangeRowSpan(t.Context(), s)
			return err == nil && span.Until.After(sealed)
		}, "the change rows are incomplete")
	}
}
