package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func readAll(text string) (objects []map[string]any, problems error) {
	err := ReadYAML(strings.NewReader(text), func(d Document) { objects, problems = append(objects, d.Object), errors.Join(problems, d.Err) })
	return objects, errors.Join(err, problems)
}

func TestReadsWhatKubectlReads(t *testing.T) {
	for text, want := range map[string]string{
		"a: &x {p: 1, q: 1}\nb:\n  <<: *x\n  q: 2\n":    `[{"a": {"p": 1, "q": 1}, "b": {"p": 1, "q": 2}}]`,
		"# note\n---\na: 1\r\n---\r\n--- {b: yes}\n---": `[{"a": 1}, {"b": true}]`,
		"\xff\xfea\x00:\x00 \x001\x00\n\x00":            `[{"a": 1}]`,
		"\xef\xbb\xbf{\n\t\"a\": 1\n}":                  `[{"a": 1}]`,
		"":                                              `null`,
	} {
		objects, err := readAll(text)
		require.NoError(t, err, text)
		got, err := json.Marshal(objects)
		require.NoError(t, err)
		assert.JSONEq(t, want, string(got))
	}
}

func TestRefusalsNameTheLineAndQuoteNothing(t *testing.T) {
	repeated := func(times int) string {
		return "a: &a " + strings.Repeat("x", 50_000) + "\nb: [" + strings.Repeat("*a,", times) + "]\n"
	}
	doubling := "a0: &a0 []\n"
	for i := range 40 {
		doubling += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for text, want := range map[string]string{
		"a:\n\thunter2: 1\n":                     "line 2:",
		"b: 1\n---\na:\n\thunter2: 1\n":          "line 4:",
		"hunter2: 1\nhunter2: 2\n":               "line 2: duplicate key",
		"password: *hunter2\n":                   "earlier anchor",
		"password: !!int hunter2\n":              "JSON can represent",
		"- hunter2\n":                            "must be an object",
		"{\"a\": 1}\n{\"b\": 2}\n":               "separated",
		"a: &a [*a]\n":                           "levels deep",
		repeated(30_000):                         "3 MiB",
		doubling:                                 "3 MiB",
		strings.Repeat(repeated(50)+"---\n", 20): "32 MiB",
	} {
		_, err := readAll(text)
		require.ErrorContains(t, err, want, "%.40s", text)
		assert.NotContains(t, err.Error(), "hunter2")
	}
}
