package engine

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/mintlog/mintlog/store/ledger"
)

func TestApplierReport(t *testing.T) {
	for passwords, want := range map[string]string{
		`{}`:                                                      "^Pending: .*deployment/orders-applier",
		`{blue: {id: older, applied: true}}`:                      "^Pending",
		`{green: {id: newest, applied: true}}`:                    "^Pending",
		`{blue: {id: older, error: refused}}`:                     "^Pending",
		`{blue: {id: newest, error: refused}}`:                    "^Failed: .*refused$",
		`{blue: {id: newest, applied: true}}`:                     "^Applied: $",
		`{blue: {id: newest, applied: true, error: unreachable}}`: "^Applied: .*last check failed: unreachable$",
		`{blue: {id: newest, applied: true, repairedAt: noon}}`:   "^Applied: .*held another password at noon",
		`{blue: {id: newest, applied: true, unverifiable: true}}`: "^Applied: .*does not show",
	} {
		t.Run(passwords, func(t *testing.T) {
			var set map[string]any
			require.NoError(t, yaml.Unmarshal([]byte("status: {passwords: "+passwords+"}"), &set))
			report := applierReport(set, "orders", "blue", ledger.Entry{ID: "newest"})
			assert.Regexp(t, want, report.State+": "+report.Message)
		})
	}
}
