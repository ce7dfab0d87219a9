package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
)

func TestVerification(t *testing.T) {
	unverified := func(reason archive.Reason, isFatal bool) verify.Report {
		return verify.Report{Unverified: []verify.Unverified{{Credential: "orders.app", Reason: reason, Fatal: isFatal}}}
	}
	for name, c := range map[string]struct {
		report      verify.Report
		exitStatus  int
		accusations int
	}{
		"intact":                   {},
		"a pending account":        {report: unverified(archive.ReasonPending, false)},
		"a history that is behind": {report: unverified(verify.ReasonHistoryBehind, true), exitStatus: 1, accusations: 1},
		"a broken ledger":          {report: unverified(verify.ReasonBrokenLedger, false), accusations: 1},
		"a history that differs":   {report: verify.Report{Histories: make([]projector.Rewritten, 1)}, exitStatus: 1, accusations: 1},
		"a forged row":             {report: verify.Report{Log: archive.Verdict{Differences: make([]archive.Difference, 1)}}, exitStatus: 1},
		"a fatal doubt":            {report: verify.Report{Log: archive.Verdict{Doubts: []archive.Doubt{{Fatal: true}}}}, exitStatus: 1},
	} {
		t.Run(name, func(t *testing.T) {
			v := verification{Report: c.report, exitStatus: c.exitStatus}
			assert.Len(t, v.accusedHistories(), c.accusations)
			assert.NoError(t, v.checkExitStatus())
			v.exitStatus = 1 - c.exitStatus
			assert.Error(t, v.checkExitStatus())
		})
	}
}
