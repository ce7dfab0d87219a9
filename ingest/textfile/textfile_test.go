package textfile

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return b.String()
}

func zstded(text string) string {
	w, _ := zstd.NewWriter(nil)
	return string(w.EncodeAll([]byte(text), nil))
}

func TestEveryEncodingGivesTheSameText(t *testing.T) {
	for _, text := range []string{"{\"user\":\"zoë 🔑\"}\n", strings.Repeat("{\"user\":\"zoë\"}\n", 1000)} {
		f := func(saved string, layers ...string) {
			t.Helper()
			r, err := NewReader(iotest.HalfReader(strings.NewReader(saved)))
			require.NoError(t, err)
			got, err := io.ReadAll(r)
			require.NoError(t, err)
			require.Equal(t, text, string(got))
			require.Equal(t, layers, r.Layers)
		}
		f(text)
		f("\ufeff"+text, "BOM")
		f(gzipped(text[:5])+gzipped(text[5:]), "gzip")
		f(gzipped(gzipped(text)), "gzip", "gzip")
		f(zstded(text), "zstd")
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			for _, bom := range []unicode.BOMPolicy{unicode.UseBOM, unicode.IgnoreBOM} {
				saved, err := unicode.UTF16(order, bom).NewEncoder().String(text)
				require.NoError(t, err)
				f(saved, "UTF-16")
				f(gzipped(saved), "gzip", "UTF-16")
			}
		}
	}
}

func TestUnreadableInputIsNamed(t *testing.T) {
	for saved, want := range map[string]string{
		gzipped("some text")[:15]: "damaged gzip data",
		"\x1f\x8b":                "damaged gzip data",
		zstded("some text")[:12]:  "damaged zstd data",
		"PK\x03\x04":              "zip archive",
		gzipped(strings.Repeat("a", 257) + "ustar\x0000"): "tar archive",
		gzipped(gzipped(gzipped(gzipped("x")))):           "more than 3 times",
		gzipped(strings.Repeat("x", 1001)):                "at most 1000 bytes",
	} {
		_, err := ReadAll(strings.NewReader(saved), 1000)
		require.ErrorContains(t, err, want)
	}
}
