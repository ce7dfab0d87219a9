package consumer

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/annotation"
)

// These annotations of a Secret each list some of its keys.
const (
	// UnrelatedKeys are neither checked nor rewritten.
	UnrelatedKeys = "mintlog.github.io/unrelated-keys"
	// In LoginKeys, every word that equals the username is the login.
	LoginKeys = "mintlog.github.io/login-keys"
	// In MixedKeys, such a word is the login only where it is paired with the password.
	MixedKeys = "mintlog.github.io/mixed-keys"
)

// Rules are what is known of a Secret besides its data. The zero value knows nothing.
type Rules struct {
	Annotations map[string]string // of the Secret
	Usernames   []string          // of the pair of logins
	// Application and Kind are those of the logins. They are words that suggest this database.
	Application, Kind string
}

func (r Rules) declares(list, key string) bool { return annotation.Lists(r.Annotations[list], key) }

// minDistinctiveUsername excludes names such as app_user, which many databases have.
const minDistinctiveUsername = 9

// isDistinctive reports whether a username is unlikely to mean anything else. The underscore rules out the names of hosts and
// of Kubernetes objects.
func isDistinctive(username string) bool {
	return len(username) >= minDistinctiveUsername && strings.Contains(username, "_")
}

// hasDistinctiveUsername reports whether a login is one of a pair whose usernames are both distinctive.
func (r Rules) hasDistinctiveUsername(login Login) bool {
	isCommon := func(username string) bool { return !isDistinctive(username) }
	return slices.Contains(r.Usernames, login.Username) && !slices.ContainsFunc(r.Usernames, isCommon)
}

const databaseWords = `db|database|datasource|dsn|conninfo|jdbc|spring|pg|psql|postgres(?:ql)?|(?:my)?sql|mariadb|mongo(?:db)?|clickhouse`

var (
	// A word of a name also ends where the case changes, as in OrdersDb.
	databaseWord = regexp.MustCompile(`(?:^|[^A-Za-z])(?i:(?:` + databaseWords + `)(?:name|host|user|pass|password)?)(?:$|[^a-z])|[a-z](?:Db|DB|Database)`)
	databaseName = regexp.MustCompile(`^(?:(?:` + databaseWords + `)[-_.]?)+$`)
	// schemes has the kinds whose URIs start with another word.
	schemes = map[string]string{
		"valkey": "redis", "valkeyhashed": "redis", "rabbitmq": "amqp",
		"externalpostgres": "postgres", "externalmysql": "mysql", "externalmariadb": "mariadb",
	}
)

// mentionsDatabase reports whether a text has a word that suggests this database.
func (r Rules) mentionsDatabase(text string) bool {
	if databaseWord.MatchString(text) {
		return true
	}
	kind := strings.ToLower(r.Kind)
	return slices.ContainsFunc([]string{r.Application, kind, schemes[kind]}, func(word string) bool {
		return word != "" && strings.Contains(strings.ToLower(text), word)
	})
}
