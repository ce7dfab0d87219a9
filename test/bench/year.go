package main

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	yearAccounts   = 1000
	rotationPeriod = 30 * oneDay
)

// An agedArchive has the measurements of one generated archive.
type agedArchive struct {
	who, whoUntil, verify, verifyExport time.Duration
	jsonBytes, diskBytes                float64 // of a day's watermarks
}

// year asks generated archives of different ages. A real installation serves the ConfigMap and the credentials API.
func (b *bencher) year(ctx context.Context) (_ []figure, err error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: probesPerRound - 1, Log: os.Stderr})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	key, err := archive.OpenKey(filepath.Join(s.Directory(), "archive.key"))
	if err != nil {
		return nil, err
	}
	if err := startReplicated(ctx, s); err != nil {
		return nil, err
	}
	if err := checkWatermarkShape(ctx, s.VictoriaLogsURL(), key); err != nil {
		return nil, err
	}
	day, dayErr := b.measureAged(ctx, s, 1, probeHistory{key: key})
	year, yearErr := b.measureAged(ctx, s, 365, probeHistory{key: key, reboots: 12})
	old, oldErr := b.measureAged(ctx, s, 90, probeHistory{key: key, fragments: 3})
	if err := errors.Join(dayErr, yearErr, oldErr); err != nil {
		return nil, err
	}
	beside := func(what string, took, baseline time.Duration, goal string) figure {
		return figure{what + "; baseline: a one-day archive", ms(took), ms(baseline), ratio(took, baseline), goal}
	}
	return []figure{
		beside("who NAME --since 365d --strict, which waits 3 s for events in transit", year.who, day.who, "≤ 2"),
		beside("the same with --until, which does not wait", year.whoUntil, day.whoUntil, "-"),
		beside("who NAME --strict on 90 days of 0.5.0's fragments", old.who, day.who, "≤ 5"),
		beside("the same with --until", old.whoUntil, day.whoUntil, "-"),
		beside("verify --since 1d on a year, which checks the older rows too", year.verify, day.verify, "≤ 2"),
		beside("exporting one day of a year, and verify --export", year.verifyExport, day.verifyExport, "≤ 2"),
		{"a day's watermarks on disk; baseline: as JSON", fmt.Sprintf("%.2f MiB", year.diskBytes/(1<<20)), mib(year.jsonBytes), "-", "≤ 1 MiB"},
	}, nil
}

// startReplicated runs mode parts with two projectors and two archivers, and a round of probes every five seconds.
func startReplicated(ctx context.Context, s *sandbox.Sandbox) error {
	if _, err := s.RunParts(ctx, s.Binary()); err != nil {
		return err
	}
	projector := s.Process("project")
	projector.AddArguments(append(s.ProbeArguments(), "--attribution-deadline=20s")...)
	_, projectorErr := s.RunWith(ctx, projector.Replica("project-2"))
	_, archiverErr := s.RunWith(ctx, s.Process("archive").Replica("archive-2"))
	return errors.Join(projectorErr, archiverErr, projector.Restart(ctx))
}

// checkWatermarkShape requires that the real components write about one row a round, each as the generator would.
func checkWatermarkShape(ctx context.Context, server string, key ed25519.PrivateKey) error {
	const count = 10
	var rows []map[string]string
	if err := wait.Until(ctx, func(ctx context.Context) error {
		rows = victorialogs.Rows(must{}, server, `{log_source="mintlog_watermark"} last:>8 | delete _stream, _stream_id | sort by (last)`)
		if len(rows) < count {
			return errors.Join(fmt.Errorf("%d of %d watermarks are stored", len(rows), count), pause(ctx, time.Second))
		}
		return nil
	}); err != nil {
		return err
	}
	rounds := map[string]bool{}
	for _, r := range rows {
		at := func(field string) time.Time { t, _ := time.Parse(time.RFC3339Nano, r[field]); return t }
		run := coverage.Run{First: 1, From: at("from"), Until: at("until")}
		if _, err := fmt.Sscanf(r["run"]+" "+r["last"], "%d/1 %d", &run.Series, &run.Last); err != nil {
			return fmt.Errorf("a real watermark does not start with the first probe: %v", r)
		}
		var generated map[string]string
		if err := json.Unmarshal(probeHistory{key: key}.appendRow(nil, run, r["batches"], at("_time"), false), &generated); err != nil {
			return err
		}
		for name, value := range r {
			if name != "_time" && generated[name] != value {
				return fmt.Errorf("the field %s of a real watermark is %q, but %q is generated", name, value, generated[name])
			}
		}
		rounds[r["last"]] = true
	}
	if 4*len(rounds) < 3*len(rows) {
		return fmt.Errorf("the archivers wrote %d watermarks for %d rounds", len(rows), len(rounds))
	}
	return nil
}

