package wordsearch

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"html"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// readings returns a value, and what it says under each general-purpose encoding. accept selects the decoded base64 that is
// worth searching.
func readings(value string, accept func(decoded []byte) bool) []string {
	layers := []string{value}
	for _, decoded := range decodeBase64(value) {
		decoded = decompress(decoded)
		if accept(decoded) {
			layers = append(layers, string(decoded))
		}
	}
	var texts []string
	for _, layer := range layers {
		text := string(decompress([]byte(layer)))
		withoutNULs := strings.ReplaceAll(text, "\x00", "") // as in UTF-16
		texts = append(texts, text, withoutNULs, unescape(text))
	}
	return slices.Compact(texts)
}

var (
	numericEscape = regexp.MustCompile(`%[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}`)
	escapedSymbol = regexp.MustCompile(`\\([[:punct:]])`)
)

// unescape decodes the escapes of URIs, JSON, XML and shells.
func unescape(text string) string {
	text = numericEscape.ReplaceAllStringFunc(text, func(escape string) string {
		code, _ := strconv.ParseUint(strings.TrimLeft(escape, `%\u`), 16, 16) // the pattern has checked the digits
		if escape[0] == '%' {
			return string([]byte{byte(code)})
		}
		return string(rune(code))
	})
	return escapedSymbol.ReplaceAllString(html.UnescapeString(text), "$1")
}

var (
	base64Run   = regexp.MustCompile(`[\w+/-]{4,}`)
	urlAlphabet = strings.NewReplacer("-", "+", "_", "/")
	lineBreaks  = regexp.MustCompile(`\r?\n[ \t]*`)
)

// decodeBase64 decodes each run of base64 characters, whether or not it is wrapped, and wherever it starts.
func decodeBase64(text string) (decoded [][]byte) {
	runs := base64Run.FindAllString(text, -1)
	if joined := lineBreaks.ReplaceAllString(text, ""); joined != text {
		runs = append(runs, base64Run.FindAllString(joined, -1)...)
	}
	for _, run := range runs {
		for skipped := range 4 {
			// After an error, the result has the bytes before it.
			data, _ := base64.RawStdEncoding.DecodeString(urlAlphabet.Replace(run[skipped:]))
			decoded = append(decoded, data)
		}
	}
	return decoded
}

// maxDecompressed bounds the memory for one value.
const maxDecompressed = 4 << 20

// decompress returns data unchanged unless it is in the gzip format.
func decompress(data []byte) []byte {
	if !bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		return data
	}
	reader, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return data
	}
	content, _ := io.ReadAll(io.LimitReader(reader, maxDecompressed)) // a damaged file is searched as far as it is readable
	return content
}

// isText tells encoded settings from certificates and random tokens, in which a short word can occur by coincidence.
func isText(data []byte) bool {
	isBinary := func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }
	return utf8.Valid(data) && !bytes.ContainsFunc(data, isBinary)
}
