package format

import (
	"cmp"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// DependsOnDayBefore reports whether events from before a midnight can alter the row of a change.
func DependsOnDayBefore(c *attribution.Change, midnight time.Time) bool {
	return c.Event.RequestReceivedTimestamp.Sub(midnight) <= attribution.CommitAfter && !change.Conclusive(c.Class)
}

// RecordOf classifies the event of a row for the join.
func RecordOf(r Fields, e event.Event, own attribution.Identities, signature attribution.Signature) attribution.Record {
	e.Source = ReplaySource
	if signature == attribution.Signed { // if its row does not name Cozystack, its change row does not either
		own = own.WithCozystack(cozystack.Users{})
	}
	record := attribution.Record{Event: e, Class: attribution.Classify(&e, own), Signature: signature}
	record.FiledAt, _ = r.Time(FieldTime)  // rows are sorted by it
	if signature != attribution.Unsigned { // the archiver knew the components' usernames at the time
		record.Class.Origin = cmp.Or(attribution.Origin(r.Get(attribution.FieldOrigin)), record.Class.Origin)
	}
	return record
}
