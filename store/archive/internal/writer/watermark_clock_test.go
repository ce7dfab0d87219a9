package writer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestFastClockOpensAPeriod(t *testing.T) {
	p, _ := startProbed(t)
	p.Deliver(p.Probe(1), auditlog.At(p.Probe(3), time.Now().Add(30*timing.Day)))
	holes := p.Watermarks().Holes()
	if assert.Len(t, holes, 2) {
		assert.WithinRange(t, holes[0].Until, p.At(1), time.Now().Add(coverage.MaxClockLead), "later probes cover the time from here on")
	}
}
