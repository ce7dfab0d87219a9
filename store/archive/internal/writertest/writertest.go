package writertest

import (
	"cmp"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/deriver"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Start runs an archiver that settles fast, and its deriver. They end with stop, or with the test.
func Start(t testing.TB, o writer.Options) (archiver *writer.Archiver, stop func()) {
	t.Helper()
	o.Wait, o.Visible, o.Log = 100*time.Millisecond, 100*time.Millisecond, output.Logger(t)
	o.Settle = cmp.Or(o.Settle, 100*time.Millisecond)
	if o.Key == nil {
		o.Key = archivetest.Key
	}
	a := writer.NewArchiver(o)
	derive := func(ctx context.Context) { deriver.Run(ctx, a, a.Options()) }
	return a, archivetest.RunInBackground(t, func(ctx context.Context) { a.Run(ctx, derive) })
}

// Deriving returns the options of an archiver that writes change rows almost at once.
func Deriving(a *search.Archive, s *stream.Stream) writer.Options {
	return writer.Options{Archive: a, Stream: s, Own: archivetest.MintServer, Deadline: 100 * time.Millisecond}
}

// Derived waits until the archiver announces the rows of everything that has been published.
func Derived(t *testing.T, v *archivetest.VictoriaLogs, s *stream.Stream) (span change.Span) {
	t.Helper()
	archivetest.Settled(t, s)
	var newest time.Time
	for _, r := range victorialogs.Rows(t, v.URL, `{log_source="mintlog_seal"}`) {
		seal, err := format.ParseSeal(r)
		require.NoError(t, err)
		newest = timing.Latest(newest, seal.At)
	}
	wait.True(t, func() bool {
		span, _ = writer.ChangeRowSpan(t.Context(), s)
		return span.Until.After(newest)
	}, "the change rows are incomplete")
	return span
}
