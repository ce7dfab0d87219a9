package event

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCanonicalTime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 10_000 {
		seconds, nanoseconds := random.Int64N(1<<40)-1<<37, random.Int64N(1e9)>>random.IntN(31)
		at := time.Unix(seconds, nanoseconds).In(time.FixedZone("", 60*random.IntN(600)))
		require.Equal(t, at.UTC().Truncate(time.Microsecond).Format("2006-01-02T15:04:05.000000Z"), canonicalTime(at))
	}
}
