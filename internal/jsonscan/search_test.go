package jsonscan

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"testing"

	"github.com/mintlog/mintlog/test/framework/need"
)

var (
	set = NewSet(Word{Text: "credentials.cozystack.io", Rare: 9}, Word{Text: `.account"`}, Word{Text: "secrets.lux.network", Rare: 6},
		Word{Text: `"secrets"`}, Word{Text: "tom", AnyCase: true})
	reference = regexp.MustCompile(`credentials\.cozystack\.io|\.account"|secrets\.lux\.network|"secrets"|\\u00([67]|2[eE])|(?i:tom|\\u00([345]|2d))`)
)

// compare checks that both implementations find the same line as a regular expression.
func compare(t *testing.T, b []byte) {
	t.Helper()
	lineOf := func(at int) int {
		if at == len(b) {
			return -1
		}
		return bytes.Count(b[:at], []byte("\n"))
	}
	want := -1
	if match := reference.FindIndex(b); match != nil {
		want = lineOf(match[0])
	}
	if native, portable := lineOf(set.Index(b)), lineOf(set.indexPortable(b)); native != want || portable != want {
		t.Fatalf("got lines %d and %d, want %d, in %q", native, portable, want, b)
	}
}

func TestAWordIsFoundAtEveryOffset(t *testing.T) {
	need.Time(t)
	for _, word := range []string{"credentials.cozystack.io", `.account"`, "secrets.lux.network", `\u0061`, `\u002E`, "ToM", `\u0054`} {
		for _, from := range []int{0, 63 * stride} {
			for size := from + len(word); size < from+3*stride; size++ {
				for at := from; at <= size-len(word); at++ {
					b := bytes.Repeat([]byte("x"), size)
					copy(b[at:], word)
					for _, got := range []int{set.Index(b), set.indexPortable(b)} {
						if got < at || got >= at+len(word) {
							t.Fatalf("%s at %d of %d: got %d", word, at, size, got)
						}
					}
				}
			}
		}
	}
}

func TestTheFirstMatchIsFoundAmongNearMisses(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"credentials", ".cozystack.io", "ls.cozystack.io", ".account", `"`, "secrets", ".lux.network", `\u00`, "61", "26", "2e", "\n", "é", "\x00", ".ACCOUNT", "To", "M", "4f"}
	for range 20_000 {
		var b []byte
		for range random.IntN(60) {
			b = append(b, parts[random.IntN(len(parts))]...)
		}
		compare(t, b)
	}
}

func FuzzIndex(f *testing.F) {
	f.Add([]byte("a line without any of the words in it\n" + `{"name":"a.account"}`))
	f.Fuzz(compare)
}

func TestIndexWithSpareCapacity(t *testing.T) {
	for at := range 2 * stride {
		b := bytes.Repeat([]byte("x"), 4*stride)
		copy(b[at:], `"secrets"`)
		for length := range b {
			compare(t, b[:length])
		}
	}
}
