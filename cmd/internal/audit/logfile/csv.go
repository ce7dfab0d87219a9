package logfile

// CSV, TSV and Markdown tables.

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// mostCells bounds the memory for one row. It is the width of a spreadsheet.
const mostCells = 16 << 10

var (
	errTooManyCells  = fmt.Errorf("a row must have at most %d cells", mostCells)
	errSwallowedRows = errors.New("two readings are possible: a quoted cell spans lines that look like rows")
	columnName       = regexp.MustCompile(`^([\pL@_#$][^"]*)?$`)
)

// A dialect is the layout of a table in text.
type dialect struct {
	delimiter rune
	isQuoted  bool // as RFC 4180 says; otherwise a quote is a character like any other
	columns   []string
	start     int  // offset of the first row
	endsInCR  bool // lines have no line feed
	buffer    bufio.Reader
	reader    *csv.Reader // of buffer; it keeps its memory from row to row
}

// detectTable finds the header among the first lines, after any title. It returns nil if head is not a table.
func detectTable(head []byte) (table *dialect) {
	const mostTitleLines = 20
	if text := bytes.TrimSpace(head); isObject(text) || startsContainer(text) && hasDocuments(text) {
		return nil
	}
	endsInCR := bytes.IndexByte(head, '\n') < 0
	if endsInCR {
		head = withLineFeeds(head)
	}
	offset, lines, isNamed := 0, 0, false
	for line := range bytes.Lines(head) {
		if lines++; lines > mostTitleLines || isNamed || bytes.HasPrefix(line, []byte(insightsField)) {
			break
		}
		hasJSON := bytes.Contains(line, []byte(`{"`))
		for _, delimiter := range ",;\t|" {
			candidate := &dialect{delimiter: delimiter, isQuoted: !bytes.HasPrefix(line, []byte("|")), start: offset, endsInCR: endsInCR}
			isCandidate := candidate.readHeader(head[offset:], line) && (!hasJSON || isHeader(candidate.columns))
			if isCandidate && candidate.replaces(table) && candidate.fits(head[candidate.start:]) {
				table, isNamed = candidate, isHeader(candidate.columns)
			}
		}
		if offset += len(line); hasJSON {
			break
		}
	}
	return table
}

// readHeader takes the row that starts text for the header, and reports whether its cells can be names. line is its first line.
func (d *dialect) readHeader(text, line []byte) bool {
	d.isQuoted = d.isQuoted && !d.isRawTSV(line)
	row := text[:max(d.rowLength(text), len(line))]
	var err error
	if d.columns, err = d.split(row); err == errTooManyCells { // reading it as a row reports that
		d.columns, row = d.splitUnquoted(strings.ReplaceAll(string(row[:mostCells]), `"`, "")), nil
	}
	d.start += len(row)
	isValue := func(cell string) bool {
		cell = strings.TrimSpace(cell)
		isName := len(cell) <= longestName && columnName.MatchString(cell) && !isUserAgent([]byte(cell))
		return !isName && !clientColumn.MatchString(cell)
	}
	return !isBlankRow(d.columns) && !slices.ContainsFunc(d.columns, isValue)
}

func (d *dialect) hasEventField() bool {
	return hasName(d.columns, func(n *fieldName) bool { return n.isEventField })
}

// replaces reports whether d is a better header than one in the same or an earlier line. An earlier line is a title, unless it
// names a field that clients choose: then d is a row, and that column must keep its name.
func (d *dialect) replaces(earlier *dialect) bool {
	switch {
	case earlier == nil:
		return true
	case earlier.start == d.start:
		return len(d.columns) > len(earlier.columns)
	}
	return !earlier.hasEventField() || d.namedColumns() > earlier.namedColumns()
}

func (d *dialect) namedColumns() int {
	return len(slices.DeleteFunc(slices.Clone(d.columns), func(name string) bool { return name == "" }))
}

