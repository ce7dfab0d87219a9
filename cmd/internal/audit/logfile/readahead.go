package logfile

import "io"

const (
	aheadBlocks    = 4
	aheadBlockSize = 512 << 10
)

// An aheadReader reads its source on another core. Unlike a pipe, it lets that core run several blocks ahead, so that
// neither side sleeps after each block.
type aheadReader struct {
	filled, free chan []byte
	err          error // of the source; valid once filled is closed

	block, unread []byte
}

func readAhead(source io.Reader) io.ReadCloser {
	r := &aheadReader{filled: make(chan []byte, aheadBlocks), free: make(chan []byte, aheadBlocks)}
	for range aheadBlocks {
		r.free <- nil
	}
	go r.fill(source)
	return r
}

func (r *aheadReader) fill(source io.Reader) {
	defer close(r.filled)
	for block := range r.free {
		if block == nil { // a small file needs only one
			block = make([]byte, 0, aheadBlockSize)
		}
		for block = block[:0]; len(block) < cap(block) && r.err == nil; {
			var n int
			n, r.err = source.Read(block[len(block):cap(block)])
			block = block[:len(block)+n]
		}
		if r.filled <- block; r.err != nil {
			return
		}
	}
}

func (r *aheadReader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if r.block != nil {
			r.free <- r.block
		}
		if r.block = <-r.filled; r.block == nil {
			return 0, r.err
		}
		r.unread = r.block
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// Close stops the reading ahead. Read must not be called afterwards.
func (r *aheadReader) Close() error {
	close(r.free)
	return nil
}
