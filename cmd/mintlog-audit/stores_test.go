package main

// What log stores do to events, as steps that can be stacked.

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/charmap"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

type object = map[string]any

func marshal(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // these values always marshal
	}
	return string(text)
}

func parse(line string) (record object) {
	if err := json.Unmarshal([]byte(line), &record); err != nil {
		panic(err) // the generator wrote it
	}
	return record
}

// cellText is a value as a table shows it.
func cellText(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case string:
		return value
	}
	return marshal(value)
}

// A stack is the seeded choice of steps for one export.
type stack struct {
	*rand.Rand
	steps     []string
	pageFiles []string // if each page is saved by itself
	isPartial bool     // the export shows that it lacks records, or that some may be forged
}

func pick[T any](s *stack, options ...T) T { return options[s.IntN(len(options))] }

// takes decides with a chance of one in n whether the step is applied.
func (s *stack) takes(n int, step string) bool {
	if s.IntN(n) != 0 {
		return false
	}
	s.steps = append(s.steps, step)
	return true
}

func (s *stack) choose(steps ...string) string {
	step := pick(s, steps...)
	s.steps = append(s.steps, step)
	return step
}

func flatten(record object, separator string, indexes bool) object {
	flat := object{}
	var add func(path string, value any)
	add = func(path string, value any) {
		nested, isObject := value.(object)
		list, isList := value.([]any)
		switch {
		case isObject:
			for name, member := range nested {
				add(path+separator+name, member)
			}
		case isList && indexes:
			for i, element := range list {
				add(fmt.Sprint(path, separator, i), element)
			}
		default:
			flat[path] = value
		}
	}
	for name, value := range record {
		add(name, value)
	}
	return flat
}

func rename(record object, spell func(string) string) object {
	renamed := object{}
	for name, value := range record {
		if nested, ok := value.(object); ok {
			value = rename(nested, spell)
		}
		renamed[spell(name)] = value
	}
	return renamed
}

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

