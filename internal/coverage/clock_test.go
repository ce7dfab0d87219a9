package coverage

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// One probe opens a period with a slow clock. The holes before that period stay, and so does the time without a counter.
func TestSlowClockErasesNoHole(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		first, second, third := period(1, 10), period(40, 60), period(100, 200)
		if seed%2 == 0 {
			third.Series, third.First, third.Last = third.From.Unix(), 1, 101
		}
		third.From = second.Until.Add(-time.Duration(random.IntN(120)) * time.Minute)
		runs := []Run{first, second, third}
		random.Shuffle(len(runs), func(i, j int) { runs[i], runs[j] = runs[j], runs[i] })

		c := Coverage{Missing: NewWatermarks(runs, time.Time{}).Holes()}
		for number, wantMissing := range map[int64]bool{11: true, 39: true, 61: true, 79: true, 99: seed%2 == 0, 150: false} {
			at := period(number, number).From
			_, isMissing := c.Explain(at, at)
			require.Equal(t, wantMissing, isMissing, "seed %d, minute %d", seed, number)
		}
	}
}
