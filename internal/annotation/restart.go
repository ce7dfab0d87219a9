package annotation

import "strings"

// RestartPrefix, followed by the name of a target Secret, is the annotation that a switch puts on pod templates.
const RestartPrefix = "switch.mintlog.github.io/"

// RestartedFor reports whether the value of that annotation shows that the Secret held the password of this operation.
func RestartedFor(value, operationID string) bool {
	return operationID != "" && strings.HasPrefix(value, operationID)
}
