package change

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// drawLog returns requests, commits, writes and deletions of one account, with shared audit IDs and lost events.
func drawLog(r *rand.Rand) (events []event.Event) {
	for range 1 + r.IntN(5) {
		request := auditlog.At(auditlog.Mint(noon, r.IntN(3)), noon.Add(time.Duration(r.IntN(20_000))*time.Millisecond))
		request.User.Username, request.ResponseStatus.Code = []string{"jane", "ivan"}[r.IntN(2)], []int{201, 403, 503, 504}[r.IntN(4)]
		if r.IntN(4) == 0 {
			request.ImpersonatedUser = &event.User{Username: "jane"}
		}
		write := []event.Event{
			auditlog.Commit(request, time.Second), auditlog.Commit(request, time.Millisecond), auditlog.Write(request, time.Second, auditlog.MintServer, "update"),
			auditlog.Write(request, time.Second, "olga", "update"), auditlog.Write(request, time.Second, "olga", "delete"),
		}[r.IntN(5)]
		write.ResponseStatus.Code = []int{200, 200, 200, 409, 504}[r.IntN(5)]
		events = append(events, auditlog.Received(request), request, write)
	}
	return slices.DeleteFunc(events, func(event.Event) bool { return r.IntN(4) == 0 })
}

// A changed row makes the archiver correct every stored one, and fails an earlier release's verify. The digest is what this
// file yields in a checkout of 0.5.0.
func TestRowsOfRelease050(t *testing.T) {
	digest, effects := sha256.New(), map[string]int{}
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		events, o := drawLog(r), attribution.JoinOptions{Now: noon.Add([]time.Duration{130 * time.Second, time.Hour}[r.IntN(2)])}
		var stored []Row
		for _, arrived := range [][]event.Event{events[:r.IntN(len(events)+1)], events} { // late events cause corrections
			comparison, isCovered := NewComparison("default"), r.IntN(4) > 0
			comparison.ShowsAbsence = func(*event.Event) bool { return isCovered }
			if o.Gaps = nil; r.IntN(4) == 0 {
				o.Gaps = []gap.Gap{{From: noon, Until: noon.Add(time.Second)}}
			}
			for _, row := range stored {
				comparison.AddStored(row)
			}
			require.NoError(t, Changes(arrived, Query{}, attribution.InNamespace("mintlog"), o, func(c *attribution.Change) error {
				comparison.AddChange(c)
				fmt.Fprintln(digest, c.Effect, c.Presumed())
				return nil
			}))
			rows := map[string]Row{}
			for id, missing := range comparison.Missing {
				rows[fmt.Sprint(id, missing.Doubted != nil)], stored = missing.Row, append(stored, missing.Row)
				effects[missing.Row["effect"]]++
			}
			fmt.Fprintln(digest, rows)
		}
	}
	assert.Equal(t, "248c9c09d92eed0703967e11af133b27 map[Done:3232 Failed:1799 Refused:139 Unknown:3157]", fmt.Sprintf("%x %v", digest.Sum(nil)[:16], effects))
}
