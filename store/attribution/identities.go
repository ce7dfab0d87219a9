package attribution

import (
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/event"
)

// An Origin says which party sent a request.
type Origin string

// The origins. Identities.WithCozystack adds others.
const (
	OriginMintlog   Origin = "Mintlog"
	OriginCollector Origin = "Collector" // Kubernetes garbage collection or namespace deletion
	OriginUser      Origin = "User"      // anyone else, including anyone who impersonates the others
)

const serviceAccountPrefix = "system:serviceaccount:"

// defaultServiceAccounts write account Secrets in the chart's two modes.
var defaultServiceAccounts = []string{"mint", "accounts", "projector", "mintlog"}

var collectors = []string{
	serviceAccountPrefix + "kube-system:generic-garbage-collector",
	serviceAccountPrefix + "kube-system:namespace-controller",
	"system:kube-controller-manager",
}

// Collectors returns the users that delete objects on behalf of Kubernetes.
func Collectors() []string { return slices.Clone(collectors) }

// NamespacePrefix returns the prefix of the usernames of a namespace's ServiceAccounts.
func NamespacePrefix(namespace string) string { return serviceAccountPrefix + namespace + ":" }

// Identities says which users are mintlog. The zero value means that they are not known.
type Identities struct {
	users  *[]string // a pointer keeps structs that embed Identities comparable
	prefix string

	cozystack cozystack.Users
}

// Components returns the identities of components that run as the given users. If one of them is a default
// ServiceAccount, the other defaults in its namespace count too, so that a change of mode does not turn earlier commits
// into foreign writes.
func Components(users []string) Identities {
	if len(users) == 0 {
		return Identities{}
	}
	return Identities{users: &users}
}

// InNamespace treats every ServiceAccount of a namespace as mintlog. It is for readers that cannot find out the
// components' usernames.
func InNamespace(namespace string) Identities { return Identities{prefix: NamespacePrefix(namespace)} }

// WithCozystack also recognizes the Secret writes of Cozystack's API, controller and migration, by their exact usernames.
// It is only for mintlog's own commands.
func (i Identities) WithCozystack(users cozystack.Users) Identities {
	i.cozystack = users
	return i
}

// Known reports whether any identity of mintlog is set.
func (i Identities) Known() bool { return i.users != nil || i.prefix != "" }

// Has reports whether a username is mintlog's.
func (i Identities) Has(user string) bool {
	if i.users == nil {
		return i.prefix != "" && strings.HasPrefix(user, i.prefix)
	}
	namespace := namespaceOfDefault(user)
	return slices.ContainsFunc(*i.users, func(own string) bool {
		return own == user || namespace != "" && namespace == namespaceOfDefault(own)
	})
}

// namespaceOfDefault returns the namespace of a ServiceAccount that has one of the default names, otherwise "".
func namespaceOfDefault(user string) string {
	rest, ok := strings.CutPrefix(user, serviceAccountPrefix)
	if namespace, name, _ := strings.Cut(rest, ":"); ok && slices.Contains(defaultServiceAccounts, name) {
		return namespace
	}
	return ""
}

// OriginOf returns the party that sent a request.
func (i Identities) OriginOf(e *event.Event) Origin {
	switch {
	case e.ImpersonatedUser != nil:
		return OriginUser
	case i.Has(e.User.Username):
		return OriginMintlog
	case slices.Contains(collectors, e.User.Username):
		return OriginCollector
	case e.User.Username == "", !e.IsWrite():
		return OriginUser
	}
	for _, writer := range i.cozystack.Writers() {
		if writer.User == e.User.Username && slices.Contains(writer.Verbs, e.Verb) {
			return Origin(writer.Origin)
		}
	}
	return OriginUser
}
