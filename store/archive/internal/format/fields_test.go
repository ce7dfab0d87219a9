package format

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

// generatedText joins up to so many random parts.
func generatedText(random *rand.Rand, most int, parts ...string) string {
	var text strings.Builder
	for range random.IntN(most + 1) {
		text.WriteString(parts[random.IntN(len(parts))])
	}
	return text.String()
}

func generatedString(random *rand.Rand) string {
	return `"` + generatedText(random, 2, "a", "a", "b", "ü", " ", "~", "\x7f", `\"`, `\\`, `\u0061`, `\ud800`, `\ud834\udd1e`, `\n`, "\xff", ",") + `"`
}

// damaged inserts or removes something in every third text.
func damaged(random *rand.Rand, text string) string {
	at := random.IntN(len(text))
	switch random.IntN(6) {
	case 0:
		return text[:at] + generatedText(random, 1, `"`, `\`, ",", ":", "{", "}", "[", "]", "1", "\x1f", " ", "{}") + text[at:]
	case 1:
		return text[:at] + text[min(at+1+random.IntN(3), len(text)):]
	}
	return text
}

func TestDecoder(t *testing.T) {
	var decoder Decoder // shared, so that each line follows others
	agrees := func(t *testing.T, line string) (isValid bool) {
		want := Row{}
		wantErr := jsonv2.Unmarshal([]byte(line), &want, LenientJSON...)
		fields, err := decoder.Decode([]byte(line))
		require.Equal(t, wantErr == nil, err == nil, "%q: %v, %v", line, wantErr, err)
		if err == nil {
			require.True(t, slices.Equal(FieldsOf(want), fields), "%q: want %q, got %q", line, want, fields)
		}
		return err == nil
	}
	t.Run("agrees with a map on generated lines", func(t *testing.T) {
		results := map[bool]int{}
		for seed := range uint64(20_000) {
			random := rand.New(rand.NewPCG(seed, 0))
			var members []string
			for range random.IntN(6) {
				value := []string{generatedString(random), "null"}[random.IntN(8)/7]
				members = append(members, generatedString(random)+":"+generatedText(random, 1, " ")+value)
			}
			results[agrees(t, damaged(random, "{"+strings.Join(members, ",")+"}"))]++
		}
		assert.Greater(t, min(results[true], results[false]), 1000)
	})
	t.Run("agrees with a map on other values", func(t *testing.T) {
		for _, line := range []string{"", "null", "null 1", "1", `"a"`, "[]", "{}{}", "{} x", " {} ", `{"a":1}`, `{"a":true}`, `{"a":{}}`, `{"a":["b"]}`, `{null:"a"}`, `{"a":"b","a":"c"}`} {
			agrees(t, line)
		}
	})
	t.Run("returns fields that outlive the line and the next row", func(t *testing.T) {
		line := []byte(`{"a":"b","c":"\n"}`)
		fields, err := decoder.Decode(line)
		require.NoError(t, err)
		copy(line, `{"w":"x","y":"\t"}`)
		agrees(t, string(line))
		assert.Equal(t, Row{"a": "b", "c": "\n"}, fields.Row())
	})
}

func TestSplitListAgreesWithADecoder(t *testing.T) {
	for seed := range uint64(20_000) {
		random := rand.New(rand.NewPCG(seed, 1))
		var items []string
		for range random.IntN(3) {
			items = append(items, generatedString(random))
		}
		text := damaged(random, "["+strings.Join(items, ",")+"]")
		var want []string
		if text != "" && jsonv2.Unmarshal([]byte(text), &want) != nil {
			want = []string{text}
		}
		require.Equal(t, want, splitList(text), "%q", text)
	}
}

func TestHasOwnStream(t *testing.T) {
	for name, c := range map[string]struct {
		row  Row
		want bool
	}{
		"all labels":       {Row{"log_source": "a", "stage": "b", "verb": `"`, "_stream": `{log_source="a",stage="b",verb="\""}`}, true},
		"only a later one": {Row{"verb": "c", "_stream": `{verb="c"}`}, true},
		"no stream":        {Row{"log_source": "a"}, true},
		"a missing label":  {Row{"log_source": "a", "verb": "c", "_stream": `{log_source="a"}`}, false},
		"another value":    {Row{"log_source": "a", "_stream": `{log_source="b"}`}, false},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, HasOwnStream(FieldsOf(c.row))) })
	}
}

func TestEventWithoutRequestURI(t *testing.T) {
	r := ToRow("", &event.Event{})
	require.NotEmpty(t, r[FieldMessage])
	e, err := FromRow(r)
	require.NoError(t, err)
	assert.Empty(t, e.RequestURI)
}
