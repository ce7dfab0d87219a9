package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAMomentIsATimeADayAClockTimeOrADurationBeforeNow(t *testing.T) {
	zone := time.FixedZone("CET", 3600)
	now := time.Date(2026, 3, 31, 12, 0, 0, 0, zone)
	f := func(text string, want time.Time) {
		t.Helper()
		var m TimeFlag
		require.NoError(t, m.Set(text))
		assert.True(t, want.Equal(m.Time(now)), "%s is %s", text, m.Time(now))
		assert.Equal(t, text, m.String())
	}
	f("90m", now.Add(-90*time.Minute))
	f("30d", now.Add(-30*24*time.Hour))
	f("1h30m", now.Add(-90*time.Minute))
	f("0s", now)
	f("02:00", time.Date(2026, 3, 31, 2, 0, 0, 0, zone))
	f("11:59:59", now.Add(-time.Second))
	f("12:01", time.Date(2026, 3, 30, 12, 1, 0, 0, zone))
	f("today", time.Date(2026, 3, 31, 0, 0, 0, 0, zone))
	f("yesterday", time.Date(2026, 3, 30, 0, 0, 0, 0, zone))
	f("2026-03-01", time.Date(2026, 3, 1, 0, 0, 0, 0, zone))
	f("2026-03-01 14:30", time.Date(2026, 3, 1, 14, 30, 0, 0, zone))
	f("2026-03-01T12:00:00+02:00", time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC))
	f("2026-03-01T12:00:00.000001Z", time.Date(2026, 3, 1, 12, 0, 0, 1000, time.UTC))
	var unset TimeFlag
	assert.True(t, unset.Time(now).IsZero())
	for _, wrong := range []string{"", "tomorrow", "30", "2026-13-01", "25:00", "99999999d"} {
		assert.Error(t, new(TimeFlag).Set(wrong), wrong)
	}
}

func TestRangeOfClockTimesMayEndInTheFuture(t *testing.T) {
	now := time.Date(2026, 3, 31, 1, 43, 0, 0, time.UTC)
	for given, want := range map[[2]TimeFlag]string{
		{"01:00", "03:00"}: "31 01:00 to 31 03:00",
		{"23:00", "03:00"}: "30 23:00 to 31 03:00",
		{"23:00", "01:00"}: "30 23:00 to 31 01:00",
		{"02:00", "03:00"}: "30 02:00 to 30 03:00",
		{"today", "03:00"}: "31 00:00 to 31 03:00",
	} {
		start, end, err := Between(given[0], given[1], now)
		require.NoError(t, err)
		assert.Equal(t, want, start.Format("02 15:04 to ")+end.Format("02 15:04"))
	}
	_, _, err := Between("10m", "01:00", now)
	assert.EqualError(t, err, "--since 10m must be before --until 01:00")
}
