package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// A table is what is told of the runs at the end.
type table struct {
	mutex                sync.Mutex
	began, told          time.Time
	begun, runs          int
	requests, operations int
	audits               int
	bypasses             bypassCount
	who, whoPast         whoCount                  // of the runs' changes, and of the backdated ones at the last audit
	faults               map[string]map[string]int // by kind, and what had them
	passwords            []string
	violations           []string // where something was found
}

func newTable() *table {
	return &table{began: time.Now(), told: time.Now(), faults: map[string]map[string]int{}}
}

// begin numbers the runs.
func (t *table) begin() int {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.begun++
	return t.begun
}

func (t *table) add(s Schedule, r *Record, v Verdict) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.runs++
	t.requests += len(r.Answers)
	t.operations += v.Checked
	t.who.add(v.Who)
	t.bypasses.Reported += v.Bypasses.Reported
	t.bypasses.InLoss += v.Bypasses.InLoss
	t.passwords = append(t.passwords, r.passwords()...)
	for _, f := range s.Faults {
		if t.faults[f.Kind] == nil {
			t.faults[f.Kind] = map[string]int{}
		}
		t.faults[f.Kind][f.Of]++
	}
	if found := append(v.Wrong, v.Missing...); len(found) > 0 {
		t.violations = append(t.violations, fmt.Sprint("seed ", s.Seed))
		fmt.Fprintf(os.Stderr, "\nseed %d:\n  %s\n%s\n", s.Seed, strings.Join(found, "\n  "), r)
	}
	if time.Since(t.told) > 10*time.Second {
		t.told = time.Now()
		fmt.Fprintf(os.Stderr, "%5.0fs  %d runs, %d operations, %d violations\n", time.Since(t.began).Seconds(), t.runs, t.operations, len(t.violations))
	}
}

// audited counts an audit, with its verdict on the backdated changes.
func (t *table) audited(v Verdict) {
	t.found(append(v.Wrong, v.Missing...)...)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.audits++
	t.whoPast = v.Who
}

// found adds what is no run's.
func (t *table) found(violations ...string) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.violations = append(t.violations, violations...)
	for _, v := range violations {
		fmt.Fprintln(os.Stderr, v)
	}
}

// failure returns an error if the runs found a violation, or checked nothing.
func (t *table) failure() error {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	switch {
	case len(t.violations) > 0:
		return fmt.Errorf("found %d violations", len(t.violations))
	case t.operations == 0:
		return fmt.Errorf("no acknowledged operation was checked in %d runs with %d requests: run for longer, or on a less busy machine", t.runs, t.requests)
	}
	return nil
}

func (t *table) String() string {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	var b strings.Builder
	line := func(what string, value any) { fmt.Fprintf(&b, "| %s | %v |\n", what, value) }
	line("runs", t.runs)
	line("---", "---")
	line("time", time.Since(t.began).Round(time.Second))
	line("requests", t.requests)
	line("acknowledged operations checked", t.operations)
	line("of these, listed by who from the archive", t.who.FromArchive)
	line("of these, listed by who from the history", t.who.FromHistory)
	line("of these, only in a span that who reports as not covered", t.who.NotCovered)
	line("backdated changes listed by who; in a span not covered", fmt.Sprint(t.whoPast.FromArchive, "; ", t.whoPast.NotCovered))
	line("planted bypasses reported; excused in a real loss", fmt.Sprint(t.bypasses.Reported, "; ", t.bypasses.InLoss))
	line("runs of verify", t.audits)
	line("passwords searched for in all files", len(t.passwords))
	for _, kind := range slices.Sorted(maps.Keys(t.faults)) {
		var had []string
		for _, of := range slices.Sorted(maps.Keys(t.faults[kind])) {
			had = append(had, fmt.Sprint(of, " ", t.faults[kind][of]))
		}
		line(kind, strings.Join(had, ", "))
	}
	line("violations", len(t.violations))
	return b.String()
}
