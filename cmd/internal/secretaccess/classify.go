// Package secretaccess works out from audit events who wrote, read or may have read one Secret.
package secretaccess

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"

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

// Verbs returns the verbs that a Row can have.
func Verbs() []string {
	return []string{"get", "list", "watch", "create", "update", "patch", "delete", "deletecollection", "mint", "revoke"}
}

// generatedName matches the names that generateName can produce. Such a create is logged without a name.
var generatedName = regexp.MustCompile(`^.{1,58}[bcdfghjklmnpqrstvwxz24-9]{5}$`)

func isSecretRequest(e *event.Event) bool {
	o := e.ObjectRef
	return o != nil && o.Resource == "secrets" && o.APIGroup == "" && o.Subresource == ""
}

func isRead(verb string) bool { return verb == "get" || verb == "list" || verb == "watch" }

// concerns reports whether a request names the Secret or a collection that could include it.
func (q *Query) concerns(e *event.Event) bool {
	o := e.ObjectRef
	if o == nil || q.Namespace != "" && o.Namespace != "" && o.Namespace != q.Namespace {
		return false
	}
	if !isSecretRequest(e) {
		_, isRequest := attribution.Request(e)
		return isRequest && o.Name+event.AccountSecretSuffix == q.Name
	}
	switch e.Verb {
	case "list", "watch", "deletecollection":
		return o.Name == q.Name || o.Name == ""
	case "create": // it has no name until its body is decoded
		return o.Name == q.Name || o.Name == "" && e.Stage != event.RequestReceived && generatedName.MatchString(q.Name)
	case "get", "update", "patch", "delete":
		return o.Name == q.Name
	}
	return false
}

// classify returns the access of a request that concerns the Secret, or "" if it has none.
func classify(e *event.Event, effect attribution.Effect) Access {
	named := e.ObjectRef.Name != ""
	switch {
	case isRead(e.Verb) && named:
		return Read
	case isRead(e.Verb), quotesSecret(e):
		return PossibleRead
	case effect == attribution.EffectDryRun && (e.Verb == "patch" || e.Verb == "update"):
		return Read
	case effect == attribution.EffectDryRun && e.Verb == "create":
		return ""
	case effect == attribution.EffectDryRun: // a delete can return the object
		return PossibleRead
	case named, e.Verb == "deletecollection" && e.RequestURI != "" && selector(e) == "":
		return Write
	}
	return PossibleWrite
}

// quotesSecret reports whether a patch was rejected as invalid. kube-apiserver's error can quote the stored object.
func quotesSecret(e *event.Event) bool {
	return e.Verb == "patch" && e.ResponseStatus != nil && e.ResponseStatus.Code == http.StatusUnprocessableEntity
}

func effectOf(e event.Event) attribution.Effect {
	if isRead(e.Verb) {
		e.RequestURI = "" // a read ignores dryRun
	}
	if e.Stage == responseStarted { // an open watch has its status already
		e.Stage = event.ResponseComplete
	}
	return attribution.NewChange(attribution.Record{Class: attribution.Class{Outcome: attribution.OutcomeOf(&e)}}).Effect
}

// selector returns a request's label and field selectors.
func selector(e *event.Event) string {
	_, query, _ := strings.Cut(e.RequestURI, "?")
	values, _ := url.ParseQuery(query) // like kube-apiserver, keep the parts that parse
	return strings.Trim(values.Get("labelSelector")+","+values.Get("fieldSelector"), ",")
}

// isAutomated reports whether the authenticated user is a ServiceAccount, a kubelet or a control plane component that
// acts for no person.
func isAutomated(a attribution.Actor) bool {
	component := func(user string) bool {
		return user != "system:admin" && user != "system:anonymous" && strings.HasPrefix(user, "system:") ||
			strings.HasPrefix(user, "eks:") || user == "aksService"
	}
	return component(a.User) && (a.ActingAs == "" || component(a.ActingAs)) && (a.Person == "" || strings.HasPrefix(a.User, "system:node:"))
}