func (b *bencher) measureAged(ctx context.Context, s *sandbox.Sandbox, days int, probes probeHistory) (a agedArchive, err error) {
	fmt.Fprintf(os.Stderr, "generating %d days\n", days)
	name := fmt.Sprint("year-", days)
	logs, err := victorialogs.Run(ctx, b.path(name), b.path(name+".log"), "-retentionPeriod=2y", "-memory.allowedBytes=614MiB") // 60 % of 1 GiB
	if err != nil {
		return a, err
	}
	defer logs.Kill()
	probes.until = time.Now().UTC().Truncate(time.Second).Add(-time.Minute)
	probes.from = probes.until.AddDate(0, 0, -days).Add(-time.Hour)
	size, err := probes.insert(logs.URL)
	if err != nil {
		return a, err
	}
	stored := victorialogs.Rows(must{}, logs.URL, `* | block_stats | stats sum(values_bytes, bloom_bytes, dict_bytes) bytes`)
	onDisk, err := strconv.ParseFloat(stored[0]["bytes"], 64)
	if err = errors.Join(err, archive.New(logs.URL, archive.DefaultCluster, nil).Import(ctx, probes.key, monthlyMints(probes.from, probes.until)...)); err != nil {
		return a, err
	}
	a.jsonBytes, a.diskBytes = float64(size/days), onDisk/float64(days)
	if err := logs.Restart(ctx); err != nil { // so that every row is on disk
		return a, err
	}
	medianOf := func(runs int, line, want string) time.Duration {
		took := make([]time.Duration, runs)
		for i := range took {
			began := time.Now()
			command := s.Command(ctx, sandbox.ClusterAdmin, "mintlog", strings.Fields(line)...)
			command.Env = append(command.Environ(), "MINTLOG_VICTORIALOGS="+logs.URL)
			out, failure := command.CombinedOutput()
			if took[i] = time.Since(began); failure != nil || !strings.Contains(string(out), want) {
				err = fmt.Errorf("mintlog %s on %d days (error: %v): %s", line, days, failure, out)
			}
		}
		return median(took)
	}
	_, credential := accountNamed(0)
	who := fmt.Sprintf("who %s --since=%dd --strict -o=json --attribution-deadline=2h", credential, days) // no new probes reach this archive
	a.who, a.whoUntil = medianOf(3, who, `"Signed"`), medianOf(5, who+" --until=2m", `"Signed"`)
	a.verify = medianOf(1, "verify --since=1d", "rows match their signatures")
	began, export, from := time.Now(), b.path(name+".json"), probes.until.Add(-oneDay).Format(time.RFC3339)
	exportErr := exportRows(ctx, logs.URL, from, export)
	a.verifyExport = time.Since(began)
	publicKey := base64.StdEncoding.EncodeToString(probes.key.Public().(ed25519.PublicKey))
	a.verifyExport += medianOf(3, "verify --export="+export+" --public-key="+publicKey+" --since="+from, "rows match their signatures")
	return a, errors.Join(exportErr, err)
}

// exportRows saves the signed rows since a time, as the audit guide does.
func exportRows(ctx context.Context, server, from, path string) error {
	query := "query=_time:>=" + from + ` _stream:{log_source=~"audit_log|mintlog_seal|mintlog_watermark"}`
	if out, err := exec.CommandContext(ctx, "curl", "-fsS", server+"/select/logsql/query", "--data-urlencode", query, "-o", path).CombinedOutput(); err != nil {
		return fmt.Errorf("export rows: %w: %s", err, out)
	}
	return nil
}

// monthlyMints returns a batch for each mint, oldest first. Account 0 has the newest.
func monthlyMints(from, until time.Time) (batches [][]event.Event) {
	const spacing = rotationPeriod / yearAccounts
	for n := int(until.Sub(from)/spacing) - 1; n >= 0; n-- {
		events := mintWithCommit(until.Add(-time.Duration(n+1)*spacing), n%yearAccounts, n)
		history := auditlog.Write(events[0], 100*time.Millisecond, "system:serviceaccount:mintlog:projector", "patch")
		batches = append(batches, append(events, auditlog.Received(events[0]), history))
	}
	return batches
}
