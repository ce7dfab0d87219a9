package consumer

import (
	"maps"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// A Usage is how the containers of a pod read a login from a Secret.
type Usage struct {
	Mounted, Pinned bool
	// OnlyPassword has the containers that would combine a new password with a username from elsewhere.
	OnlyPassword []string
	// Unpaired has those containers, and the others that read one half of the login alone and not the other.
	Unpaired []string
	// OtherKeys has the keys that are read and hold no login.
	OtherKeys []string
}

// Reads reports whether any container reads the login.
func (u Usage) Reads() bool { return u.Mounted || u.Pinned }

// halves says in which forms a container gets the login.
type halves struct{ username, password, both bool }

// Usage judges each container separately. A required key that is missing counts as the whole login, because a pod may have
// read it before its removal.
func (keys Keys) Usage(reads []Read) (u Usage) {
	containers := map[string]halves{}
	for _, read := range reads {
		key, exists := keys[read.Key]
		isAbsent := !exists && read.Optional && read.Key != AllKeys
		isUnrelated := exists && !key.HoldsLogin()
		if isAbsent || isUnrelated {
			u.OtherKeys = append(u.OtherKeys, read.Key)
			continue
		}
		u.Pinned = u.Pinned || read.Pinned
		u.Mounted = u.Mounted || !read.Pinned
		gets := containers[read.Container]
		switch {
		case !exists:
			gets.username, gets.password = true, true
		case key.Username == key.Password:
			gets.both = true
		case key.Username:
			gets.username = true
		default:
			gets.password = true
		}
		containers[read.Container] = gets
	}
	for _, name := range slices.Sorted(maps.Keys(containers)) {
		gets := containers[name]
		if gets.username != gets.password {
			u.Unpaired = append(u.Unpaired, name)
		}
		if gets == (halves{password: true}) {
			u.OnlyPassword = append(u.OnlyPassword, name)
		}
	}
	return u
}

var (
	passwordVariable = regexp.MustCompile(`(?i)(?:` + passwordName + `)$`)
	// notALogin matches the keys of certificates and API tokens. Any other key may hold a login.
	notALogin = regexp.MustCompile(`(?i)(?:crt|cert|pem|key|token)$`)
)

// MayHaveOtherLogin reports whether a pod may take a login from another Secret than the given one, or from its own spec.
func MayHaveOtherLogin(spec *corev1.PodSpec, secret string) bool {
	mayHoldLogin := func(read Read) bool { return !notALogin.MatchString(read.Key) }
	for name, reads := range ReadsBySecret(References(spec)) {
		if name != secret && slices.ContainsFunc(reads, mayHoldLogin) {
			return true
		}
	}
	return slices.ContainsFunc(containersOf(spec), func(c container) bool { return slices.ContainsFunc(c.Env, setsPassword) })
}

func setsPassword(variable corev1.EnvVar) bool {
	if passwordVariable.MatchString(variable.Name) {
		return true
	}
	return Data{variable.Name: []byte(variable.Value)}.UnidentifiedLogins() != nil
}

// FixedUsernames returns the containers that have one of the usernames in a variable of their own spec. Such a container
// ignores the username in a Secret that it reads as a whole.
func FixedUsernames(spec *corev1.PodSpec, usernames []string) (names []string) {
	for _, c := range containersOf(spec) {
		variables := Data{}
		for _, variable := range c.Env {
			variables[variable.Name] = []byte(variable.Value)
			if variable.ValueFrom != nil {
				variables[variable.Name] = []byte("unknown")
			}
		}
		isFixed := func(username string) bool {
			return len(variables.Find(Login{Username: username}).Names(func(key Key) bool { return key.Username })) > 0
		}
		if slices.ContainsFunc(usernames, isFixed) {
			names = append(names, c.Name)
		}
	}
	return names
}

// WithConfigMaps returns a copy of a pod spec in which the variables from ConfigMaps are literal, as far as read knows them.
func WithConfigMaps(spec *corev1.PodSpec, read func(configMap string) map[string]string) *corev1.PodSpec {
	resolved := spec.DeepCopy()
	for _, containers := range [][]corev1.Container{resolved.InitContainers, resolved.Containers} {
		for i := range containers {
			containers[i].Env = resolveVariables(containers[i], read)
		}
	}
	return resolved
}

// resolveVariables returns a container's variables in the order in which later ones override earlier ones.
func resolveVariables(c corev1.Container, read func(configMap string) map[string]string) (variables []corev1.EnvVar) {
	for _, from := range c.EnvFrom {
		if from.ConfigMapRef == nil {
			continue
		}
		for key, value := range read(from.ConfigMapRef.Name) {
			if !IsStandardKey(from.Prefix + key) { // the Secret may override it
				variables = append(variables, corev1.EnvVar{Name: from.Prefix + key, Value: value})
			}
		}
	}
	for _, variable := range c.Env {
		if from := variable.ValueFrom; from != nil && from.ConfigMapKeyRef != nil {
			variable = corev1.EnvVar{Name: variable.Name, Value: read(from.ConfigMapKeyRef.Name)[from.ConfigMapKeyRef.Key]}
		}
		variables = append(variables, variable)
	}
	return variables
}
