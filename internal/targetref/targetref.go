// Package targetref identifies the Secret to which a pair of logins rotates. The same text names it in a declared rotation,
// in the record of a switch and in that switch's user agent. A reference is only ever compared or shown: where a switch
// writes comes from its command line.
package targetref

import "strings"

// UserAgentPrefix precedes the reference in the user agent of a switch. It tells exposure that a login rotates, even if the
// log has only its mint.
const UserAgentPrefix = " switch-target/"

// ContextPlaceholder replaces the name of the other cluster's context in a suggested command, because each kubeconfig has
// its own.
const ContextPlaceholder = "TARGET_CONTEXT"

// A Ref names a Secret as seen from the namespace of the logins.
type Ref struct {
	Name      string
	Namespace string // empty for the logins' own
	// NamespaceUID is set for another cluster. Unlike a context or an address, it is the same for every caller.
	NamespaceUID string
}

// Parse reads NAME, NAMESPACE/NAME or NAMESPACE/NAME@UID for logins in a namespace. It does not validate the names.
func Parse(text, loginNamespace string) Ref {
	namespace, rest, isQualified := strings.Cut(text, "/")
	if !isQualified {
		return Ref{Name: text}
	}
	name, uid, _ := strings.Cut(rest, "@")
	if uid == "" && namespace == loginNamespace {
		return Ref{Name: name}
	}
	return Ref{Name: name, Namespace: namespace, NamespaceUID: uid}
}

// IsRemote reports whether the Secret is in another namespace or cluster.
func (r Ref) IsRemote() bool { return r.Namespace != "" }

// String returns the text that Parse reads. That of a remote Secret is no valid name, so a release that knows only names
// takes it for another Secret than any of its own.
func (r Ref) String() string {
	switch {
	case r.NamespaceUID != "":
		return r.Namespace + "/" + r.Name + "@" + r.NamespaceUID
	case r.IsRemote():
		return r.Namespace + "/" + r.Name
	}
	return r.Name
}

// Describe returns a phrase for messages.
func (r Ref) Describe() string {
	switch {
	case r.NamespaceUID != "":
		return "secret/" + r.Name + " in namespace " + r.Namespace + " of another cluster (namespace UID " + r.NamespaceUID + ")"
	case r.IsRemote():
		return "secret/" + r.Name + " in namespace " + r.Namespace
	}
	return "secret/" + r.Name
}

// Flags returns the arguments that name the Secret to a switch.
func (r Ref) Flags() []string {
	flags := []string{"--to-secret", r.Name}
	if r.IsRemote() {
		flags = append(flags, "--target-namespace", r.Namespace)
	}
	if r.NamespaceUID != "" {
		flags = append(flags, "--target-context", ContextPlaceholder)
	}
	return flags
}
