package logfile

// What the name of a field or column says, however a log store spells it.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

const longestName = 256

var (
	// eventField matches the folded name of a field of an event, or of a copy of one. Clients choose what those contain.
	eventField = regexp.MustCompile(`(request|response)(object|uri|status|body)|useragent|annotations|objectref|auditid|impersonated|` +
		`sourceips|protopayload|user(extra|groups|uid)|^(user|highlight)$|(name|url|uri)$`)
	// auditField matches the folded names that only audit logs have.
	auditField = regexp.MustCompile(`auditid$|objectref|requesturi$|stagetimestamp$|protopayload`)
	// lineField matches the folded names under which log stores keep the original line.
	lineField = regexp.MustCompile(`^(message|msg|log|logs|line|raw|body|content|textpayload|(event)?original)$`)
	// clientColumn matches the start of a flattened name that ends with a key which a client chose.
	clientColumn = regexp.MustCompile(`(?i)^[\w.@]*((request|response)_?object|payload[._](request|response)|annotations|extra)[._]`)
	// recordKey matches an index, or a name that starts with a UUID.
	recordKey = regexp.MustCompile(`^(\d+$|[[:xdigit:]]{8}(-[[:xdigit:]]{4}){4})`)
	// identifier matches the field by which an event or a Cloud Logging entry is recognized, after the prefix of its fields.
	identifier = regexp.MustCompile(`^(.*?)(?:(auditid)|protopayload(?:auditlog)?(?:methodname)?)$`)
)

// A fieldName is a classified name.
type fieldName struct {
	raw, folded   string
	isEventField  bool
	isAuditField  bool
	identifies    recordKind
	isOwnField    bool   // an audit field that is not inside another field of an event
	siblingPrefix string // folded, of the other fields of its event or entry
}

type recordKind int

const (
	auditEvent recordKind = iota + 1
	loggingEntry
)

// fold removes what stores change in a name: letter case and separators.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= 'A' && r <= 'Z':
			return r + 'a' - 'A'
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9':
			return r
		}
		return -1
	}, name)
}

func classify(raw string) *fieldName {
	folded := fold(zoneSuffix.ReplaceAllString(raw, ""))
	name := &fieldName{raw: raw, folded: folded, isEventField: eventField.MatchString(folded)}
	if at := auditField.FindStringIndex(folded); at != nil {
		name.isAuditField, name.siblingPrefix = true, folded[:at[0]]
		name.isOwnField = !eventField.MatchString(name.siblingPrefix)
	}
	if match := identifier.FindStringSubmatch(folded); match != nil && !eventField.MatchString(match[1]) {
		name.identifies, name.siblingPrefix = loggingEntry, match[1]
		if match[2] != "" {
			name.identifies = auditEvent
		}
	}
	return name
}

// A nameCache classifies each name once, because the records of an export repeat them.
type nameCache map[string]*fieldName

func (c nameCache) get(raw []byte) *fieldName {
	const mostNames = 10_000
	name := c[string(raw)]
	if name == nil {
		name = classify(unquote([]byte(`"` + string(raw) + `"`)))
		if len(c) < mostNames && len(raw) <= longestName {
			c[string(raw)] = name
		}
	}
	return name
}

// isHeader reports whether cells name the column of an audit ID, of a Cloud Logging method or of the original line.
func isHeader(cells []string) bool {
	isValue := func(cell string) bool {
		return (len(cell) > longestName || strings.Contains(cell, `{"`)) && !clientColumn.MatchString(cell)
	}
	return !slices.ContainsFunc(cells, isValue) && hasName(cells, func(n *fieldName) bool { return n.identifies != 0 || lineField.MatchString(n.folded) })
}

func hasName(names []string, matches func(*fieldName) bool) bool {
	return slices.ContainsFunc(names, func(name string) bool { return matches(classify(name)) })
}

// isKeyedRecord reports whether a member is a record under its index or its audit ID.
func isKeyedRecord(name string, value []byte) bool {
	return recordKey.MatchString(name) || name != "" && name == jsonscan.Text(value, "auditID")
}

func isIndex(name string) bool { return name != "" && strings.Trim(name, "0123456789") == "" }
