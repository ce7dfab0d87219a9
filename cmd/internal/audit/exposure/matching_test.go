package exposure

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestMintMatching(t *testing.T) {
	jane := auditlog.Mint(time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC), 1)
	received := jane.RequestReceivedTimestamp
	padded, asJane, otherAPI := jane, jane, auditlog.Mint(received, 0)
	padded.User.Username = "jane "
	asJane.User.Username, asJane.ImpersonatedUser = "root", &event.User{Username: "jane"}
	otherAPI.ObjectRef.APIGroup = attribution.CozystackGroup
	for name, c := range map[string]struct {
		request   event.Event
		operation audit.Entry
		// minted: the request can be the operation. identified: the log shows that it is.
		minted, identified bool
	}{
		"the same user":                     {jane, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, true},
		"outer white space":                 {padded, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, true},
		"a conflict hides the impersonator": {asJane, audit.Entry{Entry: coverage.Entry{By: "jane"}}, true, false},
		"a skewed entry":                    {auditlog.At(jane, received.Add(time.Hour)), audit.Entry{Entry: coverage.Entry{Skewed: true}}, true, false},
		"a request to another API":          {otherAPI, audit.Entry{Entry: coverage.Entry{By: "jane"}}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			c.operation.Operation, c.operation.At = ledger.Mint, received
			mints := []*attribution.Change{{Record: attribution.Record{Event: c.request}}}
			p := &password{Collector: &Collector{aliases: map[string]bool{c.operation.By: true}}, mints: mints, myMints: mints}
			p.subject.User = "someone else"
			assert.Equal(t, c.minted, p.minted(c.operation))
			if c.operation.By != "" {
				assert.Equal(t, c.identified, !p.underAlias(c.operation))
			}
		})
	}
}
