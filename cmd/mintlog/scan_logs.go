package main

import (
	"context"
	"io"

	"github.com/mintlog/mintlog/cmd/internal/logscan"
	"github.com/mintlog/mintlog/cmd/printable"
)

// auditLogHint follows the error for input without audit events.
const auditLogHint = "Use the file that kube-apiserver's --audit-log-path names, or a JSON export of it."

// scanLogs is logscan.Scan with progress messages.
func scanLogs(ctx context.Context, inputs []logscan.Input, progress io.Writer, o logscan.Options) ([]logscan.Result, error) {
	at, stop := printable.Progress(progress)
	defer stop()
	o.Progress = func(read, total int64) {
		if total >= read && total > 0 {
			at("read %d of %d MiB (%d%%)", read>>20, total>>20, 100*read/total)
		} else {
			at("read %d MiB", read>>20)
		}
	}
	return logscan.Scan(ctx, inputs, o)
}
