package ingest

import (
	"math/rand/v2"
	"slices"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

// agreesWithLibrary checks that whatever the fast path accepts, the JSON library accepts with the same result.
func agreesWithLibrary(t *testing.T, line []byte) (accepted bool) {
	var fast, want event.Event
	if !decodeCompact(line, &fast) {
		return false
	}
	require.NoError(t, jsonv2.Unmarshal(line, &want), "%q", line)
	require.Equal(t, want, fast, "%q", line)
	return true
}

func TestTheFastPathAgreesWithTheJSONLibrary(t *testing.T) {
	refused := with(t, write, `"code":200`, `"status":"Failure","message":"zoë \"x\"","reason":"NotFound","details":{"name":"a","kind":"secrets","uid":"7"},"code":404`)
	edits := []string{"", `"`, `\`, ",", ":", "{", "}", "[", "]", " ", "0", "9", "-", "+", "\n", "\x1f", "\x7f", "\xff", "é", `\u00e9`, `\ud800`, `"a":"b",`, `"a":"b","a":"c",`, "null"}
	random := rand.New(rand.NewPCG(3, 4))
	accepted := 0
	for _, line := range []string{mint, write, refused} {
		require.True(t, agreesWithLibrary(t, []byte(line)), "kube-apiserver's lines take the fast path")
		for at := range len(line) {
			require.False(t, agreesWithLibrary(t, []byte(line[:at])))
			for _, edit := range edits {
				if agreesWithLibrary(t, slices.Replace([]byte(line), at, at+random.IntN(2), []byte(edit)...)) {
					accepted++
				}
			}
		}
	}
	require.Greater(t, accepted, 10_000)
}

func FuzzCompact(f *testing.F) {
	f.Add([]byte(mint))
	f.Add([]byte(write))
	f.Fuzz(func(t *testing.T, line []byte) { agreesWithLibrary(t, line) })
}
