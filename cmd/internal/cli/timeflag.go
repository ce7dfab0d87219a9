package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const flagType = "time"

// A TimeFlag is a point in time as it was written. Without a zone, it is local.
type TimeFlag string

func (f *TimeFlag) Set(text string) error {
	if _, err := ParseTime(text, time.Now()); err != nil {
		return err
	}
	*f = TimeFlag(text)
	return nil
}

func (f *TimeFlag) String() string { return string(*f) }
func (f *TimeFlag) Type() string   { return flagType }

// Time resolves the flag. It returns the zero time if the flag is not set.
func (f *TimeFlag) Time(now time.Time) time.Time {
	at, _ := ParseTime(string(*f), now)
	return at
}

// WarnRepeated warns about each flag that is set to a local time that occurs twice. It is a root command's PersistentPreRun.
func WarnRepeated(c *cobra.Command, _ []string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.Type() != flagType {
			return
		}
		if _, warning, _ := parseWithWarning(f.Value.String(), time.Now()); warning != "" {
			c.PrintErrf("Warning: --%s %q %s\n", f.Name, f.Value, warning)
		}
	})
}

// BindRange adds --since and --until.
func BindRange(flags *pflag.FlagSet, since, until pflag.Value) {
	flags.Var(since, "since", "start of the time range, such as 90m, 30d, 02:00, yesterday, 2026-03-01 or 2026-03-01T12:00:00Z")
	flags.Var(until, "until", "end of the time range, in the same formats as --since; default: now")
}

// Between resolves a time range. An end that is not set is zero.
func Between(since, until TimeFlag, now time.Time) (start, end time.Time, err error) {
	start, end = since.Time(now), until.Time(now)
	// In "--since 01:00 --until 03:00" at 01:43, the end has not come yet.
	if IsTimeOfDay(string(until)) && end.Before(start) && (IsTimeOfDay(string(since)) || strings.HasPrefix(string(since), "today")) {
		end = end.AddDate(0, 0, 1)
	}
	if !end.IsZero() && !start.Before(end) {
		err = fmt.Errorf("--since %s must be before --until %s", since, until)
	}
	return start, end, err
}
