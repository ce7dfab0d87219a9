// Package logsql generates the queries in deploy/queries, which join raw audit events, from the attribution rules.
//
// The queries use the classification that the archiver stores in each row. For rows without one, from earlier releases
// or other pipelines, they compute it from the same rule tables. LogsQL cannot check signatures or read ledgers.
package logsql

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A pipeline is a filter followed by pipes.
type pipeline []string

func (p pipeline) String() string { return strings.Join(p, "\n| ") }

// oneOf is a filter for rows whose field has one of the values.
func oneOf[T ~string](field string, values ...T) string {
	quoted := make([]string, len(values))
	for i, value := range values {
		quoted[i] = strconv.Quote(string(value))
	}
	if len(quoted) == 1 {
		return field + ":=" + quoted[0]
	}
	return field + ":in(" + strings.Join(quoted, ",") + ")"
}

// set is a pipe that sets a field in the rows that match a filter, or in all rows if the filter is empty.
func set[T ~string](field string, pattern T, filter string) string {
	if filter != "" {
		filter = "if (" + filter + ") "
	}
	return fmt.Sprintf("format %s%q as %s", filter, string(pattern), field)
}

// fill is set for a field that is still empty, so a stored value wins, and then the first matching rule.
func fill[T ~string](field string, pattern T, filter string) string {
	return set(field, pattern, filter) + " keep_original_fields"
}

func annotation(key string) string { return strconv.Quote("annotations." + key) }

func kind(kinds ...attribution.Kind) string { return oneOf(attribution.FieldKind, kinds...) }

func outcome(outcomes ...attribution.Outcome) string {
	return oneOf(attribution.FieldOutcome, outcomes...)
}

// Filters for the two sorts of relevant events. VictoriaLogs looks the word "account" up in an index; the regular
// expression alone would read the name of every Secret.
var (
	requests = "verb:=create " + oneOf("objectRef.apiGroup", event.Group, attribution.CozystackGroup) +
		" objectRef.resource:=credentials objectRef.subresource:in(mint,revoke)"
	writes = `objectRef.resource:=secrets objectRef.apiGroup:="" -stage:=RequestReceived` +
		` (verb:=deletecollection or verb:in(create,update,patch,delete) objectRef.name:account objectRef.name:~".[.]account$")`
)

// dryRunURI matches the URIs for which Event.DryRunInURI is true: the key may be percent-encoded, and a parameter that
// does not parse is ignored.
const dryRunURI = `^[^?]*[?](.*&)?(d|%64)(r|%72)(y|%79)(R|%52)(u|%75)(n|%6[eE])(=([^&;%]|%[0-9a-fA-F]{2})*)?(&|$)`

// withOutcome computes attribution.OutcomeOf.
func withOutcome() pipeline {
	const field = attribution.FieldOutcome
	success := `stage:=ResponseComplete responseStatus.code:="2"* -` + oneOf("responseStatus.message", event.ClosedEarly)
	allowed := annotation(event.DecisionAnnotation) + ":=allow or " + annotation(event.DedottedDecisionAnnotation) + ":=allow"
	return pipeline{
		fill(field, attribution.Refused, "!(stage:=RequestReceived or "+allowed+" or "+success+")"),
		fill(field, attribution.Refused, `stage:=ResponseComplete (responseStatus.code:="4"* or objectRef.resource:=secrets -verb:=deletecollection responseStatus.reason:=InternalError)`),
		fill(field, attribution.DryRun, annotation(event.DryRunAnnotation)+`:* or -verb:in(delete,deletecollection) _msg:~"`+dryRunURI+`"`),
		fill(field, attribution.Succeeded, success),
		fill(field, attribution.Received, "stage:=RequestReceived"),
		fill(field, attribution.Indeterminate, ""),
	}
}

// withClass computes attribution.Classify and Class.Kind, for a mintlog whose namespace matches a regular expression.
func withClass(namespace string) pipeline {
	p := append(withOutcome(),
		fill(attribution.FieldOrigin, attribution.OriginUser, "impersonatedUser.username:*"),
		fill(attribution.FieldOrigin, attribution.OriginMintlog, "user_username:~`^"+attribution.NamespacePrefix(namespace)+"`"),
		fill(attribution.FieldOrigin, attribution.OriginCollector, oneOf("user_username", attribution.Collectors()...)),
	)
	for _, writer := range cozystack.DefaultUsers.Writers() {
		p = append(p, fill(attribution.FieldOrigin, writer.Origin, oneOf("user_username", writer.User)+" objectRef.resource:=secrets "+oneOf("verb", writer.Verbs...)))
	}
	p = append(p,
		fill(attribution.FieldOrigin, attribution.OriginUser, ""),
		fill(attribution.FieldAction, attribution.ActionMint, "objectRef.subresource:=mint"),
		fill(attribution.FieldAction, attribution.ActionRevoke, "objectRef.subresource:=revoke"),
	)
	for _, rule := range attribution.ActionRules() {
		filter := oneOf("verb", rule.Verbs...)
		if rule.Annotation != "" {
			filter += " " + annotation(rule.Annotation) + ":*"
		}
		if rule.Code != 0 {
			filter += " responseStatus.code:=" + strconv.Itoa(rule.Code)
		}
		p = append(p, fill(attribution.FieldAction, rule.Action, filter))
	}
	for _, rule := range attribution.KindRules() {
		filter := oneOf(attribution.FieldAction, rule.Actions...)
		if rule.Origins != nil {
			filter += " " + oneOf(attribution.FieldOrigin, rule.Origins...)
		}
		p = append(p, fill(attribution.FieldKind, rule.Kind, filter))
	}
	return p
}
