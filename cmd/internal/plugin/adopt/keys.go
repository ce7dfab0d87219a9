package adopt

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

const (
	usernameKey = corev1.BasicAuthUsernameKey
	passwordKey = corev1.BasicAuthPasswordKey
	uriKey      = "uri"
)

var loginKeys = []string{usernameKey, passwordKey}

// addressKeys do not depend on the login, so they are copied once.
var addressKeys = []string{"dbname", "host", "port"}

// A keyMap maps each key of the owner's Secret to its replacement in the new Secret, or to "" if there is none.
type keyMap map[string]string

// mapKeys also returns the URI for switch to complete, or nil.
func mapKeys(source, target *corev1.Secret) (keyMap, *url.URL) {
	uri := withoutLogin(source)
	if holdsLogin(target) { // an earlier switch may have written another URI, or none
		uri = withoutLogin(target)
	}
	keys := keyMap{}
	for key := range source.Data {
		switch {
		case key == usernameKey, key == passwordKey, slices.Contains(addressKeys, key):
			keys[key] = key
		case key == "user":
			keys[key] = usernameKey
		case uri != nil && (key == uriKey || key == "fqdn-uri"): // both name the same Service
			keys[key] = uriKey
		default:
			keys[key] = ""
		}
	}
	return keys, uri
}

var loginParameter = regexp.MustCompile(`(?i)(user|username|password)=`)

// withoutLogin returns the Secret's URI without its user information, or nil if the login may be anywhere else in it.
func withoutLogin(source *corev1.Secret) *url.URL {
	uri, err := url.Parse(string(source.Data[uriKey]))
	if err != nil || uri.User == nil || uri.Hostname() == "" {
		return nil
	}
	uri.User = nil
	query, err := url.QueryUnescape(uri.RawQuery)
	splitPassword := strings.Contains(uri.String(), "@") // it had a delimiter that was not escaped
	if err != nil || splitPassword || loginParameter.MatchString(query) {
		return nil
	}
	return uri
}

// notKept returns the keys that the new Secret does not have under the same name.
func (m keyMap) notKept() (keys []string) {
	for old, replacement := range m {
		if old != replacement {
			keys = append(keys, old)
		}
	}
	slices.Sort(keys)
	return keys
}

func holdsLogin(secret *corev1.Secret) bool {
	return secret != nil && len(secret.Data[passwordKey]) > 0
}

// isForeign reports whether the target Secret exists for another purpose.
func isForeign(target, source *corev1.Secret, credentials [2]string) bool {
	if target == nil {
		return false
	}
	if record := target.Annotations[annotation.Switch]; record != "" {
		named := annotation.SwitchedCredentials(record)
		return len(named) == 0 || slices.ContainsFunc(named, func(name string) bool { return !slices.Contains(credentials[:], name) })
	}
	for key, value := range target.Data {
		if !slices.Contains(addressKeys, key) || string(value) != string(source.Data[key]) {
			return true
		}
	}
	return false
}
