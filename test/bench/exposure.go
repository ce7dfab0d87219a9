package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// writeManySecrets writes one read by maria, and then updates of a million other Secrets by someone else.
func writeManySecrets(to io.Writer) error {
	w := bufio.NewWriterSize(to, 1<<20) // Flush returns the first error
	for n := range 1_000_001 {
		e, object := others[2], *others[2].ObjectRef
		e.AuditID, e.ObjectRef, e.User.Username, e.Verb = fmt.Sprint(n), &object, "ci", "update"
		if object.Name = fmt.Sprint("s-", n); n == 0 {
			e.User.Username, e.Verb = "maria", "get"
		}
		_, _ = w.Write(auditLine(e, ""))
	}
	return w.Flush()
}

// exposure measures the speed of mintlog-audit exposure, and the memory of the questions about all Secrets.
func (b *bencher) exposure(ctx context.Context) (figures []figure, err error) {
	program, err := process.Binary("mintlog-audit")
	if err != nil {
		return nil, err
	}
	log := b.path("exposure.log")
	defer os.Remove(log)
	file, err := os.Create(log)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(writeManySecrets(file), file.Close()); err != nil {
		return nil, err
	}
	cost, err := runCosted(ctx, nil, "secret/s-0", program, "exposure", "maria", "--log", log)
	if err != nil {
		return nil, err
	}
	figures = append(figures, figure{"mintlog-audit exposure, peak resident memory, one row among a million Secrets", mib(cost.resident), "-", "-", "≤ 100 MiB"})
	cost, err = runCosted(ctx, nil, "", program, "who", "secret/*", "--max-rows=30000", "--log", log)
	if err == nil || !strings.Contains(err.Error(), "narrow the search") {
		return figures, errors.Join(errors.New("who did not refuse a million rows"), err)
	}
	figures = append(figures, figure{"mintlog-audit who 'secret/*' --max-rows 30000 on that log, peak resident memory until it refuses", mib(cost.resident), "-", "-", "≤ 100 MiB"})

	duckdb, err := b.duckDB(ctx)
	if err != nil {
		return figures, err
	}
	if err := (secretLog{events: whoLogEvents}).save(log); err != nil {
		return figures, err
	}
	for _, c := range []struct{ what, namespace, want string }{
		{"with Secrets to rotate", "tenant-acme", "orders-db"},
		{"in a namespace that the log lacks", "tenant-other", ""},
	} {
		elapsed, cpu, err := compareRuns(ctx, whoLogRounds, c.want,
			[]string{program, "exposure", whoLogUser, "-n", c.namespace, "--log", log}, []string{duckdb, "-csv", "-c", fmt.Sprintf(whoLogSQL, log)})
		if err != nil {
			return figures, err
		}
		what := "mintlog-audit exposure, elapsed, 500,000 events, " + c.what + "; baseline: the user's Secret requests with DuckDB's read_ndjson"
		figures = append(figures, figure{what, ms(elapsed[0]), ms(elapsed[1]), ratio(elapsed[0], elapsed[1]), "≤ 0.5"},
			figure{"the same, CPU time", ms(cpu[0]), ms(cpu[1]), ratio(cpu[0], cpu[1]), "-"})
	}
	return figures, nil
}
