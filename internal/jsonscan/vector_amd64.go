package jsonscan

import (
	"slices"

	"golang.org/x/sys/cpu"
)

const (
	window = 6  // bytes of each word that the vector search compares
	lanes  = 32 // offsets that it tests at once
)

// vectorTables has, for each byte of the window and each value of its low four bits, one bit per word that fits.
type vectorTables [window][16]uint8

func (t *vectorTables) add(words []Word) {
	for n, w := range slices.Concat(words, escapes) {
		rare := w.Text[w.Rare:]
		for i := range window {
			for nibble := range byte(16) {
				if i >= len(rare) || rare[i]&15 == nibble {
					t[i][nibble] |= 1 << (n % 8)
				}
			}
		}
	}
}

// nextCandidate returns the first offset at which the bytes fit the tables, or else the first offset that is too
// close to the end of b to be tested.
//
//go:noescape
func nextCandidate(tables *vectorTables, b []byte) int

// Index returns an offset inside the first line of b that has a match, or len(b).
func (s *Set) Index(b []byte) int {
	if !cpu.X86.HasAVX2 {
		return s.indexPortable(b)
	}
	padded := b[:min(cap(b), len(b)+lanes+window)] // with spare capacity, the end of b is searched as fast as the rest
	for at := 0; at < len(b); at++ {
		if len(padded)-at >= lanes+window {
			at += nextCandidate(&s.vector, padded[at:])
		}
		if at >= len(b) {
			break
		}
		if matchAt(b, at, s.words) || b[at] == '\\' && matchAt(b, at, escapes) {
			return at
		}
	}
	return len(b)
}
