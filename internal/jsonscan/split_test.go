package jsonscan

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// smallWindow holds as little text as it can, and so moves it often.
func smallWindow(text string) *Window {
	return &Window{Source: iotest.OneByteReader(strings.NewReader(text)), Limit: 1 << 10}
}

// splitCalls lists what a Splitter reports, without whitespace.
func splitCalls(text string) (calls []string, err error) {
	in := smallWindow(text)
	note := func(kind string, text []byte) {
		calls = append(calls, kind+strings.Join(strings.Fields(string(text)), ""))
	}
	splitter := Splitter{
		In: in, BeginPage: func() { note("begin", nil) }, EndPage: func(page []byte) { note("end", page) },
		Record: func(depth int) error { note(fmt.Sprint(depth, ":"), in.Consumed()); return nil },
	}
	err = splitter.Split()
	return calls, err
}

func TestSplitter(t *testing.T) {
	for name, c := range map[string]struct {
		text  string // each space stands for any whitespace
		calls []string
	}{
		"records": {`{ "a" : [ 1 ] , "items" : 2 } { }`, []string{`2:{"a":[1],"items":2}`, `1:{}`}},
		"a list":  {`[ { } , [ { } ] , "a" ] [ ]`, []string{`1:{}`, `2:[{}]`, `0:"a"`}},
		"members around a page's list": {
			`{ "total" : 2 , "events" : [ { } , { } ] , "next" : "a" }`, []string{"begin", `1:{}`, `1:{}`, `end{"total":2,"events":[],"next":"a"}`},
		},
		"an empty page": {`{ "entries" : [ ] , "next" : "a" }`, []string{"begin", `end{"entries":[],"next":"a"}`}},
		"pages are entered three lists deep": {
			`[ { "items" : [ { "records" : [ { "items" : [ ] } ] } ] } ]`, []string{"begin", "begin", `2:{"items":[]}`, `end{"records":[]}`, `end{"items":[]}`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(50) {
				random := rand.New(rand.NewPCG(seed, 0))
				var text strings.Builder
				for token := range strings.FieldsSeq(c.text) {
					text.WriteString(token + strings.Repeat(" \n", random.IntN(20)))
				}
				calls, err := splitCalls(text.String())
				require.NoError(t, err, "seed %d", seed)
				require.Equal(t, c.calls, calls, "seed %d", seed)
			}
		})
	}
	for _, text := range []string{`[{} {}]`, `[{},]`, `[,{}]`, `[{}`, `{"a":1 "b":2}`, `{,"a":1}`, `{"a" 1}`, `{1:2}`, `{"a`, `{"a":}`, `{} 1`, "{}\x00"} {
		t.Run(fmt.Sprintf("refuses %q", text), func(t *testing.T) {
			_, err := splitCalls(text)
			assert.ErrorIs(t, err, ErrSyntax)
		})
	}
}

func TestWindowDiscard(t *testing.T) {
	const text = "a\nbc\n\nd"
	for n := range len(text) + 2 {
		t.Run(fmt.Sprint(n, " bytes"), func(t *testing.T) {
			in, end := smallWindow(text), min(n, len(text))
			in.Discard(n)
			assert.EqualValues(t, end, in.Offset())
			assert.EqualValues(t, strings.Count(text[:end], "\n"), in.Lines())
			assert.Equal(t, end < len(text), in.HasMore())
		})
	}
}
