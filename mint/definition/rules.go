package definition

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/mintlog/mintlog/mint/format"
)

// These are annotations, because 0.5.0 does not serve a kind whose spec.credentials has a field that it does not know.
const (
	passwordPolicyAnnotation    = "mintlog.github.io/password-policy"
	maxUsernameLengthAnnotation = "mintlog.github.io/max-username-length"
	invalidUsernamesAnnotation  = "mintlog.github.io/invalid-usernames"

	alphanumericPolicy = "alphanumeric"
	fourClassesPolicy  = "four-classes"
)

// engineRules are what an engine demands of passwords and usernames. The zero value demands nothing.
type engineRules struct {
	fourClasses       bool
	maxUsernameLength int
	invalidUsernames  []string
}

// WithAnnotations returns the block with the password and username rules in its definition's annotations.
func (b Block) WithAnnotations(annotations map[string]string) (Block, error) {
	at := field.NewPath("metadata", "annotations")
	if policy, found := annotations[passwordPolicyAnnotation]; found {
		if policies := []string{alphanumericPolicy, fourClassesPolicy}; !slices.Contains(policies, policy) {
			return Block{}, field.NotSupported(at.Key(passwordPolicyAnnotation), policy, policies)
		}
		b.rules.fourClasses = policy == fourClassesPolicy
	}
	if text, found := annotations[maxUsernameLengthAnnotation]; found {
		length, err := strconv.Atoi(text)
		if err != nil || length < 1 {
			return Block{}, invalid(at.Key(maxUsernameLengthAnnotation), "must be a positive whole number")
		}
		b.rules.maxUsernameLength = length
	}
	if names, found := annotations[invalidUsernamesAnnotation]; found {
		b.rules.invalidUsernames = strings.Fields(strings.ReplaceAll(names, ",", " "))
	}
	return b, nil
}

// NewPassword generates a password that satisfies the kind's policy. random must be cryptographically secure.
func (b Block) NewPassword(random io.Reader) (string, error) {
	if b.rules.fourClasses {
		return format.NewFourClassPassword(random)
	}
	return format.NewPassword(random)
}

// usernameProblem returns why the engine cannot have a username, or "" if it can.
func (r engineRules) usernameProblem(username string) string {
	switch {
	case r.maxUsernameLength > 0 && len(username) > r.maxUsernameLength:
		return fmt.Sprintf("its username must have at most %d characters for this engine, not %d", r.maxUsernameLength, len(username))
	case slices.Contains(r.invalidUsernames, username):
		return "its username is reserved by the engine"
	}
	return ""
}
