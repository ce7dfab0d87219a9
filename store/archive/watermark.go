package archive

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
)

// watermarkSource marks the rows that say which probes have arrived. No query for events asks for it.
const watermarkSource = "mintlog_watermark"

// watermarkLead is how far from the end of its run the newest watermark of that run can be filed.
const watermarkLead = time.Hour

// A watermark is the archiver's signed statement that a run of probes has arrived, and that VictoriaLogs has the events
// that preceded them. Each one repeats the run's start, so a reader needs only the newest of each run.
type watermark struct {
	coverage.Run
	// batches has the number of the newest seal in the two newest series, whose first seals name all earlier ones.
	batches map[string]int
}

func newestBatches(heads Heads) map[string]int {
	all, batches := slices.Sorted(maps.Keys(heads)), map[string]int{}
	for _, series := range all[max(len(all)-2, 0):] {
		batches[series] = heads[series].Number
	}
	return batches
}

// watermarkText is what a watermark's signature covers. No seal or change row starts like it.
func watermarkText(r row) []byte {
	return fmt.Appendf(nil, "%s %q", watermarkSource, []string{r[fieldCluster], r["run"], r["last"], r["from"], r["until"], r["batches"]})
}

func (w watermark) row(cluster string, key ed25519.PrivateKey, filed time.Time) row {
	var batches []string
	for _, series := range slices.Sorted(maps.Keys(w.batches)) {
		batches = append(batches, series+"="+strconv.Itoa(w.batches[series]))
	}
	r := row{
		fieldTime: formatTime(filed), fieldMessage: "watermark", "log_source": watermarkSource, fieldCluster: cluster,
		"run": fmt.Sprintf("%d/%d", w.Series, w.First), "last": strconv.FormatInt(w.Last, 10),
		"from": formatTime(w.From), "until": formatTime(w.Until), "batches": strings.Join(batches, " "),
		fieldKey: base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)),
	}
	r[fieldSignature] = base64.StdEncoding.EncodeToString(ed25519.Sign(key, watermarkText(r)))
	return r
}

// parseWatermark does not check the signature. A field that is absent or unreadable is zero, and proves nothing.
func parseWatermark(r row) (w watermark) {
	_, _ = fmt.Sscanf(r["run"]+"/"+r["last"], "%d/%d/%d", &w.Series, &w.First, &w.Last)
	w.From, _ = readTime(r, "from")
	w.Until, _ = readTime(r, "until")
	w.batches = map[string]int{}
	for batch := range strings.FieldsSeq(r["batches"]) {
		series, number, _ := strings.Cut(batch, "=")
		w.batches[series], _ = strconv.Atoi(number)
	}
	return w
}

// claimedKey returns the key that a row names, or nil.
func claimedKey(r row) ed25519.PublicKey {
	if key, err := base64.StdEncoding.DecodeString(r[fieldKey]); err == nil && len(key) == ed25519.PublicKeySize {
		return key
	}
	return nil
}

func isSignedWatermark(r row, cluster string) bool {
	key := claimedKey(r)
	signature, err := base64.StdEncoding.DecodeString(r[fieldSignature])
	return err == nil && key != nil && r[fieldCluster] == cluster && ed25519.Verify(key, watermarkText(r), signature)
}

// Watermarks returns what the probes prove about the time from from on, by the rows that a trusted key has signed.
func (a *Archive) Watermarks(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) (coverage.Watermarks, error) {
	runs, err := a.probeRuns(ctx, from, trusts)
	return coverage.NewWatermarks(runs, from), err
}

// Bounds of a query for watermarks.
const (
	minWatermarkPage, maxWatermarkPage = 64, 8192
	maxExcludedKeys                    = 32
)

// probeRuns returns the signed runs back to the period that starts at or before from. It reads the newest rows, and
// continues at the start of the period that they prove, so its cost follows the number of holes. Around a hole it reads
// every row: the fragments that 0.5.0 signed may close it.
func (a *Archive) probeRuns(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) ([]coverage.Run, error) {
	reader := watermarkReader{cluster: a.cluster, trusts: trusts}
	var before time.Time
	for size := minWatermarkPage; ; size = min(4*size, maxWatermarkPage) {
		page, err := a.newestWatermarks(ctx, before, reader.untrusted, size)
		if err != nil {
			return nil, err
		}
		reader.add(page)
		if len(page) < size {
			return reader.runs, nil
		}
		reached := page[len(page)-1].at
		next := reached.Add(time.Nanosecond) // more rows may have that time
		if next.Equal(before) && size == maxWatermarkPage {
			next = reached
		}
		for _, p := range reader.periods {
			if p.Until.Before(reached) {
				continue
			}
			if !p.From.After(from) {
				return reader.runs, nil
			}
			if start := p.From.Add(watermarkLead); start.Before(next) {
				next, size = start, minWatermarkPage
			}
		}
		before = next
	}
}

// newestWatermarks returns up to limit rows from before a time, newest first.
func (a *Archive) newestWatermarks(ctx context.Context, before time.Time, excludedKeys []string, limit int) (page []*filed, err error) {
	filter := ""
	for _, key := range excludedKeys {
		filter += "!" + exactly(fieldKey, key) + " "
	}
	err = a.eachWindow(ctx, time.Time{}, before, func(from, to time.Time) error {
		if len(page) >= limit {
			return nil
		}
		rows, err := a.collect(ctx, a.within(from, to, watermarkSource)+filter+"| sort by (_time) desc | limit "+strconv.Itoa(limit-len(page)))
		page = append(page, rows...)
		return err
	})
	return page, err
}

// A watermarkReader checks only the signatures of rows that add to the periods that it knows.
type watermarkReader struct {
	cluster string
	trusts  func(ed25519.PublicKey) bool

	runs, periods []coverage.Run
	untrusted     []string // keys whose rows need not be read
}

func (w *watermarkReader) add(page []*filed) {
	for _, f := range page {
		run, key := parseWatermark(f.row).Run, claimedKey(f.row)
		isKnown := slices.ContainsFunc(w.periods, func(p coverage.Run) bool { return p.Contains(run) })
		switch {
		case isKnown, key == nil:
		case !w.trusts(key):
			if name := base64.StdEncoding.EncodeToString(key); len(w.untrusted) < maxExcludedKeys && !slices.Contains(w.untrusted, name) {
				w.untrusted = append(w.untrusted, name)
			}
		case isSignedWatermark(f.row, w.cluster):
			w.runs, w.periods = append(w.runs, run), coverage.Periods(append(w.periods, run))
		}
	}
	w.runs = coverage.JoinRuns(w.runs)
	w.periods = coverage.Periods(w.runs)
}
