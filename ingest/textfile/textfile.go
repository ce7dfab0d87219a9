// Package textfile reads text the way people save it: compressed with gzip or zstd, with a byte order mark, or in
// UTF-16. Each is detected from the content, never from a file name.
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"
)

const (
	maxCompressions = 3         // Firehose compresses what CloudWatch has already compressed
	maxZstdWindow   = 128 << 20 // what the zstd command accepts by default
	sniffLength     = 512       // a tar header
)

// ErrTooLarge is returned by ReadAll for text that exceeds the limit.
var ErrTooLarge = errors.New("the input is too large")

// A CorruptError reports compressed data that is truncated or damaged.
type CorruptError struct {
	Compression string // "gzip" or "zstd"
	Err         error
}

func (e *CorruptError) Error() string { return "damaged " + e.Compression + " data: " + e.Err.Error() }
func (e *CorruptError) Unwrap() error { return e.Err }

// A Reader returns UTF-8 text without a byte order mark. It does not need to be closed.
type Reader struct {
	io.Reader
	// Layers names what was removed, outermost first: "gzip", "zstd", "BOM", "UTF-16".
	Layers []string
}

// NewReader detects the compression and encoding of source. For a known format that it cannot read, such as zip, the
// error names the format and the fix.
func NewReader(source io.Reader) (*Reader, error) {
	r := &Reader{}
	for {
		buffered := bufio.NewReader(source)
		head, err := buffered.Peek(sniffLength)
		source = buffered
		if err != nil { // Peek consumed the error: return it after the bytes that preceded it
			source = io.MultiReader(bytes.NewReader(head), failing{err})
		}
		compression := compressionOf(head)
		if compression == "" {
			if err := r.decode(source, head); err != nil {
				return nil, err
			}
			return r, nil
		}
		if r.Layers = append(r.Layers, compression); len(r.Layers) > maxCompressions {
			return nil, fmt.Errorf("the input is compressed more than %d times: decompress it first", maxCompressions)
		}
		if source, err = decompress(source, compression); err != nil {
			return nil, err
		}
	}
}

// ReadAll returns the text of source, or ErrTooLarge if it exceeds limit bytes after decompression.
func ReadAll(source io.Reader, limit int64) ([]byte, error) {
	r, err := NewReader(source)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(text)) > limit {
		return nil, fmt.Errorf("%w: it must be at most %d bytes", ErrTooLarge, limit)
	}
	return text, err
}

func hasPrefix(b []byte, prefix string) bool { return bytes.HasPrefix(b, []byte(prefix)) }

func compressionOf(head []byte) string {
	switch {
	case hasPrefix(head, "\x1f\x8b"):
		return "gzip"
	case hasPrefix(head, "\x28\xb5\x2f\xfd"), hasPrefix(head, "\x50\x2a\x4d\x18"): // pzstd starts with a skippable frame
		return "zstd"
	}
	return ""
}

func decompress(source io.Reader, compression string) (io.Reader, error) {
	d := &decompressor{compression: compression}
	var err error
	if compression == "gzip" {
		d.source, err = gzip.NewReader(source)
	} else { // with a concurrency of one the decoder starts no goroutine
		d.source, err = zstd.NewReader(source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return d, d.classify(err)
}

type decompressor struct {
	source      io.Reader
	compression string
}

func (d *decompressor) Read(b []byte) (int, error) {
	n, err := d.source.Read(b)
	return n, d.classify(err)
}

// classify tells damaged data from the end of the input and from a failing disk.
func (d *decompressor) classify(err error) error {
	if _, disk := errors.AsType[*fs.PathError](err); err == nil || err == io.EOF || disk {
		return err
	}
	return &CorruptError{d.compression, err}
}

// An archiveError lets a caller that reads archives continue where NewReader stopped.
type archiveError struct {
	format  string
	layers  []string
	content io.Reader
}

func (e *archiveError) Error() string {
	return "the input is a " + e.format + " archive: extract it first"
}

// Archive returns "tar" or "zip", the compressions that were removed, and the archive from its start.
func (e *archiveError) Archive() (format string, layers []string, content io.Reader) {
	return e.format, e.layers, e.content
}

var unsupported = []struct {
	offset        int
	magic, advice string
}{
	{0, "\xfd7zXZ\x00", "compressed with xz: decompress it first"},
	{4, "1AY&SY", "compressed with bzip2: decompress it first"},
	{0, "\x04\x22\x4d\x18", "compressed with lz4: decompress it first"},
	{0, "LPKSHHRH", "a binary systemd journal: export it with journalctl --all -o json"},
	{0, "\xff\xfe\x00\x00", "UTF-32 text: convert it to UTF-8"},
	{0, "\x00\x00\xfe\xff", "UTF-32 text: convert it to UTF-8"},
}

// decode sets the reader for uncompressed text that starts with head.
func (r *Reader) decode(source io.Reader, head []byte) error {
	const tarMagicOffset = 257
	switch magic := head[min(len(head), tarMagicOffset):]; {
	case hasPrefix(head, "PK\x03\x04"):
		return &archiveError{"zip", r.Layers, source}
	case hasPrefix(magic, "ustar\x00"), hasPrefix(magic, "ustar  \x00"):
		return &archiveError{"tar", r.Layers, source}
	}
	for _, u := range unsupported {
		if len(head) > u.offset && hasPrefix(head[u.offset:], u.magic) {
			return errors.New("the input is " + u.advice)
		}
	}
	// Without a byte order mark, UTF-16 shows as a zero byte beside each ASCII character.
	asciiAt := func(i int) bool {
		return len(head) >= 4 && head[i] != 0 && head[i+2] != 0 && head[1-i] == 0 && head[3-i] == 0
	}
	utf16 := func(order unicode.Endianness) {
		r.Reader, r.Layers = unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(source), append(r.Layers, "UTF-16")
	}
	r.Reader = source
	switch {
	case hasPrefix(head, "\xff\xfe"), asciiAt(0):
		utf16(unicode.LittleEndian)
	case hasPrefix(head, "\xfe\xff"), asciiAt(1):
		utf16(unicode.BigEndian)
	case hasPrefix(head, "\ufeff"):
		r.Layers = append(r.Layers, "BOM")
		_, err := io.CopyN(io.Discard, source, int64(len("\ufeff")))
		return err
	}
	return nil
}

type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }
