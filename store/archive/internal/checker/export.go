package checker

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

// VerifyExport checks rows exported from VictoriaLogs, in any order: one JSON object per line, or a JSON array. The export
// is read several times.
func VerifyExport(cluster string, export io.ReadSeeker, o VerifyOptions) (Verdict, error) {
	return VerifyExportFunc(cluster, func() (io.ReadCloser, error) {
		_, err := export.Seek(0, io.SeekStart)
		return io.NopCloser(export), err
	}, o)
}

// VerifyExportFunc is VerifyExport for an export that cannot seek. It calls open once for each pass.
func VerifyExportFunc(cluster string, open func() (io.ReadCloser, error), o VerifyOptions) (Verdict, error) {
	c := newChecker(cluster, o)
	c.export = true
	var kinds []int8 // of each row, so that later passes decode only their own rows
	source := func(kind rowKind, handle func(format.Fields) error) error {
		export, err := open()
		if err != nil {
			return fmt.Errorf("read the export: %w", err)
		}
		defer export.Close()
		var decoder format.Decoder
		return readExport(export, func(index int, text []byte) error {
			if index < len(kinds) && rowKind(kinds[index]) != kind {
				return nil
			}
			r, err := decoder.Decode(text)
			if err != nil {
				return errNotExported
			}
			if index == len(kinds) {
				if decoder.HadRepeatedName() {
					return errRepeatedName
				}
				c.noteSkipped(r)
				if kinds = append(kinds, int8(kindOf(r, cluster))); index%progressRows == 0 {
					c.Tell("", index)
				}
			}
			if rowKind(kinds[index]) != kind {
				return nil
			}
			return handle(r)
		})
	}
	verdict, err := c.run(source)
	if err != nil || o.Until.IsZero() {
		return verdict, err
	}
	doubts, err := c.proveEnd(source)
	verdict.Doubts = append(verdict.Doubts, doubts...)
	return verdict, err
}

const unrelatedRows rowKind = -1

func kindOf(r format.Fields, cluster string) rowKind {
	switch source := r.Get("log_source"); {
	case r.Get(format.FieldCluster) != cluster && r.Get(format.FieldCluster) != "":
		return unrelatedRows
	case source == format.SealSource:
		return sealRows
	case source == format.WatermarkSource:
		return watermarkRows
	case source != format.LogSource:
		return unrelatedRows
	case r.Get(format.FieldBatch) != "":
		return batchedRows
	}
	return unbatchedRows
}

// noteSkipped counts a row that no pass checks. mintlog's change and gap rows, and other clusters' rows, are usual in an export.
// Any other row can be an invented event.
func (c *checker) noteSkipped(r format.Fields) {
	if len(r) == 0 || kindOf(r, c.cluster) != unrelatedRows {
		return
	}
	c.verdict.Skipped++
	source, cluster := r.Get("log_source"), r.Get(format.FieldCluster)
	isOfAnotherCluster := cluster != "" && cluster != c.cluster
	if source == change.Source || source == format.GapSource || isOfAnotherCluster {
		return
	}
	at, _ := r.Time(format.FieldTime) // the doubt needs no time
	c.doubt(doubtSkipped, at, 1)
}

var doubtSkipped = Doubt{Reason: ReasonUnsigned, Message: "the export has rows of other log sources, which nothing signs and who --log may read as events"}

// errRepeatedName is for a row that VictoriaLogs cannot have returned, and that readers would read in different ways.
var errRepeatedName = errors.New("must not repeat a key")

// errNotExported replaces the errors of the JSON decoder, which quote the input.
var errNotExported = errors.New("must be a complete JSON object with string values and at most 16 MiB, as /select/logsql/query returns it")

// readExport calls handle with the text of each row.
func readExport(export io.Reader, handle func(index int, text []byte) error) error {
	limited := &io.LimitedReader{R: export, N: vlogs.MaxRow}
	decoder := jsontext.NewDecoder(bufio.NewReaderSize(limited, 64<<10), format.LenientJSON...)
	for index := 0; ; limited.N = vlogs.MaxRow {
		if next := decoder.PeekKind(); next == '[' && decoder.StackDepth() == 0 || next == ']' && decoder.StackDepth() == 1 {
			if _, err := decoder.ReadToken(); err == nil {
				continue
			}
		}
		text, err := decoder.ReadValue()
		var syntax *jsontext.SyntacticError
		switch {
		case err == nil:
			err = handle(index, text)
		case errors.As(err, &syntax) || limited.N == 0:
			err = errNotExported
		case errors.Is(err, io.EOF):
			return nil
		}
		if index++; err != nil {
			return fmt.Errorf("row %d of the export: %w", index, err)
		}
	}
}
