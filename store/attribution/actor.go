package attribution

import (
	"strings"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// An Actor is who sent a request.
type Actor struct {
	User     string // the authenticated user
	ActingAs string // the impersonated user, if different
	// Person is the name behind an opaque or shared username, and PersonSource the audit field it comes from. It is a
	// hint: an impersonator chooses impersonatedUser.extra, and whoever assumes an IAM role may choose the session name.
	Person, PersonSource string
}

// PersonKeys returns the keys of user.extra that name a person: Rancher's, then the EKS authenticator's.
func PersonKeys() []string { return []string{"username", "sessionName"} }

// ActorOf returns who sent a request. The authenticator's extra fields take precedence over an impersonator's.
func ActorOf(e *event.Event) Actor {
	a := Actor{User: e.User.Username}
	if effective := e.EffectiveUser(); effective != a.User {
		a.ActingAs = effective
	}
	if a.Person, a.PersonSource = person(&e.User, "user"); a.Person == "" && e.ImpersonatedUser != nil {
		a.Person, a.PersonSource = person(e.ImpersonatedUser, "impersonatedUser")
	}
	return a
}

func person(u *event.User, field string) (name, source string) {
	for _, key := range PersonKeys() {
		if values := u.Extra[key]; len(values) > 0 && values[0] != "" && values[0] != u.Username {
			return values[0], field + ".extra." + key
		}
	}
	return "", ""
}

// Is reports whether name is one of the actor's names.
func (a Actor) Is(name string) bool {
	return name != "" && (name == a.User || name == a.ActingAs || name == a.Person)
}

// Impersonator returns the authenticated user if the request ran as someone else, otherwise "".
func Impersonator(e *event.Event) string { return match.Impersonator(e) }

// Address returns the one source address that the client cannot choose. It may be a load balancer's.
func Address(e *event.Event) string {
	if len(e.SourceIPs) == 0 {
		return ""
	}
	return e.SourceIPs[len(e.SourceIPs)-1]
}

// Authentication returns what kube-apiserver recorded about the authenticated user under a key such as
// "credential-id" or "pod-name".
func Authentication(e *event.Event, key string) string {
	return strings.Join(e.User.Extra["authentication.kubernetes.io/"+key], ",")
}

// TokenID returns the ID of the request's token or certificate, without a type prefix such as "JTI=".
func TokenID(e *event.Event) string {
	id := Authentication(e, "credential-id")
	if _, rest, ok := strings.Cut(id, "="); ok {
		return rest
	}
	return id
}

// HasToken reports whether the ID of the request's token or certificate starts with prefix, with or without its type.
func HasToken(e *event.Event, prefix string) bool {
	return strings.HasPrefix(Authentication(e, "credential-id"), prefix) || strings.HasPrefix(TokenID(e), prefix)
}
