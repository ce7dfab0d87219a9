package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGoalResult(t *testing.T) {
	for _, c := range []struct{ measured, ratio, goal, want string }{
		{"2243.0 ms", "3.97", "≤ 0.5", goalMissed},
		{"222.0 ms", "0.50", "≤ 0.5", goalMet},
		{"3300/s", "0.79", "≥ 0.80", goalMissed},
		{"3300/s", "0.80", "≥ 0.80", goalMet},
		{"7000/s", "-", "≥ 10,000/s", goalMissed},
		{"492.0 MiB", "1.30", "< 1 GiB", goalMet},
		{"256.0 MiB", "-", "< 256 MiB", goalMissed},
		{"2.10 KiB an account", "-", "≤ 3 KiB", goalMet},
		{"2.8 % of a core", "-", "≤ 2 %", goalMissed},
		{"900.0 ms", "7.00", "≤ 1 s", goalMet},
		{"1m2.5s", "-", "≤ 15 s", goalMissed},
		{"40.0 ms, 230.0 ms", "-", "≤ 200 ms", goalMissed},
		{"83.0 ms", "+8.0 ms", "≤ +50 ms", goalMet},
		{"40.0 ms", "+51.0 ms", "≤ +50 ms", goalMissed},
		{"0", "-", "0", goalMet},
		{"2", "-", "0", goalMissed},
		{"3.4 GB/s", "-", "≥ 8", goalUnknown},
		{"12.0 MiB", "-", "≤ 5 s", goalUnknown},
		{"30s", "-", "≤ a while", goalUnknown},
		{"30s", "1.00", "-", noGoal},
	} {
		t.Run(c.measured+" "+c.goal, func(t *testing.T) {
			assert.Equal(t, c.want, figure{measured: c.measured, ratio: c.ratio, goal: c.goal}.result())
		})
	}
}