var spellings = map[string]func(string) string{
	"lower": strings.ToLower, "upper": strings.ToUpper,
	"snake":  func(name string) string { return strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2")) },
	"pascal": func(name string) string { return strings.ToUpper(name[:1]) + name[1:] },
}

const consoleTime = "Jan 2, 2006, 3:04:05.000 PM"

// reshaping returns what the store does to the fields of every event.
func (s *stack) reshaping() func(object) object {
	var steps []func(object) object
	if s.takes(3, "times") {
		layout := s.choose("2006-01-02 15:04:05.000", "2006-01-02 15:04:05.000000 UTC", "2006-01-02T15:04:05.000-0700", "milliseconds", "02.01.2006 15:04:05", consoleTime)
		steps = append(steps, func(record object) object {
			for _, name := range []string{"stageTimestamp", "requestReceivedTimestamp", "timestamp"} {
				if at, err := time.Parse(time.RFC3339, cellText(record[name])); err == nil && layout == "milliseconds" {
					record[name] = at.UnixMilli()
				} else if err == nil && layout == consoleTime {
					delete(record, name)
					record[name+" [UTC]"] = at.Format(layout)
				} else if err == nil {
					record[name] = at.Format(layout)
				}
			}
			return record
		})
	}
	if s.takes(2, "flatten") {
		separator, indexes := s.choose(".", "_"), s.takes(3, "indexes")
		steps = append(steps, func(record object) object { return flatten(record, separator, indexes) })
	}
	if s.takes(3, "rename") {
		spell := spellings[s.choose("lower", "upper", "snake", "pascal")]
		steps = append(steps, func(record object) object { return rename(record, spell) })
	}
	if s.takes(3, "stringify") {
		steps = append(steps, func(record object) object {
			for name, value := range record {
				record[name] = cellText(value)
			}
			return record
		})
	}
	return func(record object) object {
		for _, step := range steps {
			record = step(record)
		}
		return record
	}
}

// recording returns how the store turns a line into a record. agent is the user agent in that line.
func (s *stack) recording() func(line, agent string) any {
	holder, reshape := pick(s, "message", "@message", "log", "_raw", "line", "_msg", "payload", "doc"), s.reshaping()
	kind, copyName := s.choose("unchanged", "fields", "fields", "held", "held as object", "beside fields"), ""
	if s.takes(2, "copy of the user agent") {
		copyName = s.choose("user_agent", "client", "a_note", "zz", "detail")
	}
	var nests []func(any) any
	for s.takes(3, "nest") && len(nests) < 3 {
		name, how := pick(s, "_source", "result", "kubernetes", "attributes", "data"), s.choose("object", "object", "string", "flat")
		nests = append(nests, func(inner any) any {
			outer := object{name: inner, "host": "cp-1", "tags": []any{"a", "b"}}
			if how == "string" {
				outer[name] = marshal(inner)
			} else if how == "flat" {
				return flatten(parse(marshal(outer)), ".", false)
			}
			return outer
		})
	}
	return func(line, agent string) any {
		var record any = json.RawMessage(line)
		var fields object
		switch kind {
		case "fields":
			fields = reshape(parse(line))
		case "held":
			fields = object{holder: line, "time": 17}
		case "held as object":
			fields = object{holder: json.RawMessage(line)}
		case "beside fields":
			fields = reshape(parse(line))
			fields[holder] = line
		}
		if fields != nil {
			if record = fields; copyName != "" {
				fields[copyName] = agent
			}
		}
		for _, nest := range nests {
			record = nest(record)
		}
		return record
	}
}

func tabulate(records []any) (columns []string, rows [][]any) {
	names := object{}
	for _, record := range records {
		maps.Copy(names, parse(marshal(record)))
	}
	columns = slices.Sorted(maps.Keys(names))
	for _, record := range records {
		fields, row := parse(marshal(record)), []any{}
		for _, column := range columns {
			row = append(row, fields[column])
		}
		rows = append(rows, row)
	}
	return columns, rows
}

var eventColumn = regexp.MustCompile(`(?im)^(auditID|message|log)$`)

func (s *stack) delimited(records []any, kind string) string {
	columns, rows := tabulate(records)
	table := [][]string{columns}
	for _, row := range rows {
		var cells []string
		for _, value := range row {
			cells = append(cells, cellText(value))
		}
		table = append(table, cells)
	}
	if !s.isPartial && eventColumn.MatchString(strings.Join(columns, "\n")) && s.takes(3, "a client's key in the header") {
		for i := range table {
			table[i] = append(table[i], "")
		}
		table[0][len(columns)] = "requestObject.spec." + pick(s, `k:{"name":"app"}`, decoyLine)
	}
	var text strings.Builder
	if s.takes(4, "BOM") {
		text.WriteString("\ufeff")
	}
	if s.takes(4, "title") {
		text.WriteString("Audit export\n\n")
	}
	writer := csv.NewWriter(&text)
	writer.UseCRLF = s.takes(3, "CRLF")
	for i, cells := range table {
		switch kind {
		case "raw TSV":
			text.WriteString(strings.Join(cells, "\t") + "\n")
		case "Markdown":
			text.WriteString("| " + strings.Join(cells, " | ") + " |\n")
			if i == 0 {
				text.WriteString(strings.Repeat("| --- ", len(cells)) + "|\n")
			}
		default:
			writer.Comma = map[string]rune{"CSV": ',', "semicolons": ';', "TSV": '\t'}[kind]
			_ = writer.Write(cells) // a Builder does not fail
		}
	}
	writer.Flush()
	if encoded, err := charmap.Windows1252.NewEncoder().String(text.String()); err == nil && s.takes(3, "Windows-1252") { // it has no BOM
		return encoded
	}
	return text.String()
}

func (s *stack) document(value any) string {
	if s.takes(2, "indent") {
		var indented bytes.Buffer
		_ = json.Indent(&indented, []byte(marshal(value)), "", "  ") // it is valid
		return indented.String() + "\n"
	}
	return marshal(value) + "\n"
}

// pages returns one or more pages. One can be missing if the others show that.
func (s *stack) pages(records []any) string {
	var pages []string
	style := s.choose("hits", "events", "entries", "data", "offsets", "numbers", "queries", "Insights", "paged Insights", "GetLogEvents")
	size := pick(s, 1, 2, 3, 4)
	parts, missing := slices.Collect(slices.Chunk(records, size)), -1
	if len(parts) > 1 && s.takes(3, "missing page") {
		switch style {
		case "hits", "queries":
			missing = s.IntN(len(parts))
		case "offsets", "numbers":
			missing = 1
			s.isPartial = len(parts) > 2 // nothing announces a last page
		default:
			missing = len(parts) - 1
		}
		if s.isPartial = s.isPartial || style != "offsets" && style != "numbers"; !s.isPartial {
			missing = -1
		}
	}
	if style == "queries" { // a whole result first, with the same total
		pages = append(pages, s.document(object{"total": len(records), "hits": records}))
	}
	for i, part := range parts {
		var token any
		if i < len(parts)-1 {
			token = "abc"
		}
		if i == missing && style != "Insights" {
			continue
		}
		matched := len(part)
		if i == missing { // each part is a query, and this one hit its limit
			part = part[1:]
		}
		pages = append(pages, s.document(map[string]object{
			"hits":           {"hits": object{"total": object{"value": len(records), "relation": "eq"}, "hits": part}},
			"events":         {"events": part, "NextToken": token},
			"entries":        {"entries": part, "nextPageToken": token},
			"data":           {"data": part, "meta": object{"page": object{"after": token}}},
			"offsets":        {"results": part, "offset": i * size, "limit": size},
			"numbers":        {"results": part, "page": i + 1},
			"queries":        {"total": len(records), "hits": part},
			"Insights":       {"results": part, "statistics": object{"recordsMatched": matched}},
			"paged Insights": {"results": part, "statistics": object{"recordsMatched": len(records)}, "nextToken": token},
			"GetLogEvents":   {"events": part, "nextForwardToken": fmt.Sprint("f/", i)},
		}[style]))
	}
	if style == "GetLogEvents" && missing < 0 {
		pages = append(pages, s.document(object{"events": []any{}, "nextForwardToken": fmt.Sprint("f/", len(parts)-1)}))
	}
	if s.takes(2, "a file for each page") {
		s.pageFiles = pages
	}
	return strings.Join(pages, "")
}

// forgeable returns an export in which the decoy looks like a record, because a store wrote a client's text without quotes.
func (s *stack) forgeable(lines []string, decoy string) string {
	s.isPartial = true
	kind := s.choose("user agents", "user agents as text", "raw TSV", "Markdown", "Insights as text")
	agents, holder := []string{decoy, "kubectl/v1.34.0 (linux/amd64) kubernetes/f28b4c9"}, pick(s, "client", "ua", "detail")
	s.Shuffle(len(agents), func(i, j int) { agents[i], agents[j] = agents[j], agents[i] })
	carrying := func(name string) string {
		e := auditlog.Refused(request(4, "mallory", "create", "", ""))
		e.ObjectRef.Name = name
		return auditlog.Line(e, "")
	}
	switch kind {
	case "user agents":
		records := []any{object{holder: agents[0]}, object{holder: agents[1]}}
		if s.takes(2, "CSV") {
			return s.delimited(records, "CSV")
		}
		return s.document(records)
	case "user agents as text":
		return strings.Join(agents, "\n") + "\n"
	case "Insights as text":
		name := "x\nRESULTS\t@message\t" + decoy
		return "Complete\nRESULTS\t@message\t" + carrying(name) + "\nRESULTS\tobjectRef.name\t" + name + "\n"
	}
	name := map[string]string{"raw TSV": "x\n%s\ty", "Markdown": "x |\n| %s | y"}[kind]
	name = fmt.Sprintf(name, decoy) + pick(s, "", "\nz")
	return s.delimited([]any{object{"message": lines[0], "name": "orders-db"}, object{"message": carrying(name), "name": name}}, kind)
}

func (s *stack) serialize(records []any) string {
	each := func(layout string) (text string) {
		for _, record := range records {
			text += fmt.Sprintf(layout+"\n", marshal(record))
		}
		return text
	}
	switch kind := s.choose("lines", "colors", "keyed", "array", "pages", "pages", "pages", "columns", "pairs", "affixes", "CSV", "semicolons", "TSV", "raw TSV", "Markdown"); kind {
	case "lines":
		return each("%s")
	case "colors":
		match := s.choose("orders-db", "sho", "udit", "{")
		return strings.ReplaceAll(each("%s"), match, "\x1b[01;31m\x1b[K"+match+"\x1b[m\x1b[K")
	case "keyed":
		keyed := object{}
		for i, record := range records {
			keyed[fmt.Sprintf("5e1f0c9a-0000-4000-8000-%012d", i)] = record
		}
		return s.document(keyed)
	case "array":
		return s.document(records)
	case "pages":
		return s.pages(records)
	case "columns":
		columns, rows := tabulate(records)
		return s.document(object{"tables": []any{object{"columns": columns, "rows": rows}}})
	case "pairs":
		columns, rows := tabulate(records)
		for _, row := range rows {
			for i, value := range row {
				row[i] = object{"field": columns[i], "value": cellText(value)}
			}
		}
		return s.document(object{"results": rows, "statistics": object{"recordsMatched": len(rows)}, "status": "Complete"})
	case "affixes":
		return each(s.choose("cp-1 %s", "%s\t17", "[1777881600.5, %s]", `<14>1 2026-05-04T08:00:00Z cp-1 audit - - [origin ip="192.0.2.1"] %s`, "17 %s (end)"))
	default:
		return s.delimited(records, kind)
	}
}

// linkTo precedes the target in a file that tarOf and zipOf store as a symbolic link.
const linkTo = "link to "

func tarOf(files ...string) string {
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	for i, text := range files { // a Buffer does not fail
		header := &tar.Header{Name: fmt.Sprint("logs/", i), Size: int64(len(text)), Mode: 0o600}
		if target, isLink := strings.CutPrefix(text, linkTo); isLink {
			header.Typeflag, header.Linkname, header.Size, text = tar.TypeSymlink, target, 0, ""
		}
		_ = writer.WriteHeader(header)
		_, _ = writer.Write([]byte(text))
	}
	_ = writer.Close()
	return archive.String()
}

func zipOf(files ...string) string {
	var archive bytes.Buffer
	writer := zip.NewWriter(&archive)
	for i, text := range files { // a Buffer does not fail
		header := &zip.FileHeader{Name: fmt.Sprint("logs/", i), Method: zip.Deflate}
		text, isLink := strings.CutPrefix(text, linkTo)
		if isLink {
			header.SetMode(fs.ModeSymlink)
		}
		file, _ := writer.CreateHeader(header)
		_, _ = file.Write([]byte(text))
	}
	_ = writer.Close()
	return archive.String()
}

var zstdEncoder, _ = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1)) // the options are valid

