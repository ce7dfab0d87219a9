package main

import (
	"regexp"
	"slices"

	"github.com/mintlog/mintlog/store/ledger"
)

// panelLine matches the lines of the long query that state a mint or revoke as a fact.
var panelLine = regexp.MustCompile(`^\S+: (new password|revoked), by ([^ ,]+)(?:, acting as (\S+))? from `)

// A panelClaim is what such a line says.
type panelClaim struct {
	operation ledger.Operation
	caller    Caller
}

// panel checks that the panel shows every acknowledged operation under its caller, and no more operations than a caller
// can have made. The query runs as if the log were complete, so a difference counts only if it lasts.
func (c *check) panel() {
	shown := map[panelClaim]int{}
	for _, line := range c.Panel {
		// LogsQL cannot check signatures, so forged rows appear. They must not displace the real ones.
		if match := panelLine.FindStringSubmatch(line); match != nil && match[2] != forger {
			operation := map[string]ledger.Operation{"new password": ledger.Mint, "revoked": ledger.Revoke}[match[1]]
			shown[panelClaim{operation, Caller{match[2], match[3]}}]++
		}
	}
	least, most := c.panelBounds()
	for claim, n := range least {
		if shown[claim] < n {
			c.missing("%s: the panel shows %d of %d acknowledged %ss by %s", c.Credential, shown[claim], n, claim.operation, claim.caller)
		}
	}
	for claim, n := range shown {
		if n > most[claim] {
			c.missing("%s: the panel shows %d %ss by %s, who made at most %d", c.Credential, n, claim.operation, claim.caller, most[claim])
		}
	}
}

func (c *check) panelBounds() (least, most map[panelClaim]int) {
	least, most = map[panelClaim]int{}, map[panelClaim]int{}
	for _, entry := range c.entries() {
		askers := c.askers(entry)
		if !c.logged(askers) || c.erased(entry) { // LogsQL cannot check a commit's digest, so another request can inherit it
			for _, rival := range c.asked[entry.AuditID] {
				if !rival.done() && !slices.ContainsFunc(askers, func(a Answer) bool { return a.Caller == rival.Caller }) {
					most[panelClaim{entry.Operation, rival.Caller}]++
				}
			}
		}
		for _, a := range askers {
			claim := panelClaim{entry.Operation, a.Caller}
			most[claim]++
			if (!c.logged(askers) || c.erased(entry)) && a.Caller.As != "" { // a RequestReceived event has no impersonated user
				most[panelClaim{entry.Operation, Caller{Person: a.Caller.Person}}]++
			}
			if a.done() && c.logged(askers) && !c.erased(entry) {
				least[claim]++
			}
		}
	}
	return least, most
}

// erased reports whether VictoriaLogs may have lost rows of an operation.
func (c *check) erased(entry ledger.Entry) bool {
	return slices.ContainsFunc(c.askers(entry), c.record.erased)
}
