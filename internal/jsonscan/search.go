// kube-apiserver writes the words that a Set finds as they are, but other JSON encoders may escape letters and dots. Such an
// escape therefore counts as a match too, so that no spelling hides a word.

package jsonscan

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// The portable search looks at four bytes out of every step. Wherever a run of bytes lies, one of those samples falls
// entirely inside it.
const (
	step = 6
	run  = step + 3
	// Shortest is the length of the shortest word. A word shorter than run doubles the samples.
	Shortest = step/2 + 3
	stride   = 8 * step // samples are tested in groups, to branch less often
)

// A Word is a text to search for. It contains no line break.
type Word struct {
	Text string
	// Rare is the offset of nine bytes of Text, or at least its last six, that seldom occur in other text. It only affects speed.
	Rare int
	// AnyCase ignores the case of an ASCII text, which may then be shorter than Shortest.
	AnyCase bool
}

// escapes match the JSON escapes of lower-case letters and of the dot.
var escapes = []Word{{Text: `\u006`}, {Text: `\u007`}, {Text: `\u002e`}, {Text: `\u002E`}}

// nameEscapes match the JSON escapes of digits, capitals, the underscore and the hyphen.
var nameEscapes = []Word{{Text: `\u003`, AnyCase: true}, {Text: `\u004`, AnyCase: true}, {Text: `\u005`, AnyCase: true}, {Text: `\u002d`, AnyCase: true}}

// A Set is safe for concurrent use.
type Set struct {
	words   []Word
	anyCase []Word // those of words that have no samples
	samples []sample
	hashes  [1 << 14]uint8 // 1 for the hash of each sample
	vector  vectorTables
	short   bool // a word needs samples at half the step
}

type sample struct {
	four   uint32
	word   string
	offset int
}

// NewSet returns a Set of the words.
func NewSet(words ...Word) *Set {
	if slices.ContainsFunc(words, func(w Word) bool { return w.AnyCase }) {
		words = slices.Concat(words, nameEscapes)
	}
	s := &Set{words: words}
	for _, w := range words {
		if w.AnyCase {
			s.anyCase = append(s.anyCase, w)
			continue
		}
		rare := []byte(w.Text[w.Rare:])
		s.short = s.short || len(rare) < run
		for i := range min(step, len(rare)-3) {
			s.samples = append(s.samples, sample{binary.LittleEndian.Uint32(rare[i:]), w.Text, w.Rare + i})
			s.hashes[hash(rare[i:])] = 1
		}
	}
	s.vector.add(words)
	return s
}

// Contains reports whether b has a match.
func (s *Set) Contains(b []byte) bool { return s.Index(b) < len(b) }

func hash(b []byte) uint32 { return binary.LittleEndian.Uint32(b) * 0xC2B2AE35 >> 18 }

func hasAt(b []byte, at int, text string) bool {
	return at >= 0 && at+len(text) <= len(b) && string(b[at:at+len(text)]) == text
}

// matchAt reports whether the rare part of one of the words starts at that offset.
func matchAt(b []byte, at int, words []Word) bool {
	for _, w := range words {
		const lowerCase = 0x20
		start := at - w.Rare
		if b[at]|lowerCase != w.Text[w.Rare]|lowerCase || start < 0 || start+len(w.Text) > len(b) {
			continue
		}
		if text := b[start : start+len(w.Text)]; string(text) == w.Text || w.AnyCase && bytes.EqualFold(text, []byte(w.Text)) {
			return true
		}
	}
	return false
}

// indexPortable works in spans, so that none of its searches runs far past a match of another.
func (s *Set) indexPortable(b []byte) int {
	const span = 64 * stride
	for from := 0; from < len(b); from += span {
		end := min(from+span, len(b))
		at := s.indexWords(b, from, end)
		if s.short {
			at = min(at, s.indexWords(b, from+step/2, at))
		}
		at = indexEscape(b, from, min(at, end))
		for i := from; s.anyCase != nil && i < at; i++ {
			if matchAt(b, i, s.anyCase) {
				return i
			}
		}
		if at < end {
			return at
		}
	}
	return len(b)
}

// indexWords returns the first sample in b[from:end] that is part of a word, or end.
func (s *Set) indexWords(b []byte, from, end int) int {
	h := &s.hashes
	for ; from < end; from += stride {
		if from+stride <= len(b) {
			w := (*[stride]byte)(b[from:])
			if h[hash(w[0:])]|h[hash(w[step:])]|h[hash(w[2*step:])]|h[hash(w[3*step:])]|
				h[hash(w[4*step:])]|h[hash(w[5*step:])]|h[hash(w[6*step:])]|h[hash(w[7*step:])] == 0 {
				continue
			}
		}
		for at := from; at < min(from+stride, len(b)-3); at += step {
			if h[hash(b[at:])] != 0 && s.sampledAt(b, at) {
				return at
			}
		}
	}
	return end
}

func (s *Set) sampledAt(b []byte, at int) bool {
	four := binary.LittleEndian.Uint32(b[at:])
	for _, sample := range s.samples {
		if sample.four == four && hasAt(b, at-sample.offset, sample.word) {
			return true
		}
	}
	return false
}

// indexEscape returns the first escape that starts in b[from:end], or end.
func indexEscape(b []byte, from, end int) int {
	for {
		i := bytes.IndexByte(b[from:end], '\\')
		if i < 0 {
			return end
		}
		if from += i; hasAt(b, from, `\u00`) && matchAt(b, from, escapes) {
			return from
		}
		from++
	}
}
