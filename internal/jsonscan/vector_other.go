//go:build !amd64

package jsonscan

type vectorTables struct{}

func (*vectorTables) add([]Word) {}

// Index returns an offset inside the first line of b that has a match, or len(b).
func (s *Set) Index(b []byte) int { return s.indexPortable(b) }
