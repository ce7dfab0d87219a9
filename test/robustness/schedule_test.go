package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestASeedRepeatsItsScheduleAndAnotherDoesNot(t *testing.T) {
	assert.Equal(t, draw(7, time.Minute), draw(7, time.Minute))
	assert.NotEqual(t, draw(7, time.Minute).Requests, draw(8, time.Minute).Requests)
}

func TestSchedulesHoldEveryKindOfTrafficAndOfFault(t *testing.T) {
	seen := map[any]bool{}
	again := map[string]Caller{}
	for seed := range uint64(2000) {
		s := draw(seed, 2*time.Second)
		for _, r := range s.Requests {
			seen[r.Caller], seen[r.Operation] = true, true
			seen["dry run"] = seen["dry run"] || r.DryRun
			seen["aborted"] = seen["aborted"] || r.Aborted
			seen["leaves"] = seen["leaves"] || r.Leaves > 0
			if before, is := again[r.AuditID]; is && before != r.Caller {
				seen["another's audit id"] = true
			}
			again[r.AuditID] = r.Caller
		}
		for _, f := range s.Faults {
			seen[f.String()] = true
		}
	}
	for _, caller := range callers {
		assert.True(t, seen[caller], caller)
	}
	for _, what := range []string{"dry run", "aborted", "leaves", "another's audit id"} {
		assert.True(t, seen[what], what)
	}
	for _, victim := range victims {
		assert.True(t, seen[kill+" "+victim] && seen[hang+" "+victim], victim)
	}
	for _, fault := range []string{"disk full stream", "disk full checkpoint", "disk full log", "rotate kube-apiserver-0", "restore account Secret", "empty victoria-logs", "lose MINTLOG_EVENTS",
		"forge rows", "new key archive", "reinstall mintlog", "shorten retention victoria-logs", "restore from backup victoria-logs", "lose and replay projector's events",
		"lose and replay projector's events, first under a wrong cluster name", "silence ingest kube-apiserver-0", "change audit policy kube-apiserver-1"} {
		assert.True(t, seen[fault], fault)
	}
}
