package rotation

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// A layout says where the target Secret holds its logins.
type layout struct {
	data consumer.Data // without the rollback, the key of --uri and unrelated keys
	// logins starts with the one in the keys username and password. The others are those of earlier switches that a key
	// still has, as after a partial revert.
	logins []consumer.Login
	keys   consumer.Keys // every key, including those that a switch adds

	rules      consumer.Rules
	readSource consumer.Reader
}

// namesUsername reports whether a key other than username has the username. Few applications read that one by its own name.
func (l layout) namesUsername() bool {
	names := l.keys.Names(func(key consumer.Key) bool { return key.Username })
	return slices.ContainsFunc(names, func(name string) bool { return !consumer.IsStandardKey(name) })
}

// lonePasswordKey returns a key other than password with the password, if no such key has the username, or "".
func (l layout) lonePasswordKey() string {
	passwords := slices.DeleteFunc(l.keys.Names(func(key consumer.Key) bool { return key.Password }), consumer.IsStandardKey)
	if len(passwords) == 0 || l.namesUsername() {
		return ""
	}
	return passwords[0]
}

func (o Options) layoutOf(secret *corev1.Secret, record *planner.Record, rules consumer.Rules) layout {
	l := layout{data: consumer.DataOf(secret), keys: consumer.Keys{}, rules: rules}
	delete(l.data, rollbackKey)
	if o.URI != nil {
		delete(l.data, o.URIKey)
	}
	l.logins = []consumer.Login{l.data.Login()}
	for _, recorded := range []planner.Password{record.Active, record.Previous} {
		login := consumer.Login{Username: recorded.Username, Password: l.findPassword(recorded.ID, record.DigestOf(recorded))}
		if login.Password != "" && !slices.Contains(l.logins, login) {
			l.logins = append(l.logins, login)
		}
	}
	for key := range secret.Data {
		l.keys[key] = consumer.Key{}
	}
	maps.Copy(l.keys, l.rewrite(consumer.Login{Username: placeholder, Password: placeholder}))
	l.keys[corev1.BasicAuthUsernameKey] = consumer.Key{Username: true}
	l.keys[corev1.BasicAuthPasswordKey] = consumer.Key{Password: true}
	if o.URI != nil {
		l.keys[o.URIKey] = consumer.Key{Username: true, Password: true}
	}
	return l
}

// placeholder stands for a part of a login that is not minted yet. Like a minted password, it needs no escaping.
const placeholder = "mintlog-dry-run"

var passwordCandidate = regexp.MustCompile(`[\w.-]{16,}`)

// findPassword returns the minted password with a digest if any key has it, or "".
func (l layout) findPassword(mintID, wanted string) string {
	if wanted == "" {
		return ""
	}
	for _, value := range l.data {
		for _, candidate := range passwordCandidate.FindAll(value, -1) {
			if digest(mintID, candidate) == wanted {
				return string(candidate)
			}
		}
	}
	return ""
}

// rewrite returns the keys other than username and password, with next in place of every login.
func (l layout) rewrite(next consumer.Login) consumer.Keys {
	data, keys := maps.Clone(l.data), consumer.Keys{}
	for _, login := range l.logins {
		for name, key := range l.rules.Rewrite(data, login, next) {
			earlier := keys[name]
			key.Username = key.Username || earlier.Username
			key.Password = key.Password || earlier.Password
			key.Uncertain = key.Uncertain || earlier.Uncertain
			key.Word = key.Word || earlier.Word
			key.Guessed = key.Guessed || earlier.Guessed
			key.ChecksLogins = key.ChecksLogins || earlier.ChecksLogins
			data[name], keys[name] = key.Value, key
		}
	}
	maps.DeleteFunc(keys, func(name string, _ consumer.Key) bool { return consumer.IsStandardKey(name) })
	return keys
}

// keysWith returns the keys other than username and password that hold a login. Its password may be unknown.
func (l layout) keysWith(login consumer.Login) []string {
	return slices.DeleteFunc(l.rules.Find(l.data, login).Names(consumer.Key.HoldsLogin), consumer.IsStandardKey)
}

