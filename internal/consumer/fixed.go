package consumer

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/consumer/wordsearch"
)

// This file has what a pod's settings say about a login that does not come from the rotated Secret.

// A Mention is a setting with one of the usernames.
type Mention struct {
	Setting
	Username string
}

// UsernameVariable returns the variable that has nothing but the username, or "".
func (m Mention) UsernameVariable() string {
	if strings.TrimSpace(m.value) != m.Username {
		return ""
	}
	return m.Variable
}

// Mentions returns the settings outside a Secret in which a plain search finds one of the usernames.
func (s *Settings) Mentions(secret string, usernames []string) (mentions []Mention) {
	for _, setting := range s.all {
		if setting.Source == (Source{Secret, secret}) {
			continue
		}
		for _, username := range usernames {
			if wordsearch.HasUsername(setting.Variable, setting.value, username) {
				mentions = append(mentions, Mention{setting, username})
				break
			}
		}
	}
	return mentions
}

// A Fixed username is a setting outside a Secret that a container appears to log in with.
type Fixed struct {
	Mention
	// Proven means that it is paired with the Secret's password, or named as a database's user.
	Proven bool
}

// FixedUsernames returns the settings outside a Secret that have the username of a login in the place of one.
func (s *Settings) FixedUsernames(secret string, rules Rules, login Login) (fixed []Fixed) {
	rules.Annotations = nil // they are about the Secret's keys
	for _, mention := range s.Mentions(secret, []string{login.Username}) {
		data, name := s.surroundings(mention.Setting)
		if key := rules.Find(data, login)[name]; key.Username {
			fixed = append(fixed, Fixed{mention, !key.Guessed})
		}
	}
	return fixed
}

// surroundings returns a setting with the variables of its container, and its name among them.
func (s *Settings) surroundings(setting Setting) (data Data, name string) {
	data = Data{}
	for _, other := range s.all {
		if other.Container != setting.Container || other.Variable == "" {
			continue
		}
		data[other.Variable] = []byte(other.value)
		if other.unknown {
			data[other.Variable] = []byte("unknown")
		}
	}
	name = setting.Variable
	if name == "" {
		name = "/" + setting.Key // no variable has such a name
		data[name] = []byte(setting.value)
	}
	return data, name
}

var (
	passwordVariable = regexp.MustCompile(`(?i)(?:` + passwordName + `)$`)
	// notALogin matches the keys of certificates and API tokens. Any other key may hold a login.
	notALogin = regexp.MustCompile(`(?i)(?:crt|cert|pem|key|token)$`)
	// injection matches the annotations with which a pod asks a webhook for secrets.
	injection = regexp.MustCompile(`(?i)secret|vault`)
)

// MayHaveOtherLogin reports whether a pod shows another source of a login than a Secret.
func (s *Settings) MayHaveOtherLogin(secret string, usernames []string) bool {
	mayHoldLogin := func(read Read) bool { return !notALogin.MatchString(read.Key) }
	for name, reads := range ReadsBySecret(References(&s.pod.Spec)) {
		if name != secret && slices.ContainsFunc(reads, mayHoldLogin) {
			return true
		}
	}
	for key := range s.pod.Annotations {
		if injection.MatchString(key) && !strings.Contains(key, "mintlog.github.io/") {
			return true
		}
	}
	if slices.ContainsFunc(s.Unread, func(source Source) bool { return source.Kind == ConfigMap }) {
		return true
	}
	if slices.ContainsFunc(s.pod.Spec.Volumes, hasUnknownContent) {
		return true
	}
	mayHavePassword := func(m Mention) bool { return m.UsernameVariable() == "" }
	return slices.ContainsFunc(s.all, setsPassword) || slices.ContainsFunc(s.Mentions(secret, usernames), mayHavePassword)
}

func hasUnknownContent(volume corev1.Volume) bool {
	isEmptyOrMetadata := volume.EmptyDir != nil || volume.DownwardAPI != nil
	return !isEmptyOrMetadata && volume.Projected == nil && projectionsOf(volume) == nil
}

func setsPassword(setting Setting) bool {
	if setting.Variable == "" || setting.Source.Kind == Secret {
		return false
	}
	if passwordVariable.MatchString(setting.Variable) {
		return true
	}
	return Data{setting.Variable: []byte(setting.value)}.UnidentifiedLogins() != nil
}
