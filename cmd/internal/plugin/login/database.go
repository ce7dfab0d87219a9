package login

import (
	"context"
	"sync"
	"time"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
)

// A Database is one server as a switch asks it. It needs no privilege.
type Database struct {
	server Account
	// mutex keeps the samples from showing the switch's own logins.
	mutex   sync.Mutex
	monitor monitor // nil if the engine cannot list its connections
}

// NewDatabase makes no connection. It ignores the username of the account.
func NewDatabase(server Account) *Database {
	server.needsDatabase = true
	d := &Database{server: server}
	if server.Engine.newMonitor != nil {
		d.monitor = server.Engine.newMonitor(newConnector(server))
	}
	return d
}

func (d *Database) Abilities() switching.Abilities {
	listsSessions := d.monitor != nil
	return switching.Abilities{
		AwaitLogin: true, AwaitRefusal: true, Try: true,
		Sessions: listsSessions, Watch: listsSessions, Privileges: d.server.Engine.compare != nil,
	}
}

func (a Account) as(username string) Account {
	a.Username = username
	return a
}

func (d *Database) AwaitLogin(ctx context.Context, login consumer.Login, waiting func(string)) error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.server.as(login.Username).WaitAccepted(ctx, login.Password, waiting)
}

func (d *Database) AwaitRefusal(ctx context.Context, login consumer.Login, waiting func(string)) error {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.server.as(login.Username).WaitRefused(ctx, login.Password, waiting)
}

func (d *Database) Try(ctx context.Context, login consumer.Login) (bool, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return d.server.as(login.Username).Try(ctx, login.Password)
}

func (d *Database) Sessions(ctx context.Context, query switching.SessionQuery) (switching.Sample, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	return d.monitor.sample(ctx, query)
}

// comparisonTimeout allows for a catalog with many databases and tables.
const comparisonTimeout = time.Minute

// A comparison describes the privileges that the old login has and the next one lacks.
type comparison func(ctx context.Context, c *connector, old, next consumer.Login) ([]string, error)

func (d *Database) MissingPrivileges(ctx context.Context, old, next consumer.Login) ([]string, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()
	return d.server.Engine.compare(ctx, newConnector(d.server), old, next)
}

func (d *Database) Disconnect() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.monitor != nil {
		d.monitor.disconnect()
	}
}
