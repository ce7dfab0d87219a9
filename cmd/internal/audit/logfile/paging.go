package logfile

// The signs that an export is only a part of a query's result.

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// These match folded paths in a page, which is an object around a list of records.
var (
	tokenPath  = regexp.MustCompile(`(next(page|forward)?token|pagetoken|skiptoken|continuationtoken|nextlink|nextcursor|linksnext|pageafter)$|^(meta|metadata|paging|pagination)?(cursor|next|continue)$`)
	totalPath  = regexp.MustCompile(`(hitstotal(value)?|total(rows|results|count)|numfound)$|^(meta|metadata|paging|pagination)?total(value)?$`)
	offsetPath = regexp.MustCompile(`^(meta|metadata|paging|pagination|init)?offset$`)
	// limitPath shows that an offset is a page's, and not a position in a queue.
	limitPath  = regexp.MustCompile(`^(meta|metadata|paging|pagination)?(limit|pagesize)$|^initoffset$`)
	numberPath = regexp.MustCompile(`^(meta|metadata|paging|pagination)?(current)?page(number)?$`)
	// partialValue matches a path and its value.
	partialValue = regexp.MustCompile(`(timedout|ispartial|hasmore|truncated)=true$|totalrelation=gte$|shardsfailed=[1-9]|^status=(Running|Scheduled|Timeout|Cancelled|Failed)$|^errorcode=PartialError$`)

	// numberedFile captures the parts of a path around the last number in its name.
	numberedFile = regexp.MustCompile(`^(.*?)(\d+)([^\d/\\]*)$`)
	datedFile    = regexp.MustCompile(`20\d\d-?\d\d(-?\d\d([T_]\d\d)?)?[^\d/\\]*$`)
)

const deepestPageMember = 3

// paging is what the pages of one input say about the whole result.
type paging struct {
	rows      int64
	pageRows  int64           // of the page that is being noted, if known
	reach     int64           // the most rows that a page's offset implies
	totals    map[int64]int64 // how many pages have each; those of one query have the same
	numbers   map[int64]bool  // of the pages
	offsets   map[int64]bool  // of the pages
	limit     int64           // the largest page size, if known
	matched   int64           // the sum of Logs Insights' totals, one for each query
	hasToken  bool            // the last page names a next one
	hasLimit  bool
	isPartial bool
	isPaged   bool
	// GetLogEvents always returns a token, and ends with an empty page that repeats it.
	forwardToken string
	forwardRows  int64 // up to that token
}

func newPaging() paging {
	return paging{totals: map[int64]int64{}, numbers: map[int64]bool{}, offsets: map[int64]bool{}}
}

// page notes a page whose rows have been counted. If it still holds them, its arrays are not searched.
func (p *paging) page(object []byte, holdsRows bool) {
	matched := p.matched
	if p.members(object, "", 0, holdsRows); p.hasToken { // the query's last page has its total too
		p.matched = matched
	}
	p.isPaged = true
}

// members notes those of a page, down to a small depth.
func (p *paging) members(object []byte, path string, depth int, holdsRows bool) {
	for name, value := range jsonscan.Members(object) {
		if value[0] == '{' && depth < deepestPageMember && !isKeyedRecord(string(name), value) {
			p.members(value, path+fold(string(name)), depth+1, holdsRows)
		} else if value[0] == '[' && depth < deepestPageMember && !holdsRows {
			for element := range jsonscan.Elements(value) {
				p.members(element, path, depth+1, holdsRows)
			}
		} else if value[0] != '{' && value[0] != '[' {
			p.note(path+fold(string(name)), unquote(value))
		}
	}
}

func (p *paging) note(path, value string) {
	number, err := strconv.ParseFloat(value, 64)
	count, isCount := int64(number), err == nil && number >= 0
	p.hasLimit = p.hasLimit || limitPath.MatchString(path)
	switch {
	case path == "nextforwardtoken" && !isPlaceholder(value):
		p.hasToken = value != p.forwardToken || p.rows > p.forwardRows
		p.forwardToken, p.forwardRows = value, p.rows
	case tokenPath.MatchString(path):
		p.hasToken = p.hasToken || !isPlaceholder(value)
	case isCount && strings.HasSuffix(path, "recordsmatched"):
		p.matched += count
	case isCount && totalPath.MatchString(path):
		p.totals[count]++
	case isCount && offsetPath.MatchString(path):
		if p.reach = max(p.reach, count+p.pageRows); p.hasLimit || len(p.offsets) == 0 { // a queue has too many to keep
			p.offsets[count] = true
		}
	case isCount && limitPath.MatchString(path):
		p.limit = max(p.limit, count)
	case isCount && numberPath.MatchString(path):
		p.numbers[count] = true
	case partialValue.MatchString(path + "=" + value):
		p.isPartial = true
	}
}

