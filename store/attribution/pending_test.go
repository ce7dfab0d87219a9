package attribution

import (
	"testing"
	"time"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// The history that a reader sees may not have the operation yet.
func TestPendingRequestIsNotRuledOutByTheHistory(t *testing.T) {
	uncertain := write(auditlog.MintServer, "update")
	uncertain.ResponseStatus.Code = 504
	all := records("", mint("jane", 503), uncertain)
	o := withAccount(testUID, -time.Hour, Operation{Operation: ledger.Mint, At: noon.Add(-time.Minute), By: "olga"})

	o.Now = noon.Add(DefaultDeadline - time.Second)
	expect(t, o, all, "jane Mint Unknown")
	o.Now = noon.Add(DefaultDeadline + time.Second)
	expect(t, o, all, "jane Mint Failed")
}
