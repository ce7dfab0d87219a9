package rotation

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A layout says what each key of the target Secret holds, including the keys that a switch adds.
type layout map[string]keyContent

type keyContent struct {
	content annotation.KeyContent
	login   annotation.Login // zero if the key is written regardless of its value
}

func (o Options) layoutOf(data map[string][]byte, record *planner.Record) layout {
	logins := []annotation.Login{annotation.LoginOf(data)}
	for _, value := range data { // if only some keys were reverted, the others still have the login of the last switch
		for _, login := range append(annotation.EmbeddedLogins(string(value)), annotation.Login{Password: string(value)}) {
			if digest(record.Active.ID, []byte(login.Password)) == record.Digest {
				logins = append(logins[:1], annotation.Login{Username: record.Active.Username, Password: login.Password})
			}
		}
	}
	keys := layout{}
	for key := range data {
		for _, login := range logins {
			if keys[key].content == annotation.KeyUnrelated {
				keys[key] = keyContent{login.Find(data, key), login}
			}
		}
	}
	keys[rollbackKey] = keyContent{}
	keys[corev1.BasicAuthUsernameKey] = keyContent{content: annotation.KeyUsername}
	keys[corev1.BasicAuthPasswordKey] = keyContent{content: annotation.KeyPassword}
	if o.URI != nil {
		keys[o.URIKey] = keyContent{content: annotation.KeyConnection}
	}
	return keys
}

// rewrite returns the keys that hold the login, with next in its place.
func (l layout) rewrite(data map[string][]byte, next annotation.Login) map[string][]byte {
	rewritten := map[string][]byte{}
	for key, held := range l {
		if value, content := held.login.Replace(data, key, next); content != annotation.KeyUnrelated {
			rewritten[key] = value
		}
	}
	return rewritten
}

// checkKeys fails if a key may keep the old login. It warns of keys that name one of the users with an unknown password.
func (s *switcher) checkKeys(seen *observation) error {
	namesUser := func(l annotation.Login) bool {
		return l.Username == seen.Logins[0].Username || l.Username == seen.Logins[1].Username
	}
	for _, key := range slices.Sorted(maps.Keys(seen.keys)) {
		switch content := seen.keys[key].content; {
		case content == annotation.KeyUncertain:
			return invalid("key %q of secret/%s may hold the login, and cannot be rewritten with certainty: %s", key, s.Secret, annotation.UncertainKeyRemedy)
		case content == annotation.KeyUnrelated && slices.ContainsFunc(annotation.EmbeddedLogins(string(seen.secret.Data[key])), namesUser):
			s.warn(fmt.Sprintf("key %q of secret/%s has one of the usernames with another password, and is left unchanged", key, s.Secret))
		}
	}
	return nil
}
