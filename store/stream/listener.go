package stream

import (
	"crypto/tls"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
)

// accountsConfig is a copy of deploy/nats/accounts.conf, so that the built-in stream enforces the same permissions as an
// external NATS. "make generate" updates it.
//
//go:embed accounts.conf
var accountsConfig string

// A Listener opens the embedded server to other processes.
type Listener struct {
	Address string // host:port
	TLS     *tls.Config
	// Users maps users of deploy/nats/accounts.conf, in lower case, to their public nkeys. Nobody else can connect.
	Users map[string]string
}

// handshakeSeconds is generous, because a client that times out on a loaded node would only try again.
const handshakeSeconds = 10

// configure adds the listener to a server's options, and returns the credentials of this process's own connection.
func (l *Listener) configure(o *server.Options) (nats.Option, error) {
	users, err := permittedUsers(l.Users)
	if err != nil {
		return nil, err
	}
	if o.Host, o.Port, err = checkAddress(l.Address); err != nil {
		return nil, err
	}
	own, public, err := newUserKey()
	if err != nil {
		return nil, err
	}
	o.DontListen = false
	o.TLSConfig, o.TLSTimeout, o.AuthTimeout = l.TLS, handshakeSeconds, handshakeSeconds
	o.Nkeys = append(users, &server.NkeyUser{Nkey: public})
	return nats.Nkey(public, own.Sign), nil
}

var userPlaceholder = regexp.MustCompile(`nkey: @([A-Z]+)@`)

// permittedUsers returns the users that have a key, with their permissions from accounts.conf.
func permittedUsers(keys map[string]string) ([]*server.NkeyUser, error) {
	text, names := accountsConfig, map[string]string{}
	for name, key := range keys {
		placeholder := "@" + strings.ToUpper(name) + "@"
		switch {
		case !strings.Contains(text, "nkey: "+placeholder):
			return nil, fmt.Errorf("user %q: must be a user of accounts.conf", name)
		case !nkeys.IsValidPublicUserKey(key):
			return nil, fmt.Errorf("user %q: must have a public user nkey", name)
		case names[key] != "":
			return nil, fmt.Errorf("users %q and %q: must have different keys", names[key], name)
		}
		text, names[key] = strings.ReplaceAll(text, placeholder, key), name
	}
	for _, unused := range userPlaceholder.FindAllStringSubmatch(text, -1) { // the parser needs a key for each
		_, key, err := newUserKey()
		if err != nil {
			return nil, err
		}
		text = strings.ReplaceAll(text, "@"+unused[1]+"@", key)
	}
	var parsed server.Options
	if err := parsed.ProcessConfigString(text); err != nil {
		return nil, fmt.Errorf("parse accounts.conf: %w", err)
	}
	users := slices.DeleteFunc(parsed.Nkeys, func(user *server.NkeyUser) bool { return names[user.Nkey] == "" })
	for _, user := range users {
		user.Account = nil // the global account, in which a server without a listener stores the streams
	}
	return users, nil
}

func newUserKey() (pair nkeys.KeyPair, public string, err error) {
	if pair, err = nkeys.CreateUser(); err == nil {
		public, err = pair.PublicKey()
	}
	return pair, public, err
}
