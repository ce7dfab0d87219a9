package archivetest

import (
	"bytes"
	"crypto/ed25519"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/gap"
)

// Key signs what tests archive.
var Key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func VerifyRows(t *testing.T, a *search.Archive, span change.Span, gaps ...gap.Gap) checker.Verdict {
	t.Helper()
	verdict, err := checker.Verify(t.Context(), a, checker.VerifyOptions{Keys: PublicKeys(Key), Now: time.Now(), Own: MintServer, ChangeRows: span, Gaps: gaps})
	require.NoError(t, err)
	return verdict
}

var (
	OtherKey  = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{42}, ed25519.SeedSize))
	Yesterday = time.Now().UTC().Truncate(timing.Day).Add(-12 * time.Hour)
)

func PublicKeys(keys ...ed25519.PrivateKey) (public []ed25519.PublicKey) {
	for _, key := range keys {
		public = append(public, key.Public().(ed25519.PublicKey))
	}
	return public
}

// Findings lists the kinds of differences and doubts in a verdict. A fatal doubt ends with "!".
func Findings(v checker.Verdict) string {
	var all []string
	for _, d := range v.Differences {
		all = append(all, string(d.Fault))
	}
	for _, d := range v.Doubts {
		all = append(all, string(d.Reason)+map[bool]string{true: "!"}[d.Fatal])
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

// Later looks when all has long arrived.
func Later(o checker.VerifyOptions) checker.VerifyOptions {
	o.Now, o.Tell = time.Now().Add(time.Hour), func(string, int) {}
	return o
}
