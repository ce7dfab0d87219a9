package main

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

const (
	whoLogEvents  = 500_000
	whoLogRounds  = 5
	slowRounds    = 3  // against a baseline that takes seconds
	releaseRounds = 21 // against an earlier release, which differs by little
	secretEvery   = 20 // lines, of which one is a Secret event
	whoLogUser    = "dev07@example.org"
	// whoLogFilter selects what "who secret/orders-db -n tenant-acme" does, without merging stages or folding repeats.
	whoLogFilter = `select(.objectRef.resource == "secrets" and (.objectRef.namespace // "tenant-acme") == "tenant-acme"
		and (.objectRef.name // "orders-db") == "orders-db") | [.requestReceivedTimestamp, .verb, .user.username, .impersonatedUser.username]`
	// whoLogSQL does the same for "who secret/* --by USER". Naming the columns spares DuckDB the detection of a schema.
	whoLogSQL = `SELECT objectRef.namespace, objectRef.name, verb, count(*), max(requestReceivedTimestamp)
		FROM read_ndjson('%s', columns = {verb: 'VARCHAR', requestReceivedTimestamp: 'VARCHAR', "user": 'STRUCT(username VARCHAR)',
			objectRef: 'STRUCT(resource VARCHAR, namespace VARCHAR, name VARCHAR)'})
		WHERE objectRef.resource = 'secrets' AND "user".username = '` + whoLogUser + `' GROUP BY ALL`
	// whoLogCSVSQL selects what whoLogFilter does. It parses the JSON only of rows that mention Secrets.
	whoLogCSVSQL = `WITH candidates AS MATERIALIZED (
			SELECT message FROM read_csv('%s', header = true, auto_detect = false, quote = '"', escape = '"', columns = {stamp: 'VARCHAR', message: 'VARCHAR'})
			WHERE contains(message, '"secrets"'))
		SELECT json_extract_string(message, ['$.requestReceivedTimestamp', '$.verb', '$.user.username']) FROM candidates
		WHERE json_extract_string(message, '$.objectRef.resource') = 'secrets'
			AND coalesce(json_extract_string(message, '$.objectRef.name'), 'orders-db') = 'orders-db'`
)

// A secretLog is a log in which every Secret event is a distinct request, by one of twenty users. One in five concerns orders-db.
type secretLog struct {
	events     int
	cloudWatch bool // as "aws logs filter-log-events" prints it
	csv        bool // as the console of Logs Insights downloads it
	// If stage is set, every event is a watch of all Secrets at that stage, by a ServiceAccount at a new address.
	stage event.Stage
}

func (l secretLog) write(to io.Writer) error {
	const idMark, addressMark = "ZZZZZZZZ", "fd00::YYYY:YYYY"
	record := func(e event.Event) []byte {
		if l.cloudWatch {
			return fmt.Appendf(nil, "        {\n            \"logStreamName\": \"kube-apiserver-audit-0123456789abcdef0123456789abcdef\",\n"+
				"            \"timestamp\": 1767225600000,\n            \"message\": %q,\n            \"ingestionTime\": 1767225600412,\n"+
				"            \"eventId\": \"39410447812345678901234567890123456789012345678901234567\"\n        },\n", auditlog.Line(e, ""))
		}
		if l.csv {
			return fmt.Appendf(nil, "2026-01-01 00:00:00.008,\"%s\"\n", strings.ReplaceAll(auditlog.Line(e, ""), `"`, `""`))
		}
		return auditLine(e, "")
	}
	var secrets, rest [][]byte
	for _, e := range others {
		if e.ObjectRef.Resource != "secrets" {
			rest = append(rest, record(e))
		}
	}
	names, every := []string{"", "orders-db", "tls", "registry", "webhook-ca", "backup", "smtp", "oauth", "cache", "search"}, secretEvery
	for n := range 20 * len(names) {
		e, object := others[2], *others[2].ObjectRef
		e.AuditID, e.User.Username, e.ObjectRef = idMark+e.AuditID[len(idMark):], fmt.Sprintf("dev%02d@example.org", n/len(names)), &object
		if object.Name = names[n%len(names)]; object.Name == "" {
			e.Verb = "list"
		}
		if l.stage != "" {
			every, object.Name, e.Verb, e.Stage, e.User.Username, e.SourceIPs = 1, "", "watch", l.stage, others[2].User.Username, []string{addressMark}
		}
		e.RequestURI = "/api/v1/namespaces/tenant-acme/secrets/" + object.Name
		secrets = append(secrets, record(e))
	}
	w := bufio.NewWriterSize(to, 1<<20) // Flush returns the first error
	if l.cloudWatch {
		_, _ = w.WriteString("{\n    \"events\": [\n")
	}
	if l.csv {
		_, _ = w.WriteString("@timestamp,@message\n")
	}
	for n := range l.events {
		line := rest[n%len(rest)]
		if n%every == 0 {
			line = bytes.Replace(secrets[n/every%len(secrets)], []byte(idMark), fmt.Appendf(nil, "%08x", n), 1)
			line = bytes.Replace(line, []byte(addressMark), fmt.Appendf(nil, "fd00::%x:%x", n>>16, n&0xffff), 1)
		}
		if l.cloudWatch && n == l.events-1 {
			line = slices.Concat(bytes.TrimSuffix(line, []byte(",\n")), []byte("\n    ],\n    \"searchedLogStreams\": []\n}\n"))
		}
		if _, err := w.Write(line); err != nil {
			return err
		}
	}
	return w.Flush()
}

