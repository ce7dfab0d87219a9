package annotation

import (
	"regexp"
	"slices"
	"strings"
)

// KeepsNoLogin lists the Secrets from which a pod keeps no login.
const KeepsNoLogin = "mintlog.github.io/keeps-no-login"

// ReadsLogin lists the Secrets from which a pod reads a login through the API, without a reference in its spec.
const ReadsLogin = "mintlog.github.io/reads-login"

// NoFixedUsername lists the Secrets from which a pod takes every username that it logs in with, whatever its other settings say.
const NoFixedUsername = "mintlog.github.io/no-fixed-username"

// Lists reports whether a comma-separated value, such as that of KeepsNoLogin, has a name.
func Lists(value, secret string) bool {
	return slices.ContainsFunc(strings.Split(value, ","), func(name string) bool { return strings.TrimSpace(name) == secret })
}

// RestartPrefix, followed by the name of a target Secret, is the annotation that a switch puts on pod templates.
const RestartPrefix = "switch.mintlog.github.io/"

// Switch is the key of the record that a switch keeps on its target Secret.
const Switch = "mintlog.github.io/switch"

// RollbackKey is the key of that Secret's data which holds the previous values while a switch is unfinished.
const RollbackKey = ".mintlog-rollback"

var recordedCredential = regexp.MustCompile(`"credential":"([^"]+)"`)

// SwitchedCredentials returns the credentials that such a record names, in any of its versions.
func SwitchedCredentials(record string) (names []string) {
	for _, match := range recordedCredential.FindAllStringSubmatch(record, -1) {
		names = append(names, match[1])
	}
	return names
}

var recordedNamespace = regexp.MustCompile(`"loginNamespace":"([^"]+)"`)

// SwitchedNamespace returns the namespace of those credentials, or "" if they are beside the Secret.
func SwitchedNamespace(record string) string {
	if match := recordedNamespace.FindStringSubmatch(record); match != nil {
		return match[1]
	}
	return ""
}

// RestartedFor reports whether the value of that annotation shows that the Secret held the password of this operation.
func RestartedFor(value, operationID string) bool {
	return operationID != "" && strings.HasPrefix(value, operationID)
}
