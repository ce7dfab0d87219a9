package consumer

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

// DeclareUnrelated is the end of every message that names a key as an obstacle.
const DeclareUnrelated = "if it is unrelated, list it in the Secret's " + UnrelatedKeys + " annotation"

// UncertainKeyRemedy says what to do about an uncertain key.
const UncertainKeyRemedy = "write the login in it as user=NAME password=PASSWORD or as a URI, or list the key in the Secret's " + LoginKeys +
	" annotation if every word that equals the username is the login; " + DeclareUnrelated

// A Login is a username and its password. An empty part is unknown, and matches nothing.
type Login struct{ Username, Password string }

// Data is the data of a Secret.
type Data map[string][]byte

// DataOf returns a copy of a Secret's data, without the keys that it declares unrelated.
func DataOf(secret *corev1.Secret) Data {
	data := Data{}
	for key, value := range secret.Data {
		if IsStandardKey(key) || !annotation.Lists(secret.Annotations[UnrelatedKeys], key) {
			data[key] = value
		}
	}
	return data
}

// DataOfConfigMap returns all keys of a ConfigMap.
func DataOfConfigMap(configMap *corev1.ConfigMap) Data {
	data := Data{}
	maps.Copy(data, configMap.BinaryData)
	for key, value := range configMap.Data {
		data[key] = []byte(value)
	}
	return data
}

// IsStandardKey reports whether a key is username or password.
func IsStandardKey(key string) bool {
	return key == corev1.BasicAuthUsernameKey || key == corev1.BasicAuthPasswordKey
}

// Login returns the login in the keys username and password.
func (d Data) Login() Login {
	return Login{d.text(corev1.BasicAuthUsernameKey), d.text(corev1.BasicAuthPasswordKey)}
}

// text returns a value without the final newline that a file gives it.
func (d Data) text(key string) string { return strings.TrimRight(string(d[key]), "\r\n") }

// A Key says what one key of a Secret holds of a login.
type Key struct {
	// Value has the next login in place of the old one. The value of an uncertain key is unchanged.
	Value              []byte
	Username, Password bool
	// Uncertain means that the key may hold the login, in a form that cannot be rewritten.
	Uncertain bool
	// OtherPassword means that the key has the username with another password, which is taken for another service's login.
	OtherPassword bool
	// Word means that a plain search still finds the old username in Value, and the user has not declared that harmless.
	Word bool
	// Guessed means that a part of the login was replaced although nothing proves that it belongs to this database.
	Guessed bool
	// ChecksLogins means that the key is a proxy's list of the logins that it admits.
	ChecksLogins bool
}

// HoldsLogin reports whether a client of the key may depend on the login.
func (k Key) HoldsLogin() bool { return k.Username || k.Password || k.Uncertain }

// Keys has a Key for each key of a Secret.
type Keys map[string]Key

// Names returns the sorted names of the keys that meet a condition.
func (keys Keys) Names(condition func(Key) bool) []string {
	names := slices.Sorted(maps.Keys(keys))
	return slices.DeleteFunc(names, func(name string) bool { return !condition(keys[name]) })
}

// UnidentifiedLogins returns the keys that may hold the login of a Secret that lacks the key username or password. Without
// those two, nothing tells this database's login from another service's.
func (d Data) UnidentifiedLogins() (keys []string) {
	login := d.Login()
	if login.Username != "" && login.Password != "" {
		return nil
	}
	s := newScan(Rules{}, d, login)
	for _, f := range s.fields {
		if f.value == foreign && s.mayBeMissingPart(f) {
			keys = append(keys, f.key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func (s *scan) mayBeMissingPart(f field) bool {
	if s.old.Password == "" {
		return f.part == passwordPart && !f.token
	}
	return f.part == usernamePart && s.partnerOf(f).kind != foreignPartner
}

// NamesOtherService reports whether a key is one of two, such as SMTP_USER and SMTP_PASSWORD, whose names suggest no database.
func (r Rules) NamesOtherService(d Data, key string) bool {
	s := newScan(r, d, d.Login())
	return slices.ContainsFunc(s.fields, func(f field) bool {
		isNamedKey := f.key == key && f.syntax == wholeValue && f.group != ""
		return isNamedKey && !r.mentionsDatabase(key) && s.partnerOf(f).kind == foreignPartner
	})
}
