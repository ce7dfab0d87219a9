package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var now = time.Date(2026, 3, 31, 12, 0, 0, 0, time.FixedZone("CET", 3600))

func TestParseAcceptsCommonSpellings(t *testing.T) {
	for want, spellings := range map[string][]string{
		"2026-03-31T11:00:00Z": {"now", "NOW", "0", "0s", "12:00"},
		"2026-03-31T09:30:00Z": {"90m", "1.5h", "1h30m", "1h 30m", "-90m", "now-90m", "90 minutes ago", "90min", "10:30", "10:30am", "9:30 UTC", "09:30Z", "today 10:30", " 1.5H "},
		"2026-03-17T11:00:00Z": {"2w", "14d", "2 weeks ago", "13d24h"},
		"2026-03-30T13:00:00Z": {"14:00", "2pm", "2 PM", "yesterday 14:00", "Yesterday 1pm UTC"},
		"2026-03-01T23:00:00Z": {"2026-03-02", "2026-3-2", "2026/03/02", "20260302", "02.03.2026", "2 March 2026", "Mar 2, 2026", "Mar 2"},
		"2026-03-02T00:00:00Z": {"2026-03-02Z", "2026-03-02 UTC"},
		"2025-12-23T23:00:00Z": {"Dec 24"},
		"2024-02-28T23:00:00Z": {"Feb 29"},
		"2026-03-02T13:30:00Z": {
			"2026-03-02T14:30:00", "2026-03-02T14:30", "2026-03-02 14:30", "2026-03-02t13:30:00z", "2026-03-02T13:30Z", "20260302T133000Z",
			"2026-03-02 14:30:00+01:00", "2026-03-02 14:30:00+01", "2026-03-02T19:00:00+0530", "2026-03-02T10:00:00-03:30", "2026-03-02 14:30:00 CET",
			"2026-03-02 13:30:00 +0000 UTC", "2026-03-02 15:30 UTC+2", "Mon, 02 Mar 2026 13:30:00 GMT", "Mon, 02 Mar 2026 08:30:00 -0500",
			"Mon Mar  2 13:30:00 UTC 2026", "Mon Mar  2 01:30:00 PM UTC 2026", "Mar 02 14:30:00", "02/Mar/2026:13:30:00 +0000", "1772458200", "@1772458200",
		},
		"2026-03-02T13:30:00.123Z": {"2026-03-02 13:30:00.123 UTC", "2026-03-02 14:30:00,123", "Mar 2, 2026 @ 14:30:00.123", "1772458200123", "1772458200.123"},
	} {
		for _, text := range spellings {
			at, err := ParseTime(text, now)
			assert.NoError(t, err, text)
			assert.Equal(t, want, at.UTC().Format(time.RFC3339Nano), text)
		}
	}
}

func TestParseRejectsAmbiguousAndInvalidTimes(t *testing.T) {
	for _, text := range []string{"", "-", "30", "1M", "+1h", "tomorrow", "03/02/2026", "2026-13-01", "2026-02-30", "2026-03-00", "Feb 30", "25:00", "99999999d", "1 fortnight"} {
		_, err := ParseTime(text, now)
		assert.ErrorIs(t, err, ErrInvalidTime, text)
	}
	_, err := ParseTime("2026-03-02 14:30 IST", now)
	assert.ErrorContains(t, err, "IST must be written as an offset")
}
