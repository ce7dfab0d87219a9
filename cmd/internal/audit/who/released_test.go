package who

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var recordAnswers = flag.Bool("record", false, "write the answers; copy this file into a checkout of 0.5.0 to do so")

const releasedAnswers = "testdata/answers-0.5.0.txt"

// generatedAnswers returns a line for each generated log: the number of history-only rows, and the initial of each other row's effect.
func generatedAnswers(t *testing.T) (lines []string) {
	add := func(rows []*Row) {
		effects := ""
		for _, r := range rows {
			if !r.HistoryOnly {
				effects += string(r.Effect[:1])
			}
		}
		lines = append(lines, fmt.Sprint(len(rows)-len(effects), effects))
	}
	for seed := range uint64(500) {
		add(drawRetriedMint(rand.New(rand.NewPCG(seed, 0))).rows(t))
		for _, state := range []pipelineState{allArchived, commitsTimeOut, inTransit, knownLoss, unnoticedLoss} {
			add(drawConcurrentMints(rand.New(rand.NewPCG(seed, 1)), state).requestRows(t))
		}
	}
	return lines
}

// The answers are those of 0.5.0, except for the corrections. The tests of the pairing compare the same logs with what happened.
func TestAnswersOfRelease050(t *testing.T) {
	answers := generatedAnswers(t)
	if *recordAnswers {
		var text string
		for ofSeed := range slices.Chunk(answers, 6) {
			text += strings.Join(ofSeed, " ") + "\n"
		}
		require.NoError(t, os.WriteFile(releasedAnswers, []byte(text), 0o644))
	}
	text, err := os.ReadFile(releasedAnswers)
	require.NoError(t, err)
	released, differences := strings.Fields(string(text)), map[string]int{}
	require.Len(t, answers, len(released))
	changes := func(answer string) int { return int(answer[0]-'0') + strings.Count(answer, "D") }
	for i, answer := range answers {
		require.Len(t, answer, len(released[i]), "log %d", i)
		require.Equal(t, changes(released[i]), changes(answer), "log %d", i)
		for row := 1; row < len(answer); row++ {
			if before, after := released[i][row], answer[row]; before != after {
				differences[fmt.Sprintf("%c to %c", before, after)]++
			}
		}
	}
	require.Equal(t, map[string]int{
		"U to D": 301, // the key identifies a request that had a history-only row beside it
		"U to F": 956, // a complete history lacks the request
		"D to F": 2,   // a failed request had passed for its sender's lost one
	}, differences)
}
