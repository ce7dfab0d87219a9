package vlogs

import (
	"bytes"

	"github.com/klauspost/compress/gzip"
)

// Compress returns the body of an insert. Each line must end with a newline.
func Compress(lines [][]byte) []byte {
	var body bytes.Buffer // which takes everything
	compressor, _ := gzip.NewWriterLevel(&body, gzip.BestSpeed)
	for _, line := range lines {
		_, _ = compressor.Write(line)
	}
	_ = compressor.Close()
	return body.Bytes()
}