func (s *stack) pack(text string) string {
	for layers := 0; layers < 3 && s.takes(3, "pack"); layers++ {
		switch s.choose("gzip", "zstd", "tar", "zip", "link") {
		case "link":
			target := s.choose("1", "/logs/1", "../logs", "2", "/var/log/audit.log", "../../logs/1")
			s.isPartial = s.isPartial || !slices.Contains([]string{"1", "/logs/1", "../logs"}, target)
			text = pick(s, tarOf, zipOf)(linkTo+target, text)
		case "gzip":
			text = auditlog.Gzip(text)
		case "zstd":
			text = string(zstdEncoder.EncodeAll([]byte(text), nil))
		case "tar":
			text = tarOf("Notes on this export.\n", text)
		case "zip":
			text = zipOf(text)
		}
	}
	return text
}

// unrelatedFiles are found beside audit logs.
var unrelatedFiles = map[string]string{
	"an access log": `{"time":"2026-05-04T08:00:00Z","request_uri":"/cart","status":200}` + "\n",
	"a request log": `{"msg":"HTTP","URI":"/readyz","audit-ID":"7"}` + "\n",
	"a result":      `{"time":"2026-05-04T08:00:00Z","firstTime":"2026-05-04T08:00:00Z","secret":"tls","verb":"get","auditID":"7"}` + "\n",
	"a database":    "SQLite format 3\x00\x10\x00/var/log/audit.log",
}

// save returns the files of a directory with the export.
func (s *stack) save(text string) []string {
	files := s.pageFiles
	if files == nil {
		files = []string{s.pack(text)}
	}
	if s.takes(4, "beside") {
		files = append(files, unrelatedFiles[s.choose(slices.Sorted(maps.Keys(unrelatedFiles))...)])
	}
	return files
}
