package consumer

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

// A Doubt is a reason why a switch may go wrong. Its remedy names the declaration that settles it.
type Doubt struct{ Cause, Remedy string }

func (d Doubt) String() string { return d.Cause + ": " + d.Remedy }

// Doubts returns those about the keys of a Secret after the login with this username was rewritten.
func (keys Keys) Doubts(rules Rules, secret, username string) (doubts []Doubt) {
	for _, name := range keys.Names(func(Key) bool { return true }) {
		key, subject := keys[name], fmt.Sprintf("key %q of secret/%s", name, secret)
		if key.Word {
			doubts = append(doubts, Doubt{
				fmt.Sprintf("%s keeps the word %q, which may be the old username", subject, username),
				"list the key in the Secret's annotation " + LoginKeys + " if every such word is the login, or in " + MixedKeys + " if those that remain are not",
			})
		}
		if key.Guessed {
			doubts = append(doubts, Doubt{
				subject + " is taken to hold a part of the login, although the other part is not beside it",
				"if that is right, list the key in the Secret's annotation " + LoginKeys + ", and otherwise in " + UnrelatedKeys,
			})
		}
		if key.ChecksLogins && !rules.declares(LoginKeys, name) {
			doubts = append(doubts, ProxyDoubt(secret, name))
		}
	}
	return doubts
}

// ProxyDoubt is about a key with which a proxy checks logins.
func ProxyDoubt(secret, key string) Doubt {
	return Doubt{
		fmt.Sprintf("key %q of secret/%s lists the logins that a proxy admits, so that proxy would refuse either the old pods or the new ones", key, secret),
		"have it look up logins in the database, as PgBouncer's auth_query does; if it runs in the pods of all its clients, list the key in the Secret's annotation " + LoginKeys,
	}
}

// WriterDoubts returns those about what else writes or copies a Secret.
func WriterDoubts(secret *corev1.Secret) (doubts []Doubt) {
	for _, sign := range Signs(secret) {
		doubts = append(doubts, Doubt{
			fmt.Sprintf("secret/%s %s, so a revoked login may return to it or stay in a copy", secret.Name, sign.Description),
			fmt.Sprintf("rotate a Secret that nothing else manages or, if that cannot happen, add %q to its annotation %s", sign.Name, IgnoredWriters),
		})
	}
	return doubts
}

// A Client is a pod, or the template of one, that reads a login from a Secret.
type Client struct {
	Name     string // KIND/NAME
	Secret   string
	Settings *Settings
}

// DeclaresUsername reports whether the pod says that it takes every username of this database from the Secret.
func (c Client) DeclaresUsername() bool {
	return annotation.Lists(c.Settings.pod.Annotations[annotation.NoFixedUsername], c.Secret)
}

// UsernameDoubts returns a doubt for each setting that may give a container a username which a switch does not change.
func (c Client) UsernameDoubts(mentions []Mention) (doubts []Doubt) {
	for _, mention := range mentions {
		cause := fmt.Sprintf("the container %s of %s gets the word %q from %s, and may use it as a fixed username", mention.Container, c.Name, mention.Username, mention.Describe())
		doubt := c.doubt(cause, mention.UsernameVariable())
		if mention.UsernameVariable() == "" { // an env entry replaces only a variable
			doubt.Remedy = "remove the word there, and " + doubt.Remedy
		}
		if !slices.Contains(doubts, doubt) {
			doubts = append(doubts, doubt)
		}
	}
	return doubts
}

// HalfLoginDoubt is about a container that may combine one half of the login with another from elsewhere.
func (c Client) HalfLoginDoubt(container string) Doubt {
	return c.doubt(fmt.Sprintf("the container %s of %s reads only one of username and password from secret/%s, and a switch changes both", container, c.Name, c.Secret), "")
}

// LonePasswordDoubt is about a client of a whole Secret that has a key for the client's password, and none for its username.
func (c Client) LonePasswordDoubt(key string) Doubt {
	return c.doubt(fmt.Sprintf(`secret/%s has the password in the key %q, but the username only in the key "username", which %s may not read`, c.Secret, key, c.Name), "")
}

func (c Client) doubt(cause, variable string) Doubt {
	return Doubt{cause, fmt.Sprintf("%s; if it needs no change, annotate its pod template with %s=%s", UsernameRemedy(c.Secret, variable), annotation.NoFixedUsername, c.Secret)}
}

// UsernameRemedy has the env entry that gives a container the username. The variable is optional.
func UsernameRemedy(secret, variable string) string {
	variable = cmp.Or(variable, "DB_USER")
	return fmt.Sprintf("have it take its username from the Secret, with the env entry {name: %s, valueFrom: {secretKeyRef: {name: %s, key: username}}}", variable, secret)
}
