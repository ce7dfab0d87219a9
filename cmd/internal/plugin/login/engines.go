package login

import (
	"cmp"
	"net"
	"strings"
)

// An Engine is the way to log in to one kind of server.
type Engine struct {
	port, tlsPort uint16
	login         attempt
	// controls get a random password, and must all be refused. They detect a server that admits anyone.
	controls   []attempt
	newMonitor func(*connector) monitor // nil if it cannot be asked for its connections
	compare    comparison               // nil if it cannot be asked for privileges
}

// Engines has the values of --engine.
var Engines = map[string]Engine{
	"clickhouse": {8123, 8443, clickHouseLogin, []attempt{clickHouseLogin}, nil, nil},
	"http":       {80, 443, httpLogin, []attempt{httpLogin}, nil, nil},
	"mariadb":    {3306, 3306, mysqlLogin, []attempt{mysqlUnknownUser}, newMySQLMonitor, compareMySQLLogins},
	"mongodb":    {27017, 27017, mongoLogin, []attempt{mongoLogin, mongoAnonymous}, nil, nil},
	"mysql":      {3306, 3306, mysqlLogin, []attempt{mysqlUnknownUser}, newMySQLMonitor, compareMySQLLogins},
	"nats":       {4222, 4222, natsLogin, []attempt{natsLogin}, nil, nil},
	"opensearch": {9200, 9200, httpLogin, []attempt{httpUnknownUser}, nil, nil},
	"postgresql": {5432, 5432, postgresLogin, nil, newPostgresMonitor, comparePostgresLogins}, // with SCRAM, the server proves that it knows the password
	"rabbitmq":   {5672, 5671, amqpLogin, []attempt{amqpLogin}, nil, nil},
	"redis":      {6379, 6379, redisLogin, []attempt{redisLogin, redisAnonymous}, nil, nil},
	"valkey":     {6379, 6379, onEveryNode(redisLogin, net.DefaultResolver.LookupNetIP), []attempt{redisLogin, redisAnonymous}, nil, nil},
}

var (
	engineOfFormat = map[string]string{"scram-sha-256": "postgresql", "mysql-native": "mariadb", "mysql.sha2": "mysql", "valkey.sha256": "valkey", "apr1": "http"}
	engineOfKind   = map[string]string{"postgres": "postgresql", "postgresql": "postgresql", "mariadb": "mariadb", "mysql": "mysql", "htpasswd": "http"}
)

// Detect returns the likely name of a credential's engine, which may not be in Engines. For kinds outside engineOfKind the
// format decides, because only its own engine can read it: a MongoDB with PostgreSQL verifiers is a proxy such as FerretDB.
func Detect(kind, format string) string {
	kind = strings.ToLower(kind)
	return cmp.Or(engineOfKind[kind], engineOfFormat[format], kind)
}

// DefaultPort returns the port on which the engine usually listens.
func (e Engine) DefaultPort(withTLS bool) uint16 {
	if withTLS {
		return e.tlsPort
	}
	return e.port
}
