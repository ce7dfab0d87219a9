package audit

import (
	"net/url"
	"strings"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// An Access is what a request did with the Secret.
type Access string

const (
	Write         Access = "Write" // whether it changed anything is not in the log; it also returns the value
	PossibleWrite Access = "PossibleWrite"
	Read          Access = "Read"
	PossibleRead  Access = "PossibleRead"
)

// Accesses returns the kinds of access in the order of a report.
func Accesses() []Access { return []Access{Write, PossibleWrite, Read, PossibleRead} }

// IsSecretRequest reports whether an event is of a request for Secrets.
func IsSecretRequest(e *event.Event) bool {
	o := e.ObjectRef
	return o != nil && o.Resource == "secrets" && o.APIGroup == "" && o.Subresource == ""
}

// IsRead reports whether a verb only reads.
func IsRead(verb string) bool { return verb == "get" || verb == "list" || verb == "watch" }

// IsPattern reports whether a name has the wildcard *.
func IsPattern(name string) bool { return strings.Contains(name, "*") }

// Parameters returns a request's query. Like kube-apiserver, it keeps the parts that parse.
func Parameters(e *event.Event) url.Values {
	_, query, ok := strings.Cut(e.RequestURI, "?")
	if !ok {
		return nil
	}
	values, _ := url.ParseQuery(query)
	return values
}

// Classify returns the access of a request that concerns the Secret, or "" if it has none.
func Classify(e *event.Event, effect attribution.Effect) Access {
	named := e.ObjectRef.Name != ""
	switch {
	case IsRead(e.Verb) && named:
		return Read
	case IsRead(e.Verb), QuotesSecret(e):
		return PossibleRead
	case effect == attribution.EffectDryRun && (e.Verb == "patch" || e.Verb == "update"):
		return Read
	case effect == attribution.EffectDryRun && e.Verb == "create":
		return ""
	case effect == attribution.EffectDryRun: // a delete can return the object
		return PossibleRead
	case named, e.Verb == "deletecollection" && e.RequestURI != "" && Selector(e) == "":
		return Write
	}
	return PossibleWrite
}

// QuotesSecret reports whether a patch was rejected as invalid. kube-apiserver's error can quote the stored object.
func QuotesSecret(e *event.Event) bool {
	return e.Verb == "patch" && e.ResponseStatus != nil && e.ResponseStatus.Code == 422
}

// EffectOf returns the effect that one event shows by itself.
func EffectOf(e event.Event) attribution.Effect {
	if IsRead(e.Verb) {
		e.RequestURI = "" // a read ignores dryRun
	}
	if e.Stage == match.ResponseStarted { // an open watch has its status already
		e.Stage = event.ResponseComplete
	}
	return attribution.NewChange(attribution.Record{Class: attribution.Class{Outcome: attribution.OutcomeOf(&e)}}).Effect
}

// Selector returns a request's label and field selectors.
func Selector(e *event.Event) string {
	values := Parameters(e)
	return strings.Trim(values.Get("labelSelector")+","+values.Get("fieldSelector"), ",")
}

// AccessOf returns the access of a request for any Secret, or "" if it is another request or gave no access.
func AccessOf(e *event.Event) Access {
	if !IsSecretRequest(e) {
		return ""
	}
	effect := EffectOf(*e)
	if effect == attribution.EffectRefused && !QuotesSecret(e) {
		return ""
	}
	return Classify(e, effect)
}

// IsGetOrListOfSecrets reports whether an event shows that the audit policy records reads of Secrets.
func IsGetOrListOfSecrets(e *event.Event) bool {
	getOrList := e.Verb == "get" || e.Verb == "list"
	return getOrList && e.ObjectRef != nil && e.ObjectRef.APIGroup == "" && e.ObjectRef.Resource == "secrets"
}
