package jsonscan

import (
	"strings"
	"testing"
)

func TestShortWordsAreFoundAtEveryOffset(t *testing.T) {
	words := []Word{{Text: "secrets", Rare: 1}, {Text: `"list"`}, {Text: "credentials", Rare: 5}}
	s := NewSet(words...)
	for _, w := range words {
		for _, from := range []int{0, 63 * stride} {
			for at := from; at < from+3*stride; at++ {
				for _, after := range []string{"", "x", strings.Repeat("x", 99), "\nsecrets"} {
					b := []byte(strings.Repeat("x", at) + w.Text + after)
					for _, got := range []int{s.Index(b), s.indexPortable(b)} {
						if got < at || got >= at+len(w.Text) {
							t.Fatalf("%s at %d before %q: got %d", w.Text, at, after, got)
						}
					}
				}
			}
		}
	}
}
