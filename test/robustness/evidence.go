package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// saveEvidence puts what mintlog says about the accounts of a failed run beside the servers' logs. A seed does not repeat a
// run's timing, and later faults change the archive.
func (h *house) saveEvidence(seed uint64, r *Record) {
	err := attempt(func(t require.TestingT) {
		accounts := map[string]any{}
		for _, a := range r.Accounts {
			archived := victorialogs.Rows(t, h.VictoriaLogsURL(), `{log_source="audit_log"} objectRef.name:`+strconv.Quote(a.Credential)+" | sort by (_time)")
			accounts[a.Credential] = map[string]any{"who": a.Who, "status": a.View.Status, "changeRows": a.Rows, "panel": a.Panel, "archived": archived}
		}
		text, err := json.Marshal(accounts)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(h.Directory(), "logs", fmt.Sprintf("seed-%d.json", seed)), text, 0o600))
	})
	if err != nil {
		fmt.Fprintf(os.Stderr, "seed %d: cannot save the evidence: %v\n", seed, err)
	}
}
