package vlogs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAgesAreReadAsVictoriaLogsWritesThem(t *testing.T) {
	const day = 24 * time.Hour
	f := func(in string, want time.Duration) {
		t.Helper()
		assert.Equal(t, want, parseAge(in))
	}
	f("0", 0)
	f("7d", 7*day)
	f("1.5d", 36*time.Hour)
	f("1", 31*day)
	f("12M", 12*31*day)
	f("90s", 90*time.Second)
	f("1d12h", 36*time.Hour)
	f("1y", 365*day)
	f("100y", 36500*day)
	f("1000y", 0)
	f("", 0)
	f("7dd", 0)
	f("-1d", 0)
	f("soon", 0)
}

func TestAnEventOutsideTheRetentionIsNotTaken(t *testing.T) {
	now := time.Date(2026, 11, 10, 15, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	f := func(r Retention, age time.Duration, want bool) {
		t.Helper()
		assert.Equal(t, want, r.Takes(now.Add(-age), now), "%v at age %v", r, age)
	}
	f(Retention{}, 100*365*day, false) // before 1970
	f(Retention{}, 365*day, true)
	f(Retention{Past: 7 * day}, 7*day+15*time.Hour, true)
	f(Retention{Past: 7 * day}, 7*day+15*time.Hour+time.Microsecond, false)
	f(Retention{Backfill: day}, day+time.Microsecond, false)
	f(Retention{Backfill: day}, day, true)
	f(Retention{Future: 2 * day}, -2*day, true)
	f(Retention{Future: 2 * day}, -3*day, false)
	assert.False(t, Retention{}.Takes(time.Time{}, now))
}