// save compresses the log if the path ends in .gz.
func (l secretLog) save(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	if filepath.Ext(path) != ".gz" {
		return errors.Join(l.write(file), file.Close())
	}
	compressed := gzip.NewWriter(file)
	return errors.Join(l.write(compressed), compressed.Close(), file.Close())
}

// A commandCost is what one run of a program took.
type commandCost struct {
	elapsed, cpu time.Duration
	resident     float64
}

// runCosted runs a program whose output must contain want, and which must succeed. It samples the peak memory, because the figure that the
// kernel reports at exit includes this process's.
func runCosted(ctx context.Context, stdin io.Reader, want string, line ...string) (cost commandCost, err error) {
	var out bytes.Buffer
	command := exec.CommandContext(ctx, line[0], line[1:]...)
	var messages strings.Builder
	command.Env = []string{"LC_ALL=C", "PATH=" + os.Getenv("PATH"), "HOME=" + os.TempDir()}
	command.Stdin, command.Stdout, command.Stderr = stdin, &out, &messages
	began, ended := time.Now(), make(chan error, 1)
	if err := command.Start(); err != nil {
		return cost, err
	}
	go func() { ended <- command.Wait() }()
	for {
		select {
		case <-time.After(10 * time.Millisecond):
			peak, _ := memory(command.Process.Pid, "VmHWM") // it may just have exited
			cost.resident = max(cost.resident, peak)
		case err := <-ended:
			cost.elapsed, cost.cpu = time.Since(began), command.ProcessState.UserTime()+command.ProcessState.SystemTime()
			if err != nil || !bytes.Contains(out.Bytes(), []byte(want)) {
				return cost, errors.Join(fmt.Errorf("%s failed or did not print %q: %s", line[0], want, messages.String()), err)
			}
			return cost, nil
		}
	}
}

// duckDB returns the program in PATH, or installs it from conda-forge.
func (b *bencher) duckDB(ctx context.Context) (string, error) {
	if path, err := exec.LookPath("duckdb"); err == nil {
		return path, nil
	}
	prefix := b.path("duckdb")
	if path, err := exec.LookPath(filepath.Join(prefix, "bin", "duckdb")); err == nil {
		return path, nil
	}
	out, err := exec.CommandContext(ctx, "micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", "duckdb-cli").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("put duckdb or micromamba in PATH: %w: %s", err, out)
	}
	return filepath.Join(prefix, "bin", "duckdb"), nil
}

// compareRuns runs two programs in turn, and returns their median elapsed and CPU times. Both must print want.
func compareRuns(ctx context.Context, rounds int, want string, ours, theirs []string) (elapsed, cpu [2]time.Duration, err error) {
	var elapseds, cpus [2][]time.Duration
	for range rounds {
		for i, line := range [][]string{ours, theirs} {
			cost, err := runCosted(ctx, nil, want, line...)
			if err != nil {
				return elapsed, cpu, err
			}
			elapseds[i], cpus[i] = append(elapseds[i], cost.elapsed), append(cpus[i], cost.cpu)
		}
	}
	return [2]time.Duration{median(elapseds[0]), median(elapseds[1])}, [2]time.Duration{median(cpus[0]), median(cpus[1])}, nil
}

