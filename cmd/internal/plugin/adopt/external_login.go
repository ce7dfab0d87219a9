package adopt

import (
	"cmp"
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/consumer"
)

const databasePrefix = `(?i)^(?:(?:spring[-_.])?(?:db|database|datasource|pg|postgres|postgresql|mysql|mariadb|sql)[-_.]?)`

var (
	usernameKeys = regexp.MustCompile(databasePrefix + `?user(?:name)?$`)
	passwordKeys = regexp.MustCompile(databasePrefix + `?pass(?:word)?$`)
	databaseKeys = regexp.MustCompile(databasePrefix + `(?:name|db|database)$|^(?i:database)$`)
	sqlScheme    = regexp.MustCompile(`^(?:postgres|postgresql|mysql2?|mariadb)(?:\+\w+)?$`)
)

// findLogin returns the one login of a Secret, and its database if it names exactly one. The server confirms the result.
func findLogin(data consumer.Data) (login consumer.Login, databaseName string, err error) {
	var usernames, passwords, databases []string
	for _, key := range slices.Sorted(maps.Keys(data)) {
		value := strings.TrimRight(string(data[key]), "\r\n")
		switch uri, err := url.Parse(value); {
		case usernameKeys.MatchString(key):
			usernames = append(usernames, value)
		case passwordKeys.MatchString(key):
			passwords = append(passwords, value)
		case databaseKeys.MatchString(key):
			databases = append(databases, value)
		case err == nil && sqlScheme.MatchString(uri.Scheme):
			password, _ := uri.User.Password()
			usernames, passwords = append(usernames, uri.User.Username()), append(passwords, password)
			databases = append(databases, strings.TrimPrefix(uri.Path, "/"))
		}
	}
	if login = data.Login(); login.Username == "" || login.Password == "" {
		login = consumer.Login{Username: onlyValue(usernames), Password: onlyValue(passwords)}
	}
	if login.Username == "" || login.Password == "" {
		return consumer.Login{}, "", errors.New("must hold exactly one database login: add it as the keys username and password")
	}
	return login, onlyValue(databases), nil
}

// completeFromURI takes a port that the user has not given from the Secret's URI for the same host.
func completeFromURI(server database.Server, data consumer.Data) database.Server {
	var ports []string
	for _, value := range data {
		uri, err := url.Parse(strings.TrimSpace(string(value)))
		if err != nil || !sqlScheme.MatchString(uri.Scheme) || uri.Hostname() != server.Host {
			continue
		}
		engine := database.MySQL
		if strings.HasPrefix(uri.Scheme, "postgres") {
			engine = database.PostgreSQL
		}
		ports = append(ports, cmp.Or(uri.Port(), strconv.Itoa(int(engine.DefaultPort()))))
	}
	if port, err := strconv.ParseUint(onlyValue(ports), 10, 16); err == nil && server.Port == 0 {
		server.Port = uint16(port)
	}
	return server
}

// onlyValue returns "" unless all values that are not empty are equal.
func onlyValue(values []string) string {
	values = slices.Compact(slices.DeleteFunc(values, func(value string) bool { return value == "" }))
	if len(values) != 1 {
		return ""
	}
	return values[0]
}
