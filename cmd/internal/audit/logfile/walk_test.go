package logfile

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func line(n int, body string) string {
	return auditlog.Line(auditlog.Mint(time.Unix(1777881600, 0), n), body)
}

// wrap puts events into a random layout.
func wrap(random *rand.Rand, depth int, next func() string) string {
	kind := random.IntN(8)
	if depth == 0 || kind == 0 {
		return next()
	}
	var children []string
	for i := range 1 + random.IntN(2) {
		child := wrap(random, depth-1, next)
		if children = append(children, child); kind > 4 {
			children[i] = fmt.Sprintf(`"m%d" : %s`, i, child)
		}
	}
	switch text := strings.Join(children, ",\n"); {
	case kind > 4:
		return `{"n":-1.5e3,"s":"}]\\",` + text + `,"z":null}`
	case kind > 2:
		return "[true, " + text + "]"
	default:
		quoted, _ := json.Marshal("[" + text + "]") // a string always marshals
		return `{"q":` + string(quoted) + "}"
	}
}

// export returns a random layout of events whose bodies hold forged events in random layouts.
func export(seed uint64) (text string, events []string) {
	random := rand.New(rand.NewPCG(seed, 7))
	text = wrap(random, 4, func() string {
		e := line(len(events), wrap(random, 2, func() string { return line(999, "") }))
		if random.IntN(2) == 0 { // as a store that sorts the members writes it
			var members map[string]json.RawMessage
			_ = json.Unmarshal([]byte(e), &members)
			sorted, _ := json.Marshal(members)
			e = string(sorted)
		}
		events = append(events, e)
		return e
	})
	return text, events
}

func walk(text string) (found []string, err error) {
	w := Walker{Found: func(text []byte, _, _ string) { found = append(found, string(text)) }}
	err = w.Bytes([]byte(text))
	return found, err
}

func TestRandomLayoutsGiveExactlyTheOutermostEvents(t *testing.T) {
	for seed := range uint64(300) {
		text, events := export(seed)
		found, err := walk(text)
		require.NoError(t, err, seed)
		require.Equal(t, events, found, seed)
	}
}

func TestTruncationIsAnErrorAndExposesNoBody(t *testing.T) {
	for seed := range uint64(100) {
		text, events := export(seed)
		random := rand.New(rand.NewPCG(seed, 8))
		for range 20 {
			found, err := walk(text[:1+random.IntN(len(text)-1)])
			require.Error(t, err, seed)
			require.Subset(t, events, found, seed)
		}
	}
}

func TestStreamCrossesItsWindow(t *testing.T) {
	e := line(0, `"`+strings.Repeat("x", 1<<20)+`"`)
	const events = 3 * envelope.MaxEvent >> 20
	text := `{"hits":[` + strings.Repeat(`{"_source":`+e+`},`, events) + `0]}`
	found := 0
	w := Walker{Found: func(text []byte, path, _ string) {
		found++
		require.True(t, string(text) == e && path == ".hits[]._source", path)
	}}
	require.NoError(t, w.Stream(iotest.HalfReader(strings.NewReader(text))))
	require.Equal(t, events, found)
	require.ErrorIs(t, w.Stream(io.MultiReader(strings.NewReader("{}"), iotest.ErrReader(os.ErrClosed))), os.ErrClosed)
	require.ErrorIs(t, w.Bytes([]byte(strings.Repeat("[", 1000))), ErrTooDeep)
}

// FuzzWalk holds that any text ends the walk, and that no body is taken for an event.
func FuzzWalk(f *testing.F) {
	for seed := range uint64(10) {
		text, _ := export(seed)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = walk(text)
		if e := line(0, text); json.Valid([]byte(text)) {
			found, err := walk(`{"rows":[` + e + `]}`)
			require.NoError(t, err)
			require.Equal(t, []string{e}, found)
		}
	})
}
