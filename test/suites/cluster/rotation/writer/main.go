//go:build cluster

// Command writer opens a new PostgreSQL connection every $INTERVAL (50 ms) and inserts a row. It reads DATABASE_URL and PG*,
// never retries, and appends the outcome of each attempt to /results/attempts. A mysql:// URL selects MySQL, whose table must exist.
package main

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// drainTime is how long it keeps logging in after SIGTERM, which exposes a revoke that ignores terminating pods.
	drainTime = 3 * time.Second
	// maxConnections keeps a stalled machine from exhausting PostgreSQL's connection slots.
	maxConnections = 20
)

func main() {
	interval, err := time.ParseDuration(cmp.Or(os.Getenv("INTERVAL"), "50ms"))
	if err != nil {
		log.Fatal(err)
	}
	file, err := os.OpenFile("/results/attempts", os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	results := log.New(file, "", 0)
	insert := func() error { return execute("INSERT INTO writes DEFAULT VALUES") }
	if uri, err := url.Parse(os.Getenv("DATABASE_URL")); err == nil && uri.Scheme == "mysql" {
		insert = func() error { return insertIntoMySQL(uri) }
	} else if err := execute("CREATE TABLE IF NOT EXISTS writes (login text DEFAULT session_user)"); err != nil {
		results.Fatal(err)
	}
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	drained := make(chan struct{})
	context.AfterFunc(terminated, func() { time.AfterFunc(drainTime, func() { close(drained) }) })
	go func() { results.Fatal(http.ListenAndServe(":8080", nil)) }() // for the readiness probe

	var attempts sync.WaitGroup
	defer attempts.Wait()
	slots := make(chan struct{}, maxConnections)
	for ticks := time.Tick(interval); ; <-ticks {
		select {
		case <-drained:
			return
		case slots <- struct{}{}:
		}
		attempts.Go(func() {
			defer func() { <-slots }()
			if err := insert(); err != nil {
				results.Print(err)
			} else {
				results.Print("ok")
			}
		})
	}
}

func insertIntoMySQL(uri *url.URL) error {
	password, _ := uri.User.Password()
	db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)%s?timeout=20s&readTimeout=20s", uri.User.Username(), password, uri.Host, uri.Path))
	if err != nil {
		return err
	}
	_, err = db.Exec("INSERT INTO writes (login) VALUES (SUBSTRING_INDEX(CURRENT_USER(), '@', 1))")
	return errors.Join(err, db.Close())
}

func execute(statement string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	connection, err := pgconn.Connect(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		return err
	}
	return errors.Join(connection.Exec(ctx, statement).Close(), connection.Close(ctx))
}
