package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/gap"
)

func TestGapsWithoutEvents(t *testing.T) {
	began := march(20, 0)
	p := Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began, Periods: []Run{period(1, 10)}}
	at := period(1, 10).Until.Add(time.Second)
	open := gap.Gap{Source: "file:audit.log", From: began, Until: at}
	closed, ofTheArchive := open, open
	closed.ClosedAt, ofTheArchive.Source = at, gap.Archive+"events"

	t.Run("are open, and not only in the archive", func(t *testing.T) {
		assert.Equal(t, []gap.Gap{open}, p.WithoutEvents([]gap.Gap{closed, open, ofTheArchive}, at, false))
	})
	t.Run("can include the time in transit", func(t *testing.T) {
		gaps := p.WithoutEvents(nil, at, true)
		if assert.Len(t, gaps, 1) {
			assert.True(t, OfGap(gaps[0]).MayHideRequest(at))
			assert.False(t, OfGap(gaps[0]).MayHideRequest(at.Add(-time.Minute)))
		}
	})
}
