package main

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
)

// A testMutant is a bug that a package's test must find. It needs no cluster.
type testMutant struct {
	mistake string
	mutation
	test string
}

// pkg returns the package of the test. The archive's format is tested through the verdicts of its checker.
func (m testMutant) pkg() string {
	if path.Dir(m.file) == "store/archive/internal/format" {
		return "./store/archive/internal/checker"
	}
	return "./" + path.Dir(m.file)
}

var testMutants = []testMutant{
	{
		"seal chain: the recorded heads stop advancing",
		mutation{"store/archive/internal/format/seal.go", "head.Number > h[series].Number", "h[series].Number == 0"},
		"TestRecordedHeads",
	},
	{
		"seal chain: the newest day is forgotten instead of the oldest",
		mutation{"store/archive/internal/format/seal.go", "delete(next, slices.Min(", "delete(next, slices.Max("},
		"TestRecordedHeads",
	},
	{
		"seal chain: a signature is checked only for its length",
		mutation{"store/archive/internal/format/sealed.go", "!ed25519.Verify(key, []byte(r[FieldSeal]), signature)", "len(signature) != ed25519.SignatureSize"},
		"TestSealIntegrity",
	},
	{
		"seal chain: a seal need not name its predecessor",
		mutation{"store/archive/internal/checker/seals.go", " || !missing && l.previous != before.digest", ""},
		"TestSealIntegrity",
	},
	{
		"seal chain: a row's digest does not separate its fields",
		mutation{"store/archive/internal/format/seal.go", "append(append(strconv.AppendInt(canonical, int64(len(part)), 10), ':'), part...)", "append(canonical, part...)"},
		"TestSealIntegrity",
	},
	{
		"checkpoint: it moves past a loss that is not recorded yet",
		mutation{"ingest/file/follower.go", " || f.loss != nil", ""},
		"TestCheckpointAfterUnreadableLastLine",
	},
	{
		"checkpoint: the time of the last line is not restored",
		mutation{"ingest/file/rotation.go", "f.seen, f.last = s.Time, s.Place", "f.last = s.Place"},
		"TestAFileThatIsGoneIsAGapBetweenTheLinesAroundIt",
	},
	{
		"checkpoint: a failed write is not retried",
		mutation{"ingest/file/checkpoint.go", "c.unsaved = since\n", ""},
		"TestACheckpointComesBackAsItWasLastSaved",
	},
	{
		"fold: a Conflict finding is lost with the evidence",
		mutation{"projector/fold.go", "[i : i+1], conflicts", "[i : i+1], conflicts[:0]"},
		"TestWithoutEvidenceWhatTheLedgerConfirmsStays",
	},
	{
		"fold: an old history entry is matched by revision alone",
		mutation{"projector/fold.go", "e.ID == entry.ID && e.Revision == entry.Revision", "e.Revision == entry.Revision"},
		"TestFoldAfterRevisionIsReused",
	},
	{
		"fold: another user's RequestReceived event is not kept as evidence",
		mutation{"projector/evidence.go", "slices.Concat(kept, requests, others, ", "slices.Concat(kept, requests, others[:0], "},
		"TestTheEvidenceFoldsToWhatAllEventsFoldTo",
	},
}

// runTestMutants requires each mutant's test to pass without the mutation, and to fail with it.
func runTestMutants(ctx context.Context, b builder, mutants []testMutant, report *mutantReport) error {
	tests := map[string][]string{} // by package
	for _, m := range mutants {
		tests[m.pkg()] = append(tests[m.pkg()], m.test)
	}
	for _, pkg := range slices.Sorted(maps.Keys(tests)) {
		failed, output, err := b.test(ctx, pkg, tests[pkg])
		if err != nil {
			return err
		}
		if len(failed) > 0 {
			return fmt.Errorf("%s of %s fails without a mutant:\n%s", failed[0], pkg, output)
		}
	}
	for _, m := range mutants {
		_, overlay, err := b.overlay(m.mutation)
		if err != nil {
			return fmt.Errorf("%s: %w", m.mistake, err)
		}
		failed, _, err := b.test(ctx, m.pkg(), []string{m.test}, overlay)
		if err != nil {
			return fmt.Errorf("%s: %w", m.mistake, err)
		}
		report.add(m.mistake, len(failed) > 0, m.test+" passes")
	}
	return nil
}