// fits reports whether the rows belong to the header, and decides their quoting. A header that names an event's column settles
// that whatever their width, unless they are lines of JSON without quoting and no column is a client's text.
func (d *dialect) fits(rows []byte) bool {
	d.isQuoted = d.isQuoted && !d.isRawTSV(rows)
	isWide, isNamed := len(d.columns) > 1, isHeader(d.columns)
	isFlattened := hasName(d.columns, func(n *fieldName) bool { return n.isAuditField }) && !envelope.StartsEvent(bytes.TrimSpace(rows))
	hasClientText := isNamed && hasName(d.columns, func(n *fieldName) bool { return n.isEventField && !strings.HasSuffix(n.folded, "name") })
	if isWide && (isFlattened || hasClientText) {
		return true
	}
	for len(rows) > 0 {
		row := rows[:cmp.Or(d.rowLength(rows), len(rows))]
		if rows = rows[len(row):]; !mayHoldEvent(row) {
			continue
		}
		cells, err := d.split(row)
		if isCut := err != nil && len(rows) == 0; isNamed && (isWide || isCut) {
			return !errors.Is(err, csv.ErrBareQuote)
		}
		return len(cells) == len(d.columns) && (isWide || d.isQuoted || d.delimiter == '|')
	}
	return isWide && isNamed
}

// isRawTSV reports whether rows have a quote inside a cell that is not quoted.
func (d *dialect) isRawTSV(rows []byte) bool {
	if d.delimiter != '\t' {
		return false
	}
	reader := csv.NewReader(bytes.NewReader(rows))
	reader.Comma, reader.FieldsPerRecord = d.delimiter, -1
	_, err := reader.ReadAll()
	return errors.Is(err, csv.ErrBareQuote)
}

// rowLength returns the length of the first row with its line break, or 0 if text ends before that.
func (d *dialect) rowLength(text []byte) (length int) {
	for quotes := 0; ; {
		end := bytes.IndexByte(text[length:], '\n') + 1
		if end == 0 {
			return 0
		}
		if d.isQuoted {
			quotes += bytes.Count(text[length:length+end], []byte{'"'})
		}
		if length += end; quotes%2 == 0 {
			return length
		}
	}
}

// split returns the cells of a row.
func (d *dialect) split(row []byte) ([]string, error) {
	if len(row) >= mostCells && d.delimiters(row) >= mostCells {
		return nil, errTooManyCells
	}
	if !d.isQuoted {
		return d.splitUnquoted(strings.TrimRight(string(row), "\r\n")), nil
	}
	d.buffer.Reset(bytes.NewReader(row))
	if d.reader == nil {
		d.reader = csv.NewReader(&d.buffer)
		d.reader.Comma, d.reader.TrimLeadingSpace, d.reader.FieldsPerRecord = d.delimiter, d.delimiter != '\t', -1
	}
	cells, err := d.reader.Read()
	if parse, ok := errors.AsType[*csv.ParseError](err); ok {
		return nil, parse.Err
	}
	// A table without quoting looks the same if two clients each put a quote into a cell.
	spansRows := func(cell string) bool {
		return strings.Contains(cell, "\n") && strings.Count(cell, "\t") >= len(cells)-1
	}
	if d.delimiter == '\t' && slices.ContainsFunc(cells, spansRows) {
		return nil, errSwallowedRows
	}
	return cells, nil // io.EOF is an empty line
}

// delimiters counts those outside quoted cells.
func (d *dialect) delimiters(row []byte) (count int) {
	isOutside := true
	for part := range bytes.SplitSeq(row, []byte{'"'}) {
		if isOutside {
			count += bytes.Count(part, []byte{byte(d.delimiter)})
		}
		isOutside = !isOutside || !d.isQuoted
	}
	return count
}

func (d *dialect) splitUnquoted(row string) []string {
	if d.delimiter != '|' {
		return strings.Split(row, string(d.delimiter))
	}
	const escapedBar = "\x00"
	row = strings.ReplaceAll(strings.TrimSpace(row), `\|`, escapedBar)
	cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(row, "|"), "|"), "|")
	for i, cell := range cells {
		cells[i] = strings.ReplaceAll(strings.TrimSpace(cell), escapedBar, "|")
	}
	return cells
}