// staleKeys returns the keys that hold the login which an unfinished switch will revoke.
func (s *switcher) staleKeys(seen *observation) []string {
	previous := seen.Target.Previous
	if !seen.Target.Unfinished() {
		return nil
	}
	login := s.knownLogin(previous)
	if login.Password == "" {
		login.Password = seen.layout.findPassword(previous.ID, seen.Target.PreviousDigest)
	}
	return seen.layout.keysWith(login)
}

// valuesOf returns the new values of the keys that hold a login. It fails if one of them would keep the old login, unless a
// password has leaked.
func (s *switcher) valuesOf(keys consumer.Keys) (map[string][]byte, error) {
	values := map[string][]byte{}
	for _, name := range keys.Names(consumer.Key.HoldsLogin) {
		problem := fmt.Sprintf("key %q of secret/%s may hold the login, and cannot be rewritten with certainty", name, s.Secret)
		switch {
		case !keys[name].Uncertain:
			values[name] = keys[name].Value
		case s.Leaked != "":
			s.warn(problem + ", so it is left unchanged: correct it, and restart the pods that read it")
		default:
			return nil, invalid("%s: %s", problem, consumer.UncertainKeyRemedy)
		}
	}
	return values, nil
}

// publishedData returns every key that a switch to a login writes.
func (s *switcher) publishedData(seen *observation, next consumer.Login) (map[string][]byte, error) {
	if err := s.checkUnidentifiedLogins(seen, next.Username); err != nil {
		return nil, err
	}
	data, err := s.valuesOf(seen.layout.rewrite(next))
	if err != nil {
		return nil, err
	}
	maps.Copy(data, s.data(next.Username, next.Password))
	return data, nil
}

// restoredData returns every key that an abort writes: those of the rollback, and those that were added since.
func (s *switcher) restoredData(seen *observation) (map[string][]byte, error) {
	saved := seen.rollback.Data
	added := seen.layout.rewrite(consumer.Data(saved).Login())
	for key := range saved {
		delete(added, key)
	}
	data, err := s.valuesOf(added)
	if err != nil {
		return nil, err
	}
	maps.Copy(data, saved)
	return data, nil
}

// checkUnidentifiedLogins fails if the Secret keeps its login under other names than username and password, so that a
// switch would not reach its clients. If there is no sign that the login is this database's, that is only a doubt.
func (s *switcher) checkUnidentifiedLogins(seen *observation, nextUsername string) error {
	keys := seen.layout.data.UnidentifiedLogins()
	if len(keys) == 0 {
		return nil
	}
	namesOtherService := func(key string) bool { return seen.layout.rules.NamesOtherService(seen.layout.data, key) }
	candidates := slices.DeleteFunc(slices.Clone(keys), namesOtherService)
	isRead := slices.ContainsFunc(candidates, func(key string) bool { return seen.readKeys.HasAny(key, consumer.AllKeys) })
	mayBeRevoked := func(login planner.Login) bool { return login.MayBeInUse && login.Username != nextUsername }
	mayLockOut := isRead && s.run.Restarts() && slices.ContainsFunc(seen.Logins[:], mayBeRevoked)
	if mayLockOut || seen.Target.HasPassword || len(keysWithUsernames(seen)) > 0 {
		return invalid("%s", s.unidentifiedLogin(keys))
	}
	return nil
}

// keysWithUsernames returns the keys that have the username of either credential beside a password.
func keysWithUsernames(seen *observation) (names []string) {
	for _, login := range seen.Logins {
		found := seen.layout.rules.Find(seen.layout.data, consumer.Login{Username: login.Username})
		names = append(names, found.Names(func(key consumer.Key) bool { return key.OtherPassword })...)
	}
	return names
}

// checkKeys fails if a key would keep the login that the plan replaces.
func (s *switcher) checkKeys(seen *observation, plan *planner.Plan) error {
	if plan.Restore {
		_, err := s.restoredData(seen)
		return err
	}
	minted := cmp.Or(plan.Mint, plan.ThenMint)
	if minted == "" {
		return nil
	}
	next := consumer.Login{Username: s.credential(seen, minted).Spec.Username, Password: placeholder}
	_, err := s.publishedData(seen, next)
	return err
}

// describeKeys returns a phrase such as `the keys "a", "b"`.
func describeKeys(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = strconv.Quote(name)
	}
	if len(names) == 1 {
		return "the key " + quoted[0]
	}
	return "the keys " + strings.Join(quoted, ", ")
}
