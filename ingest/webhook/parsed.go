package webhook

import (
	"bytes"
	"math"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/ingest/internal/parsed"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// restore undoes what a shipper's parser and filters did to an event. It returns any other record as it is.
func restore(record []byte) []byte {
	if bytes.HasPrefix(record, []byte(`{"level":"`)) && bytes.Contains(record, []byte(`,"user":{`)) {
		return record // straight from kube-apiserver
	}
	if e, err := parsed.Restore(record, recordTime(record)); err == nil && e.Reshaped {
		return e.JSON
	}
	return record
}

// recordTime reads the time that Fluent Bit's http output adds, in seconds or ISO 8601. It is zero if there is none.
func recordTime(record []byte) time.Time {
	date := jsonscan.Text(record, "date")
	if seconds, err := strconv.ParseFloat(date, 64); err == nil && seconds > 0 && seconds < math.MaxUint32 {
		return time.UnixMicro(int64(math.Round(seconds * 1e6)))
	}
	at, _ := time.Parse(time.RFC3339Nano, date)
	return at
}