// whoLog compares mintlog-audit with ripgrep, DuckDB and jq on files in the page cache. A missing baseline fails its row.
func (b *bencher) whoLog(ctx context.Context) (figures []figure, failed error) {
	program, err := process.Binary("mintlog-audit")
	if err != nil {
		return nil, err
	}
	plain, export, zipped, table := b.path("secrets.log"), b.path("secrets.json"), b.path("secrets.log.gz"), b.path("secrets.csv")
	for _, path := range []string{plain, export, zipped, table} {
		defer os.Remove(path)
		if err := (secretLog{events: whoLogEvents, cloudWatch: path == export, csv: path == table}).save(path); err != nil {
			return nil, err
		}
	}
	who := func(log string) []string {
		return []string{program, "who", "secret/orders-db", "-n", "tenant-acme", "--log", log}
	}
	rg, noRg := debian.NeedProgram(ctx, os.Stderr, "ripgrep", "rg")
	jq, noJq := debian.NeedProgram(ctx, os.Stderr, "jq", "jq")
	duckdb, noDuckDB := b.duckDB(ctx)
	for _, c := range []struct {
		what, goal   string
		rounds       int
		ours, theirs []string
		missing      error
	}{
		{"one Secret in 500,000 events, 5 % of them for Secrets; baseline: rg -F NAME", "≤ 1.5", whoLogRounds, who(plain), []string{rg, "-F", "orders-db", plain}, noRg},
		{"one Secret in their CloudWatch export; baseline: rg -F NAME", "≤ 3.7", whoLogRounds, who(export), []string{rg, "-F", "orders-db", export}, noRg},
		{"one Secret in the log with gzip; baseline: rg -z -F NAME", "≤ 0.18", slowRounds, who(zipped), []string{rg, "-z", "-F", "orders-db", zipped}, noRg},
		{"all Secrets of one user; baseline: DuckDB's read_ndjson", "≤ 0.5", whoLogRounds,
			[]string{program, "who", "secret/*", "--by", whoLogUser, "--log", plain}, []string{duckdb, "-csv", "-c", fmt.Sprintf(whoLogSQL, plain)}, noDuckDB},
		{"one Secret in their CSV export; baseline: DuckDB's read_csv", "≤ 0.5", slowRounds,
			who(table), []string{duckdb, "-csv", "-c", fmt.Sprintf(whoLogCSVSQL, table)}, noDuckDB},
		{"one Secret, one run; baseline: the equivalent jq filter", "≤ 0.05", 1, who(plain), []string{jq, "-c", whoLogFilter, plain}, noJq},
	} {
		what := "mintlog-audit who, elapsed, " + c.what
		if c.missing != nil {
			figures, failed = append(figures, figure{what, "-", "FAILED: not installed", "-", c.goal}), errors.Join(failed, c.missing)
			continue
		}
		elapsed, cpu, err := compareRuns(ctx, c.rounds, "get", c.ours, c.theirs)
		if err != nil {
			return figures, errors.Join(failed, err)
		}
		figures = append(figures, figure{what, ms(elapsed[0]), ms(elapsed[1]), ratio(elapsed[0], elapsed[1]), c.goal},
			figure{"the same, CPU time", ms(cpu[0]), ms(cpu[1]), ratio(cpu[0], cpu[1]), "-"})
		if b.options.earlierAudit == "" {
			continue
		}
		if elapsed, _, err = compareRuns(ctx, releaseRounds, "get", c.ours, slices.Concat([]string{b.options.earlierAudit}, c.ours[1:])); err != nil {
			return figures, errors.Join(failed, err)
		}
		figures = append(figures, figure{"the same, elapsed; baseline: the earlier release", ms(elapsed[0]), ms(elapsed[1]), ratio(elapsed[0], elapsed[1]), "≤ 1"})
	}
	for _, c := range []struct {
		what, want string
		log        secretLog
	}{
		{"5 million events on standard input", "(1250 times)", secretLog{events: 10 * whoLogEvents}},
		{"the same as CSV", "(1250 times)", secretLog{events: 10 * whoLogEvents, csv: true}},
		{"a million matching requests, each from another address", "(1000000 times)", secretLog{events: 1_000_000, stage: event.ResponseComplete}},
		{"the same, all unfinished", "(1000000 times)", secretLog{events: 1_000_000, stage: "ResponseStarted"}},
	} {
		reader, writer := io.Pipe()
		go func() { writer.CloseWithError(c.log.write(writer)) }()
		cost, err := runCosted(ctx, reader, c.want, who("-")...)
		if _ = reader.Close(); err != nil {
			return figures, errors.Join(failed, err)
		}
		figures = append(figures, figure{"mintlog-audit who, peak resident memory, " + c.what, mib(cost.resident), "-", "-", "≤ 100 MiB"})
	}
	return figures, failed
}
