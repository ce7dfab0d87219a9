package logfile

// What the name of a field or column says, however a log store spells it.

import (
	"regexp"
	"strings"
)

var (
	// eventField matches the folded name of a field of an event, or of a copy of one. Clients choose what those contain.
	eventField = regexp.MustCompile(`(request|response)(object|uri|status|body)|useragent|annotations|objectref|auditid|impersonated|` +
		`sourceips|protopayload|user(extra|groups|uid)|^(user|highlight)$|(name|url|uri)$`)
	// auditField matches the folded names that only audit logs have.
	auditField = regexp.MustCompile(`auditid$|objectref|requesturi$|stagetimestamp$|protopayload`)
	// lineField matches the folded names under which log stores keep the original line.
	lineField = regexp.MustCompile(`^(message|msg|log|logs|line|raw|body|content|textpayload|(event)?original)$`)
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
	folded := fold(raw)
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
	const mostNames, longestName = 10_000, 256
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
	for _, cell := range cells {
		if len(cell) > 256 || strings.Contains(cell, `{"`) {
			return false
		}
	}
	for _, cell := range cells {
		if name := classify(cell); name.identifies != 0 || lineField.MatchString(name.folded) {
			return true
		}
	}
	return false
}

func isIndex(name string) bool { return name != "" && strings.Trim(name, "0123456789") == "" }
