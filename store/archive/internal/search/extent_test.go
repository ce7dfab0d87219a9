package search_test

import (
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestSurvey(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"-search.maxQueryTimeRange=0", "-search.maxQueryTimeRange=13h"} {
		t.Run(flag, func(t *testing.T) {
			server, now := victorialogs.Start(t, "-retentionPeriod=7d", flag).URL, time.Now().UTC()
			a, day := search.New(server, search.DefaultCluster, nil), func(n int) time.Time { return now.Truncate(timing.Day).AddDate(0, 0, n) }
			c := &format.Sealer{Cluster: search.DefaultCluster, Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
			seal := func(n int, stored ...bool) {
				for i, store := range stored {
					e := auditlog.At(auditlog.Mint(now, i), day(n).Add(time.Duration(1+7*i)*time.Hour))
					row, err := format.NewEntry(search.DefaultCluster, e.Identity(), attribution.Identities{}, &e)
					require.NoError(t, err)
					envelope, lines, err := c.Seal([]format.Entry{row})
					require.NoError(t, err)
					if c.Since, c.Heads = envelope.Since, envelope.Heads; store {
						require.NoError(t, a.Insert(t.Context(), vlogs.Compress(lines)))
					}
				}
			}
			seal(-12, false) // expired
			seal(-6, true, true, true)
			seal(-5, true, false, true)
			seal(-3, true, false)
			seal(-2, false)
			victorialogs.Flush(t, server)
			survey := func(start time.Time, heads format.Heads, at time.Time) (known coverage.Archive, spans []string) {
				known = coverage.Archive{Now: at}
				if heads != nil {
					known.Installed = day(-20)
				}
				require.NoError(t, a.Survey(t.Context(), search.Query{Start: start}, heads, &known))
				for _, s := range known.Coverage(start, time.Time{}).Missing {
					spans = append(spans, string(s.Cause)+" "+s.Until.Sub(day(0)).String())
				}
				return known, spans
			}
			known, spans := survey(day(-30), c.Heads, now)
			assert.Equal(t, []string{"Retention -168h0m0s", "RemovedRows -96h0m0s", "RemovedRows -24h0m0s"}, spans)
			assert.Equal(t, day(-3).Add(time.Hour), known.Newest)
			_, spans = survey(day(-1), c.Heads, now)
			assert.Empty(t, spans)

			series, _ := format.HeadOf(c.Heads, day(-2).Format(time.DateOnly))
			known = coverage.Archive{Now: now, Gaps: []gap.Gap{{Source: coverage.Batches{Series: series, First: 1, Last: 1}.Source(), AcceptedAt: now}}}
			require.NoError(t, a.Survey(t.Context(), search.Query{Start: day(-2)}, c.Heads, &known))
			assert.Empty(t, known.Removed, "the accepted gap stands for the batch")

			_, spans = survey(day(-30), nil, now)
			assert.Equal(t, []string{"BeforeArchive -143h0m0s"}, spans, "without heads, a batch that was just sealed may be on its way")
			_, spans = survey(day(-5), nil, now.Add(time.Hour))
			assert.Equal(t, []string{"RemovedRows -96h0m0s"}, spans, "the chain alone shows a hole")
		})
	}
}
