package coverage

import (
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// ShowsAbsence reports whether a request without a commit has failed, or a commit without a request is an intrusion: the
// source covers the time of the other event. who and the archiver both decide by it.
func (c *Coverage) ShowsAbsence(e *event.Event, watermark time.Time, deadline time.Duration) bool {
	_, isMissing := c.Explain(counterpartTimes(e))
	if e.IsWrite() {
		_, isMissing = c.LossAround(e.RequestReceivedTimestamp)
	}
	return !isMissing && !AwaitsWatermark(e, watermark, deadline)
}

// AwaitsWatermark reports whether the commit of a request, or the request of a commit, can lie after the watermark at
// which an answer ends. A shorter attribution deadline bounds how much later that is expected.
func AwaitsWatermark(e *event.Event, watermark time.Time, deadline time.Duration) bool {
	_, until := counterpartTimes(e)
	return !watermark.IsZero() && until.After(watermark) && e.RequestReceivedTimestamp.Add(deadline).After(watermark)
}

func counterpartTimes(e *event.Event) (from, until time.Time) {
	at := e.RequestReceivedTimestamp
	if e.IsWrite() {
		return requestTimes(at)
	}
	return at.Add(time.Millisecond), at.Add(attribution.CommitAfter)
}
