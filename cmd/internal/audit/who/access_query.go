package who

import (
	"cmp"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// Verbs returns the verbs that a AccessRow can have.
func Verbs() []string {
	return []string{"get", "list", "watch", "create", "update", "patch", "delete", "deletecollection", "mint", "revoke"}
}

// generatedName matches the names that generateName can produce. Such a create is logged without a name.
var generatedName = regexp.MustCompile(`^.{1,58}[bcdfghjklmnpqrstvwxz24-9]{5}$`)

func (q *AccessQuery) matches(name string) bool {
	if !audit.IsPattern(q.Name) {
		return name == q.Name
	}
	ok, _ := path.Match(q.Name, name) // an invalid pattern matches nothing
	return ok && name != ""
}

// secretOf returns the name of the Secret that a request names, or "".
func secretOf(e *event.Event) string {
	if audit.IsSecretRequest(e) {
		return e.ObjectRef.Name
	}
	return e.ObjectRef.Name + event.AccountSecretSuffix
}

// concerns reports whether a request names the Secret or a collection that could include it.
func (q *AccessQuery) concerns(e *event.Event) bool {
	o := e.ObjectRef
	if o == nil || q.Namespace != "" && o.Namespace != "" && o.Namespace != q.Namespace {
		return false
	}
	if !audit.IsSecretRequest(e) {
		_, isRequest := attribution.Request(e)
		return isRequest && q.matches(secretOf(e))
	}
	switch e.Verb {
	case "list", "watch", "deletecollection":
		return (o.Name == "" || q.matches(o.Name)) && !q.excludedBySelector(e)
	case "create": // it has no name until its body is decoded
		return q.matches(o.Name) || o.Name == "" && e.Stage != event.RequestReceived && (audit.IsPattern(q.Name) || generatedName.MatchString(q.Name))
	case "get", "update", "patch", "delete":
		return q.matches(o.Name)
	}
	return false
}

// excludedBySelector reports whether a field selector rules the Secret out. One with escapes, or in a URI that was cut, does not.
func (q *AccessQuery) excludedBySelector(e *event.Event) bool {
	fields := audit.Parameters(e).Get("fieldSelector")
	if strings.Contains(fields, `\`) || strings.Contains(e.RequestURI, "…") {
		return false
	}
	namespace := cmp.Or(q.Namespace, e.ObjectRef.Namespace)
	for term := range strings.SplitSeq(fields, ",") {
		field, value, _ := strings.Cut(term, "=")
		switch value = strings.TrimPrefix(value, "="); {
		case field == "metadata.name" && !q.matches(value), field == "metadata.name!" && value == q.Name && !audit.IsPattern(value),
			field == "metadata.namespace" && namespace != "" && value != namespace, field == "metadata.namespace!" && namespace != "" && value == namespace:
			return true
		}
	}
	return false
}

// timedOut reports whether a watch had reached its own timeout by then.
func timedOut(e *event.Event, by time.Time) bool {
	seconds, _ := strconv.ParseInt(audit.Parameters(e).Get("timeoutSeconds"), 10, 32)
	return seconds > 0 && e.StageTimestamp.Add(time.Duration(seconds)*time.Second).Before(by)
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
