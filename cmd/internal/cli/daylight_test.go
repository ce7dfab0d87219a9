package cli

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDaylightSavingTime(t *testing.T) {
	for _, c := range []struct{ zone, text, want string }{
		{"America/New_York", "2026-11-01 01:00", "2026-11-01T05:00:00Z"},
		{"America/New_York", "01:30", "2026-11-01T05:30:00Z"},
		{"America/New_York", "2026-11-01 01:00-04:00", "2026-11-01T05:00:00Z"},
		{"America/New_York", "01:00-05:00", "2026-11-01T06:00:00Z"},
		{"America/New_York", "2026-11-01 01:00 EDT", "2026-11-01T05:00:00Z"},
		{"America/New_York", "2026-11-01 02:00", "2026-11-01T07:00:00Z"},
		{"America/New_York", "2026-03-08 02:30", "2026-03-08T07:00:00Z"},
		{"Europe/Berlin", "2026-10-25 02:00", "2026-10-25T01:00:00Z"},
		{"Europe/Berlin", "2026-10-25 03:00", "2026-10-25T02:00:00Z"},
		{"America/Havana", "2026-11-01", "2026-11-01T04:00:00Z"},
	} {
		t.Run(c.zone+" "+c.text, func(t *testing.T) {
			zone, err := time.LoadLocation(c.zone)
			require.NoError(t, err)
			at, err := ParseTime(c.text, time.Date(2026, 11, 1, 12, 0, 0, 0, zone))
			require.NoError(t, err)
			assert.Equal(t, c.want, at.UTC().Format(time.RFC3339))
		})
	}
}

func TestFormatMarksRepeatedTimes(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	for hour, want := range []string{"02:10+02:00", "02:10+01:00", "03:10"} {
		assert.Equal(t, want, FormatTime(time.Date(2026, 10, 25, hour, 10, 0, 0, time.UTC), berlin, "15:04"))
	}
}

func TestRepeatedHourWarning(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	local := time.Local
	time.Local = berlin
	t.Cleanup(func() { time.Local = local })
	for argument, want := range map[string]string{
		"--since=2026-10-25 02:00":       `^Warning: --since "2026-10-25 02:00" occurs twice.* using 2026-10-25T02:00:00\+01:00\. .*\+02:00 for the first or \+01:00 .*\n$`,
		"--until=2026-10-25 02:59":       `^Warning: --until `,
		"--since=2026-10-25 02:00+02:00": `^$`,
		"--since=2026-10-25 03:00":       `^$`,
		"--by=2026-10-25 02:00":          `^$`,
	} {
		t.Run(argument, func(t *testing.T) {
			var stderr strings.Builder
			c := &cobra.Command{PersistentPreRun: WarnRepeated, Run: func(*cobra.Command, []string) {}}
			BindRange(c.Flags(), new(TimeFlag), new(TimeFlag))
			c.Flags().String("by", "", "")
			c.SetErr(&stderr)
			c.SetArgs([]string{argument})
			require.NoError(t, c.Execute())
			assert.Regexp(t, want, stderr.String())
		})
	}
}
