package accountsecret

import (
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/store/event"
)

const maxSegment = validation.DNS1123LabelMaxLength

// Segment is an account's part in the name of its Secret: the name in lower case, every character outside [a-z0-9-]
// replaced by `-`, leading and trailing `-` taken away. A chart computes the same with the library chart
// deploy/helm/mintlog-credentials. It is an error if nothing is left or more than 63 characters are.
func Segment(account string) (string, error) {
	replaced := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' || r == '-' {
			return r
		}
		return '-'
	}, strings.ToLower(account))
	segment := strings.Trim(replaced, "-")
	if segment == "" {
		return "", errors.New("its name must contain a letter or a digit")
	}
	if len(segment) > maxSegment {
		return "", fmt.Errorf("its name has %d characters, and must have at most %d", len(segment), maxSegment)
	}
	return segment, nil
}

// Name is the name of the account Secret of a release's account, <release>.<segment>.account. It is an error if that is
// no name of a Secret: over 253 characters, or no DNS name with parts of at most 63.
func Name(release, segment string) (string, error) {
	name := release + "." + segment + event.AccountSecretSuffix
	if problems := validation.IsDNS1123Subdomain(name); len(problems) > 0 {
		return "", fmt.Errorf("its Secret's name would have %d characters, and %s", len(name), problems[0])
	}
	for part := range strings.SplitSeq(name, ".") {
		if len(part) > maxSegment {
			return "", fmt.Errorf("a part of its Secret's name has %d characters, more than the %d that are allowed", len(part), maxSegment)
		}
	}
	return name, nil
}

// Split is the release and the segment that an account Secret's name is made of. It returns false for a name that no
// account Secret has, whatever its labels are: anybody can put those on any Secret.
func Split(name string) (release, segment string, ok bool) {
	credential, ok := strings.CutSuffix(name, event.AccountSecretSuffix)
	if !ok {
		return "", "", false
	}
	return SplitCredential(credential)
}

// SplitCredential is the release and the segment that a credential's name is made of. It is split at the last dot: a
// segment has none.
func SplitCredential(credential string) (release, segment string, ok bool) {
	dot := strings.LastIndexByte(credential, '.')
	if dot <= 0 || dot == len(credential)-1 {
		return "", "", false
	}
	return credential[:dot], credential[dot+1:], true
}
