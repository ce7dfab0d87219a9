package exposure

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	serviceAccountPrefix = "system:serviceaccount:"
	maxCompared          = 10_000 // names whose comparison is remembered
	maxSimilar           = 10
)

// A Subject is a user, or the start of the ID of a token or certificate.
type Subject struct {
	User  string `json:"user,omitempty"`
	Token string `json:"token,omitempty"`

	serviceAccount string // the username, if User is written as kubectl writes a ServiceAccount
}

// inNamespace resolves serviceaccount/NAME, which is how the report names a ServiceAccount.
func (s Subject) inNamespace(namespace string) Subject {
	resource, name, _ := strings.Cut(s.User, "/")
	if namespace != "" && slices.Contains([]string{"sa", "serviceaccount", "serviceaccounts"}, strings.ToLower(resource)) {
		s.serviceAccount = serviceAccountPrefix + namespace + ":" + name
	}
	return s
}

func (s Subject) sent(e *event.Event) bool {
	if s.Token != "" {
		return attribution.HasToken(e, s.Token)
	}
	return s.is(attribution.ActorOf(e)) || slices.Contains(iamNames(e), s.User)
}

func (s Subject) is(a attribution.Actor) bool {
	return s.User != "" && cli.IsUser(a, s.User) || a.Is(s.serviceAccount)
}

// iamNames returns the ARNs that the EKS authenticator recorded. Several IAM users can share one username.
func iamNames(e *event.Event) []string {
	return slices.Concat(e.User.Extra["arn"], e.User.Extra["canonicalArn"])
}

var unescaped = regexp.MustCompile(`[\w.-]+`)

// Word returns a text that the events of the subject and of its other spellings contain, in some letter case. It may be empty.
func (s Subject) Word() (word string) {
	for _, part := range unescaped.FindAllString(cmp.Or(s.Token, bareName(s.User)), -1) {
		if len(part) > len(word) {
			word = part
		}
	}
	return word
}

// bareName strips a name of its issuer, ARN path, namespace and mail domain.
func bareName(name string) string {
	name = name[strings.LastIndexAny(name, `:/#|\`)+1:]
	name, _, _ = strings.Cut(name, "@")
	return strings.TrimSpace(name)
}

// An identity is what the sources show about the subject's name.
type identity struct {
	found     bool
	spellings map[string]bool // other names with the same bare name
	near      map[string]bool // names that the subject may be a typo of
	compared  map[string]bool
}

func newIdentity() identity {
	return identity{spellings: map[string]bool{}, near: map[string]bool{}, compared: map[string]bool{}}
}

// compare takes the names of someone who is not the subject.
func (id *identity) compare(subject Subject, names ...string) {
	for _, name := range names {
		if subject.User == "" || name == "" || id.compared[name] {
			continue
		}
		if len(id.compared) == maxCompared {
			clear(id.compared)
		}
		name = strings.Clone(name)
		id.compared[name] = true
		switch asked, other := strings.ToLower(bareName(subject.User)), strings.ToLower(bareName(name)); {
		case other == "":
		case asked == other:
			id.spellings[name] = true
		case len(id.near) < maxSimilar && printable.Near(asked, []string{other}) != "":
			id.near[name] = true
		}
	}
}

// otherSpellings returns the names that may be the subject too. A ServiceAccount has only one.
func (id *identity) otherSpellings(subject Subject) []string {
	names := slices.Sorted(maps.Keys(id.spellings))
	isShortForm := strings.Count(subject.User, "/") == 1 && !strings.Contains(subject.User, ":")
	if isShortForm || strings.HasPrefix(subject.User, serviceAccountPrefix) {
		names = slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, serviceAccountPrefix) })
	}
	return names
}

// advice says what to try if the name was not found.
func (id *identity) advice() string {
	names := slices.Concat(slices.Sorted(maps.Keys(id.spellings)), slices.Sorted(maps.Keys(id.near)))
	names = names[:min(len(names), maxSimilar)]
	if len(names) == 0 {
		return "Use the name in the audit log, or NAMESPACE/NAME for a ServiceAccount."
	}
	for i, name := range names {
		if account, ok := strings.CutPrefix(name, serviceAccountPrefix); ok {
			name = strings.Replace(account, ":", "/", 1)
		}
		names[i] = printable.Word(name)
	}
	return "Did you mean " + strings.Join(names, " or ") + "?"
}