// textLine notes a line of the AWS CLI's text output.
func (p *paging) textLine(line []byte) {
	label, rest, _ := bytes.Cut(line, []byte{'\t'})
	switch string(label) {
	case "EVENTS":
		p.hasToken, p.isPaged = false, true
	case "NEXTTOKEN":
		p.note("nexttoken", string(rest))
	case "RESULTS":
		if bytes.HasPrefix(line, []byte(insightsMessage)) {
			p.rows++
		}
	case "STATISTICS": // sorted by name, so recordsMatched and recordsScanned are last
		if numbers := bytes.Fields(rest); len(numbers) > 1 {
			p.note("recordsmatched", string(numbers[len(numbers)-2]))
		}
	default:
		if len(line) <= len("Scheduled") {
			p.note("status", string(line))
		}
	}
}

// add adds a section of the input, or the next file.
func (p *paging) add(section paging, isLast bool) {
	p.rows, p.matched, p.reach = p.rows+section.rows, p.matched+section.matched, max(p.reach, section.reach)
	for total, pages := range section.totals {
		p.totals[total] += pages
	}
	maps.Copy(p.numbers, section.numbers)
	maps.Copy(p.offsets, section.offsets)
	p.limit = max(p.limit, section.limit)
	p.hasLimit, p.isPartial = p.hasLimit || section.hasLimit, p.isPartial || section.isPartial
	if isLast {
		repeatsToken := section.rows == 0 && section.forwardToken != "" && section.forwardToken == p.forwardToken
		p.hasToken, p.forwardToken, p.isPaged = section.hasToken && !repeatsToken, section.forwardToken, section.isPaged
	}
}

// joinPages adds up the pages of files that have the same total, and whose names differ only in a number that is not a date.
// The last file then speaks for all. Only the next number continues a token, unless it has the same time, as another server's log does.
func joinPages(results []*Result) {
	series := map[string]map[int]*Result{}
	for _, r := range results {
		if name := numberedFile.FindStringSubmatch(r.Path); name != nil && r.paging.isPaged && !datedFile.MatchString(r.Path) {
			key := fmt.Sprint(name[1], slices.Sorted(maps.Keys(r.paging.totals)), name[3])
			if series[key] == nil {
				series[key] = map[int]*Result{}
			}
			number, _ := strconv.Atoi(name[2]) // it saturates
			series[key][number], r.paging.rows = r, max(r.paging.rows, r.Events)
		}
	}
	for _, files := range series {
		numbers := slices.Sorted(maps.Keys(files))
		if first := &files[numbers[0]].paging; first.hasToken && files[numbers[0]+1] != nil {
			first.numbers[int64(numbers[0])] = true // tokens cannot show that the first page is missing
		}
		for i, number := range numbers[1:] {
			earlier, later := files[numbers[i]], files[number]
			middle := earlier.First.Add(earlier.Last.Sub(earlier.First) / 2)
			isConcurrent := later.First.Before(middle) && middle.Before(later.Last)
			losesToken := earlier.paging.hasToken && (number > numbers[i]+1 || isConcurrent)
			if !losesToken && !earlier.paging.isPartial {
				earlier.paging.add(later.paging, true)
				earlier.paging, later.paging = paging{}, earlier.paging
			}
		}
	}
}

// shortfall says why the input is not the whole result, or returns "".
func (p *paging) shortfall(events int64) string {
	switch rows, matched := max(p.rows, events), p.expectedRows(); {
	case matched > rows:
		return fmt.Sprintf("has %d of the %d records that its query matched", rows, matched)
	case p.hasLimit && p.reach > rows, p.skipsOffset(), p.skipsNumber():
		return "lacks a page"
	case p.hasToken:
		return "ends with the token of a next page"
	case p.isPartial:
		return "is marked as a partial result"
	}
	return ""
}

// expectedRows adds up the totals. Pages with the same total are of one query, until they have more rows than that.
func (p *paging) expectedRows() int64 {
	expected := p.matched
	for total := range p.totals {
		expected += total
	}
	for _, total := range slices.Sorted(maps.Keys(p.totals)) {
		for pages := p.totals[total]; pages > 1 && expected < p.rows; pages-- {
			expected += total
		}
	}
	return expected
}

// skipsOffset reports whether a page starts beyond the furthest row that the earlier pages can have.
func (p *paging) skipsOffset() bool {
	var next int64
	for _, offset := range slices.Sorted(maps.Keys(p.offsets)) {
		if p.limit > 0 && offset > next {
			return true
		}
		next = offset + p.limit
	}
	return false
}

// skipsNumber allows the first page to be 0 or 1.
func (p *paging) skipsNumber() bool {
	for number := range p.numbers {
		if number > 1 && !p.numbers[number-1] {
			return true
		}
	}
	return false
}