// isBlankRow is also true for the rules and fences of Markdown.
func isBlankRow(cells []string) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return strings.Trim(cell, " -:`") != "" })
}

// lineFeeds converts the line breaks of a spreadsheet's "CSV (Macintosh)".
type lineFeeds struct{ io.Reader }

func (l lineFeeds) Read(b []byte) (int, error) {
	n, err := l.Reader.Read(b)
	copy(b, withLineFeeds(b[:n]))
	return n, err
}

func withLineFeeds(text []byte) []byte { return bytes.ReplaceAll(text, []byte{'\r'}, []byte{'\n'}) }

func (c *section) readTable(source io.Reader) error {
	table := c.result.table
	c.requiredCells = table.requiredCells()
	c.records.hasUnquotedFields = table.hasEventField() && (table.delimiter == '\t' || table.delimiter == '|')
	if table.endsInCR {
		source = lineFeeds{source}
	}
	return c.readStream(source, func(in *jsonscan.Window) error {
		for in.Discard(table.start); in.HasMore(); in.Release() {
			length := table.rowLength(in.Unread())
			for length == 0 && in.Fill() {
				length = table.rowLength(in.Unread())
			}
			if length == 0 && in.Err == nil {
				return envelope.ErrTooLarge
			}
			in.Consume(cmp.Or(length, len(in.Unread()))) // the last row may have no line break
			if err := c.readConsumed(in); err != nil {
				return err
			}
		}
		return nil
	})
}

var verbMember = newSet([]string{`"verb"`}, "")

func (c *section) isIntactRow(row []byte) bool {
	const shortestEvent = 64
	isOneLine := bytes.IndexByte(row, '\n') == len(row)-1
	if c.holdsLines {
		return isOneLine && verbMember.Contains(row)
	}
	return isOneLine && len(row) > shortestEvent && bytes.Count(row, []byte{byte(c.result.table.delimiter)}) >= len(c.result.table.columns)-1
}

// fromWindows1252 decodes only the bytes that are not UTF-8, so that such a byte in a request body does not alter a name.
func fromWindows1252(text []byte) (decoded []byte) {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if size == 1 {
			r = charmap.Windows1252.DecodeByte(text[0])
		}
		decoded, text = utf8.AppendRune(decoded, r), text[size:]
	}
	return decoded
}

// requiredCells returns the width of a row that omits its empty last cells. It must reach the column of the event. If a column
// holds a client's text, no row may be short, because a line break in that text could have started it.
func (d *dialect) requiredCells() int {
	if d.hasEventField() {
		return len(d.columns)
	}
	for i := range slices.Backward(d.columns) {
		if isHeader(d.columns[i : i+1]) {
			return i + 1
		}
	}
	return len(d.columns)
}

func (c *section) row(row []byte) error {
	table, signs := c.result.table, &c.records.signs
	if !utf8.Valid(row) {
		row, signs.isWindows1252 = fromWindows1252(row), true
	}
	cells, err := table.split(row)
	if err != nil || isBlankRow(cells) || slices.Equal(cells, table.columns) {
		return err
	}
	if len(cells) < c.requiredCells || len(cells) > len(table.columns) { // a client's delimiter can push an empty cell out of the row
		c.records.refuse(errRowWidth)
		signs.hasBrokenRow = signs.hasBrokenRow || bytes.HasSuffix(row, []byte{'\n'}) // otherwise the file was cut
		return nil
	}
	cells = append(cells, make([]string, len(table.columns)-len(cells))...)
	if quotesLineBreaks := bytes.Count(row, []byte{'\n'}) > 1; quotesLineBreaks {
		defer func(before bool) { signs.hasBrokenRow = before }(signs.hasBrokenRow)
	}
	c.records.record(namedRow(table.columns, func(to []byte, i int) []byte { return appendQuoted(to, cells[i]) }), origin{depth: 1})
	c.holdsLines = c.holdsLines || c.hasOriginals && verbMember.Contains(row)
	return nil
}
