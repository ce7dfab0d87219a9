package main

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// insertedBatches are the batches that VictoriaLogs has at one moment, by ID.
type insertedBatches map[string]insertedBatch

type insertedBatch struct {
	rows     string // their number, with the seal
	auditIDs []string
}

// listBatches requires that nobody else stops or starts VictoriaLogs meanwhile.
func (h *house) listBatches(ctx context.Context) (batches insertedBatches, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		if p := h.Process(victoriaLogs); !p.Running() {
			if err := p.Restart(ctx); err != nil {
				return err
			}
		}
		batches = insertedBatches{}
		return attempt(func(t require.TestingT) {
			victorialogs.Flush(t, h.VictoriaLogsURL())
			for _, row := range victorialogs.Rows(t, h.VictoriaLogsURL(), "batch:* | stats by (batch) count() rows, uniq_values(auditID) ids") {
				batch := insertedBatch{rows: row["rows"]}
				require.NoError(t, json.Unmarshal([]byte(row["ids"]), &batch.auditIDs))
				batches[row["batch"]] = batch
			}
		})
	})
	return batches, err
}

// erasedBy returns the audit IDs in the batches that were inserted, or completed, after a backup. The time of a request
// does not tell: each kill of a consumer can delay its batch by a minute.
func (batches insertedBatches) erasedBy(backup insertedBatches) map[string]bool {
	erased := map[string]bool{}
	for id, batch := range batches {
		if backup[id].rows == batch.rows {
			continue
		}
		for _, auditID := range batch.auditIDs {
			erased[auditID] = true
		}
	}
	return erased
}

// erased reports whether emptying or restoring VictoriaLogs removed rows with the audit ID of a request.
func (r *Record) erased(a Answer) bool {
	return slices.ContainsFunc(r.Faults, func(f Suffered) bool { return f.Erased[a.AuditID] })
}
