package archive

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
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

// watermarkLead is how long before the end of its run a watermark can be filed.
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
	beginsEarlier := func(r coverage.Run) bool { return !r.From.IsZero() && !r.From.After(from) }
	if err == nil && !from.IsZero() && !slices.ContainsFunc(runs, beginsEarlier) { // from may lie in a hole
		runs, err = a.probeRuns(ctx, time.Time{}, trusts)
	}
	return coverage.NewWatermarks(runs, from), err
}

var errForgedWatermark = errors.New("a watermark's signature is invalid")

// probeRuns returns the runs that end at or after from, and perhaps earlier ones.
func (a *Archive) probeRuns(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) (runs []coverage.Run, err error) {
	if !from.IsZero() {
		from = from.Add(-watermarkLead)
	}
	scan := func(pipe string, forged error) error {
		return a.scan(ctx, from, time.Time{}, watermarkSource, pipe, func(r row) error {
			if key := claimedKey(r); key == nil || !trusts(key) {
				return nil
			}
			if !isSignedWatermark(r, a.cluster) {
				return forged
			}
			if runs = append(runs, parseWatermark(r).Run); len(runs)%10_000 == 0 {
				runs = coverage.JoinRuns(runs)
			}
			return nil
		})
	}
	err = scan(`| sort by ("last" desc, "until" desc) partition by ("run", "key") limit 1`, errForgedWatermark)
	if errors.Is(err, errForgedWatermark) { // it may hide the real one
		err = scan("", nil)
	}
	return coverage.JoinRuns(runs), err
}
