package admin

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/ingest/replay"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestReplayPreview(t *testing.T) {
	now := time.Now()
	minted := now.Add(-time.Hour)
	probedSince := func(from time.Time) coverage.Probing {
		return coverage.Probing{Series: 1, Periods: []coverage.Run{{Series: 1, First: 1, Last: 9, From: from, Until: now}}}
	}
	aroundTheMint := gap.Gap{Source: "file:audit.log", Reason: "rotated", From: minted.Add(-time.Minute), Until: minted.Add(time.Minute), FoundAt: now}
	cases := map[string]struct {
		probing  coverage.Probing
		gaps     []gap.Gap
		isListed bool
	}{
		"counts a change in covered time":       {probing: probedSince(minted.Add(-time.Hour))},
		"lists a change in a gap":               {probing: probedSince(minted.Add(-time.Hour)), gaps: []gap.Gap{aroundTheMint}, isListed: true},
		"lists a change before the first probe": {probing: probedSince(minted.Add(time.Minute)), isListed: true},
		"lists a change if no probes are known": {isListed: true},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			s := openTestStream(t, stream.Options{Directory: t.TempDir()})
			defer s.Close()
			for _, g := range c.gaps {
				require.NoError(t, s.RecordGap(t.Context(), g))
			}
			r := &replay.Replay{Stream: s, Query: archive.Query{Start: now.Add(-24 * time.Hour), End: now}}
			log := replay.Log{Events: auditlog.Mints(minted, 0, 1), Probing: c.probing, IsVouchedFor: true}

			var out strings.Builder
			require.NoError(t, previewLog(t.Context(), &out, r, log, attribution.InNamespace("mintlog")))

			if c.isListed {
				assert.Regexp(t, `(?s)may lack: 1; changes in covered time: 0;.* mint +jane`, out.String())
			} else {
				assert.Contains(t, out.String(), "may lack: 0; changes in covered time: 1;")
			}
		})
	}

	t.Run("counts the events of every block of a spool", func(t *testing.T) {
		s := openTestStream(t, stream.Options{Directory: t.TempDir()})
		defer s.Close()
		spool := newEventSpool()
		for _, e := range auditlog.Mints(minted, 0, 2*spoolBlock+3) {
			spool.add(e)
		}
		r := &replay.Replay{Stream: s, Query: archive.Query{Start: now.Add(-24 * time.Hour), End: now}}

		var out strings.Builder
		require.NoError(t, previewLog(t.Context(), &out, r, replay.Log{More: spool.all, IsVouchedFor: true}, attribution.InNamespace("mintlog")))

		assert.Contains(t, out.String(), "may lack: 1003;")
	})

	t.Run("creates no stream", func(t *testing.T) {
		state := filepath.Join(t.TempDir(), "misspelt")
		err := program.Run(t, "replay", "--state="+state, "--log="+t.TempDir(), "--dry-run")
		assert.ErrorIs(t, err, connect.ErrNoEmbeddedStream)
		assert.NoDirExists(t, state)
	})
}
