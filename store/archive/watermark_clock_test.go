package archive

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestFastClockOpensAPeriod(t *testing.T) {
	p, _ := startProbed(t)
	p.deliver(p.probe(1), auditlog.At(p.probe(3), time.Now().Add(30*oneDay)))
	holes := p.watermarks().Holes()
	if assert.Len(t, holes, 2) {
		assert.WithinRange(t, holes[0].Until, p.at(1), time.Now().Add(maxClockLead), "later probes cover the time from here on")
	}
}
