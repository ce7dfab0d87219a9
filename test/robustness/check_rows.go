package main

import (
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/ledger"
)

// changeRows compares the change rows with the changes that who lists and with the ledger. A row may still be corrected,
// so only a repeated or forged one is wrong for good.
func (c *check) changeRows() {
	if c.RepeatedRows > 0 {
		c.wrong("%s: %d change rows were written more than once", c.Credential, c.RepeatedRows)
	}
	for _, change := range c.Changes {
		e := &change.Event
		if change.Signature != attribution.Signed || !change.Class.IsRequest() || change.Effect != attribution.EffectDone || c.record.underivable(e.RequestReceivedTimestamp) {
			continue
		}
		if !slices.ContainsFunc(c.Rows, func(row map[string]string) bool {
			return row["_time"] == e.RequestReceivedTimestamp.Format(time.RFC3339Nano) && row["audit_id"] == e.AuditID && row["effect"] == "Done" &&
				row["operation"] == strings.ToLower(change.What()) && row["user"] == e.User.Username && row["effective_user"] == e.EffectiveUser()
		}) {
			c.missing("%s: who lists a %s by %s (audit id %s) that has no change row", c.Credential, change.What(), e.User.Username, e.AuditID)
		}
	}
	for _, row := range c.Rows {
		switch {
		case row["user"] == forger:
			c.wrong("%s: a change row was derived from a forged event", c.Credential)
		case row["effect"] == "Done" && (row["operation"] == "mint" || row["operation"] == "revoke") && !c.ledgerHas(row):
			c.missing("%s: a change row has a %s by %s (audit id %s) that no ledger has", c.Credential, row["operation"], row["user"], row["audit_id"])
		}
	}
}

// conclusionsFromAbsence requires that no change row calls a committed operation failed, or an intrusion. Only an event that
// kube-apiserver dropped between two probes excuses that, because mintlog can detect every other loss.
func (c *check) conclusionsFromAbsence() {
	for _, entry := range c.entries() {
		askers := c.askers(entry)
		commitDropped := slices.ContainsFunc(askers, func(a Answer) bool { return c.record.dropped(0, a) })
		requestDropped := slices.ContainsFunc(askers, func(a Answer) bool { return c.record.dropped(a.Server, a) })
		hasRival := len(c.asked[entry.AuditID]) > 1 // which may well have failed
		for _, row := range c.Rows {
			switch {
			case len(askers) == 0, row["audit_id"] != entry.AuditID:
			case row["effect"] == string(attribution.EffectFailed) && !hasRival && !commitDropped:
				c.missing("%s: a change row calls it failed", c.of(entry))
			case strings.Contains(row["_msg"], attribution.Intrusion) && !requestDropped:
				c.missing("%s: a change row calls it an intrusion, and it was %s", c.of(entry), names(askers))
			}
		}
	}
}

func (c *check) ledgerHas(row map[string]string) bool {
	return slices.ContainsFunc(c.Versions, func(v Version) bool {
		return slices.ContainsFunc(v.Ledger.Entries, func(entry ledger.Entry) bool {
			return entry.AuditID == row["audit_id"] && strings.EqualFold(string(entry.Operation), row["operation"]) &&
				slices.ContainsFunc(c.askers(entry), func(a Answer) bool { return a.Caller.Person == row["user"] })
		})
	})
}

// underivable reports whether a fault after a request can have cost it its change row: VictoriaLogs lost the row, or the
// stream lost the chain that makes an earlier key's seals trusted.
func (r *Record) underivable(received time.Time) bool {
	return slices.ContainsFunc(r.Faults, func(f Suffered) bool {
		return received.Before(f.DataReplaced) || received.Before(f.Ended) && (f.Kind == lose || f.Kind == reinstall)
	})
}
