package consumer

import (
	"maps"
	"slices"
)

// A Usage is how the containers of a pod read a login from a Secret.
type Usage struct {
	Mounted, Pinned bool
	// OnlyPassword has the containers that would combine a new password with a username from elsewhere.
	OnlyPassword []string
	// Unpaired has those containers, and the others that read one half of the login alone and not the other.
	Unpaired []string
	// OnlyUsername has the containers that read the username and no password.
	OnlyUsername []string
	// OtherKeys has the keys that are read and hold no login.
	OtherKeys []string
}

// Reads reports whether any container reads the login.
func (u Usage) Reads() bool { return u.Mounted || u.Pinned }

// halves says in which forms a container gets the login.
type halves struct{ username, password, both bool }

// isUnpaired reports whether a half may be combined with one from elsewhere. A username beside a whole login is not, as in a
// service file and its pgpass.
func (h halves) isUnpaired() bool {
	if h.password {
		return !h.username
	}
	return h.username && !h.both
}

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
		if gets.isUnpaired() {
			u.Unpaired = append(u.Unpaired, name)
		}
		if gets == (halves{password: true}) {
			u.OnlyPassword = append(u.OnlyPassword, name)
		}
		if gets == (halves{username: true}) {
			u.OnlyUsername = append(u.OnlyUsername, name)
		}
	}
	return u
}
