package main

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// What the table says about a figure's goal.
const (
	noGoal      = "-"
	goalMet     = "met"
	goalMissed  = "MISSED"
	goalUnknown = "NOT JUDGED" // the figure was not measured, or not in the goal's unit
)

var (
	goalSyntax     = regexp.MustCompile(`^(≤ |≥ |< |)(.+)$`)
	quantitySyntax = regexp.MustCompile(`^([+-]?[\d,.]+) ?(|%|/s|KiB|MiB|GiB)( an account| of a core)?$`)
	bytesPerUnit   = map[string]float64{"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}
)

// result compares the printed figure with its goal. A bound without a unit, or with a plus sign, is for the ratio. Any other
// goal is for each measured value.
func (f figure) result() string {
	if f.goal == noGoal || f.goal == "" {
		return noGoal
	}
	parts := goalSyntax.FindStringSubmatch(f.goal)
	operator := strings.TrimSpace(parts[1])
	limit, unit, ok := parseQuantity(parts[2])
	if !ok {
		return goalUnknown
	}
	values := f.measured
	boundsRatio := operator != "" && unit == ""
	if boundsRatio || strings.HasPrefix(parts[2], "+") {
		values = f.ratio
	}
	for text := range strings.SplitSeq(values, ", ") {
		value, valueUnit, ok := parseQuantity(text)
		if !ok || valueUnit != unit {
			return goalUnknown
		}
		if !holds(value, operator, limit) {
			return goalMissed
		}
	}
	return goalMet
}

func holds(value float64, operator string, limit float64) bool {
	switch operator {
	case "≤":
		return value <= limit
	case "<":
		return value < limit
	case "≥":
		return value >= limit
	}
	return value == limit
}

// parseQuantity converts times to seconds and sizes to bytes.
func parseQuantity(text string) (value float64, unit string, ok bool) {
	parts := quantitySyntax.FindStringSubmatch(text)
	if parts == nil {
		duration, err := time.ParseDuration(strings.ReplaceAll(text, " ", ""))
		return duration.Seconds(), "s", err == nil
	}
	value, err := strconv.ParseFloat(strings.ReplaceAll(parts[1], ",", ""), 64)
	if factor, isSize := bytesPerUnit[parts[2]]; isSize {
		return value * factor, "B", err == nil
	}
	return value, parts[2], err == nil
}
