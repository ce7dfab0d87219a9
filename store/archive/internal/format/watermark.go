package format

import (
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

// WatermarkSource marks the rows that say which probes have arrived. No query for events asks for it.
const WatermarkSource = "mintlog_watermark"

// WatermarkLead is how far from the end of its run the newest watermark of that run can be filed.
const WatermarkLead = time.Hour

// A Watermark is the archiver's signed statement that a run of probes has arrived, and that VictoriaLogs has the events
// that preceded them. Each one repeats the run's start, so a reader needs only the newest of each run.
type Watermark struct {
	coverage.Run
	// Batches has the number of the newest seal in the newest series. The first seal of the oldest of them names all earlier ones.
	Batches map[string]int
}

// NewestBatches returns the batches that a watermark names: those of the two newest series and, after an outage, of every
// series back to the day on which it is filed. An export that ends on that day then needs no later seal. The series are
// consecutive, so no day in between can be left out of an export.
func NewestBatches(heads Heads, filed time.Time) map[string]int {
	all, batches := slices.Sorted(maps.Keys(heads)), map[string]int{}
	first := max(len(all)-2, 0)
	for first > 0 && SeriesStart(all[first]).After(filed) {
		first--
	}
	for _, series := range all[first:] {
		batches[series] = heads[series].Number
	}
	if len(batches) > 1 && SeriesStart(all[first]).After(filed) {
		batches[filed.UTC().Format(time.DateOnly)+"/none"] = 0 // says that no series precedes the others
	}
	return batches
}

// watermarkText is what a watermark's signature covers. No seal or change row starts like it.
func watermarkText(r Row) []byte {
	return fmt.Appendf(nil, "%s %q", WatermarkSource, []string{r[FieldCluster], r["run"], r["last"], r["from"], r["until"], r["batches"]})
}

// Row returns the signed row of a watermark.
func (w Watermark) Row(cluster string, key ed25519.PrivateKey, filed time.Time) Row {
	var batches []string
	for _, series := range slices.Sorted(maps.Keys(w.Batches)) {
		batches = append(batches, series+"="+strconv.Itoa(w.Batches[series]))
	}
	r := Row{
		FieldTime: FormatTime(filed), FieldMessage: "watermark", "log_source": WatermarkSource, FieldCluster: cluster,
		"run": fmt.Sprintf("%d/%d", w.Series, w.First), "last": strconv.FormatInt(w.Last, 10),
		"from": FormatTime(w.From), "until": FormatTime(w.Until), "batches": strings.Join(batches, " "),
		FieldKey: base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey)),
	}
	r[fieldSignature] = base64.StdEncoding.EncodeToString(ed25519.Sign(key, watermarkText(r)))
	return r
}

// ParseWatermark does not check the signature. A field that is absent or unreadable is zero, and proves nothing.
func ParseWatermark(r Row) (w Watermark) {
	_, _ = fmt.Sscanf(r["run"]+"/"+r["last"], "%d/%d/%d", &w.Series, &w.First, &w.Last)
	w.From, _ = ReadTime(r, "from")
	w.Until, _ = ReadTime(r, "until")
	w.Batches = map[string]int{}
	for batch := range strings.FieldsSeq(r["batches"]) {
		series, number, _ := strings.Cut(batch, "=")
		w.Batches[series], _ = strconv.Atoi(number)
	}
	return w
}

// ClaimedKey returns the key that a row names, or nil.
func ClaimedKey(r Row) ed25519.PublicKey {
	if key, err := base64.StdEncoding.DecodeString(r[FieldKey]); err == nil && len(key) == ed25519.PublicKeySize {
		return key
	}
	return nil
}

// IsSignedWatermark reports whether the key that a row names has signed it for the cluster. The caller decides whether
// to trust that key.
func IsSignedWatermark(r Row, cluster string) bool {
	key := ClaimedKey(r)
	signature, err := base64.StdEncoding.DecodeString(r[fieldSignature])
	return err == nil && key != nil && r[FieldCluster] == cluster && ed25519.Verify(key, watermarkText(r), signature)
}
