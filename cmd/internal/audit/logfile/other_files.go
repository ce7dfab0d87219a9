package logfile

// Files in which no event is found.

import (
	"bytes"
	"errors"
	"regexp"

	"github.com/mintlog/mintlog/ingest/envelope"
)

var (
	// auditTrace matches what the audit logs of any product and layout have.
	auditTrace = regexp.MustCompile(`(?i)audit[_ ]?id|proto_?payload|object_?ref[._"]|stage_?timestamp|io\.k8s\.core\.v1\.\w+\.(get|list)| AUDIT: id=`)
	// unrelatedBinary matches images, programs and the metadata that macOS adds to directories and archives.
	unrelatedBinary = regexp.MustCompile(`^(?s:.PNG|.ELF|.{6}JFIF|\x00\x05\x16\x07|\x00\x00\x00\x01Bud1)`)
	// verbCell and resourceCell match a whole cell or value, or a part of a method's name. Prose has spaces around such words.
	verbCell     = regexp.MustCompile(`(?im)(^|[,;\t|"'.=])(get|list|watch|create|update|patch|delete|deletecollection)([,;\t|"'.]|\r?$)`)
	resourceCell = regexp.MustCompile(`(?im)(^|[,;\t|"'.=/])(secrets|pods|serviceaccounts|credentials)([,;\t|"'./]|\r?$)`)
	// unrelatedText matches an audit policy, and the empty page that ends an export.
	unrelatedText = regexp.MustCompile(`(?m)^kind: *Policy|\A\{\s*"(events|results|entries)":\s*\[\]`)
	// ownResult matches the start of the output of who, exposure and check: JSON, CSV, tables, and then sentences.
	ownResult = regexp.MustCompile(`^(` +
		`\[?\s*\{\s*("time": ?"[^"]*",\s*("firstTime"|"namespace": ?"[^"]*",\s*"credential")|"(user|token)": ?"[^"]*",\s*"rows"|"files":\[\{"file":"[^"]*","(format|encoding|error|problems)")|` +
		`TIME,FIRST,COUNT,|TIME,NAMESPACE,CREDENTIAL,|ACTION,KIND,NAMESPACE,|` +
		`(REFUSED )?(POSSIBLE )?(WRITES|READS|ROTATE|CHECK)(\r?\n| \()|WHEN +(CREDENTIAL +)?WHAT +WHO|NAMESPACE +NAME +ACCESS|` +
		`Nothing (found|between|since|before|to rotate)|Found nothing to rotate|No match |[^\s",]+: ([\d,]+ events?, with |format: |line \d+, offset ))`)

	errWorkbook = errors.New("an xlsx workbook; save its sheet as CSV")
)

// A suspicion says whether text in which no event was found has some in a form that cannot be read.
type suspicion int

const (
	unrelated     suspicion = iota
	namesRequests           // in a layout that is not known to be an audit log's
	showsEvents
)

func suspicionOf(text []byte) suspicion {
	isDatabase := bytes.HasPrefix(text, []byte("SQLite format 3")) // such as a shipper's positions; its text is not compressed
	switch {
	case unrelatedBinary.Match(text):
		return unrelated
	case bytes.IndexByte(text, 0) >= 0 && !isDatabase:
		return showsEvents
	case ownMessage.Match(text) && !bytes.Contains(text, []byte(envelope.EventStart)):
		return unrelated
	case auditTrace.Match(text), secretPath.Match(text), hasEncodedData(text):
		return showsEvents
	case unrelatedText.Match(text):
		return unrelated
	case verbCell.Match(text) && resourceCell.Match(text):
		return namesRequests
	}
	return unrelated
}

// describeUnsearched names a file that must not be searched for events, or returns "". A result quotes what clients sent.
func describeUnsearched(head []byte) (string, suspicion) {
	switch {
	case bytes.HasPrefix(head, []byte("PAR1\x15")):
		return `Parquet; convert it with duckdb -c "COPY (FROM 'FILE.parquet') TO 'FILE.json'"`, showsEvents
	case ownResult.Match(head) && !bytes.Contains(head, []byte("\n"+envelope.EventStart)):
		return "a result of who, exposure or check", unrelated
	}
	return "", unrelated
}
