package main

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/archive"
)

func TestReactionsToABypass(t *testing.T) {
	const reported, excused, missed = "reported", "excused", "missed"
	const noRequest, notKnown = "the audit log has no request for the current password", "the user is not known yet"
	for name, c := range map[string]struct {
		kind     string
		findings []string
		who      string
		verify   archive.Reason
		want     string
	}{
		"a forgery":                      {forgedEntry, []string{"Unattributed"}, noRequest, "MissingChange", reported},
		"that is pending":                {forgedEntry, nil, noRequest, "MissingChange", missed},
		"that the mint server excuses":   {forgedEntry, []string{"Unattributed", "Gap"}, noRequest, "MissingChange", excused},
		"that who excuses":               {forgedEntry, []string{"Unattributed"}, notKnown, "MissingChange", excused},
		"that verify excuses":            {forgedEntry, []string{"Unattributed"}, noRequest, "AcceptedGap", excused},
		"an erased ledger":               {erasedLedger, []string{"BrokenLedger"}, "", "BrokenLedger", reported},
		"that verify skips":              {erasedLedger, []string{"BrokenLedger"}, "", "", missed},
		"an erased history":              {erasedHistory, nil, "", "HistoryBehind", reported},
		"that nothing reports":           {erasedHistory, nil, "", "", missed},
		"a write without its writer":     {directWrite, []string{"OutOfBand"}, "", "", excused},
		"a write without even a finding": {directWrite, nil, "", "", missed},
	} {
		t.Run(name, func(t *testing.T) {
			r := reactions{who: func() (string, error) { return c.who, nil }, verify: func() (archive.Reason, error) { return c.verify, nil }}
			for _, finding := range c.findings {
				r.view.Findings = append(r.view.Findings, v1alpha1.Finding{Type: finding})
			}
			err := r.check(c.kind)
			assert.Equal(t, c.want == reported, err == nil, err)
			assert.Equal(t, c.want == excused, errors.Is(err, errExcused), err)
		})
	}
}

func TestLossesThatExcuseABypass(t *testing.T) {
	planted := Planted{Began: time.Now(), Ended: time.Now()}
	for name, c := range map[string]struct {
		fault   Fault
		offset  time.Duration
		excuses bool
	}{
		"a killed kube-apiserver":     {Fault{Kind: kill, Of: apiserver(0)}, 0, true},
		"long before":                 {Fault{Kind: kill, Of: apiserver(0)}, -time.Hour, false},
		"long after":                  {Fault{Kind: kill, Of: apiserver(0)}, time.Hour, false},
		"a stream that is lost later": {Fault{Kind: lose}, time.Hour, true},
		"a killed archiver":           {Fault{Kind: kill, Of: "archive"}, 0, false},
		"an emptied VictoriaLogs":     {Fault{Kind: empty}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			at := planted.Began.Add(c.offset)
			assert.Equal(t, c.excuses, planted.isInLoss([]Suffered{{Fault: c.fault, Began: at, Ended: at}}))
		})
	}
}
