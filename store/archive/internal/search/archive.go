package search

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

// WithAccess returns a copy of the archive that uses the given tenant and credentials.
func (a *Archive) WithAccess(access vlogs.Access) *Archive {
	copied := *a
	copied.Client = a.Client.WithAccess(access)
	return &copied
}

// DefaultCluster is what Cozystack's own pipeline calls the cluster that it runs in.
const DefaultCluster = "root-cluster"

// An Archive is what one VictoriaLogs has of one cluster. Its methods may be called concurrently.
type Archive struct {
	vlogs.Client
	cluster string
	keys    *[]ed25519.PublicKey // nil: signatures are not checked; a pointer keeps Archive comparable
	// trusts, if set, decides about seals in place of keys, and ListChanges then leaves out unsigned rows.
	trusts *func(seal format.Row) (bool, error)
}

// New returns the archive of a cluster at baseURL ("http://host:9428"). The client decides on TLS and timeouts; nil means
// http.DefaultClient, where only a context ends a call.
func New(baseURL, cluster string, client *http.Client) *Archive {
	return &Archive{Client: vlogs.New(baseURL, client, format.StreamFields), cluster: cluster}
}

// Retention is how long VictoriaLogs, if it answers queries, keeps what it is given; 0: it does not say.
func (a *Archive) Retention(ctx context.Context) (time.Duration, error) {
	if _, err := a.collect(ctx, "_time:1s | limit 1"); err != nil {
		return 0, err
	}
	bounds, _ := a.ReadRetention(ctx) // a proxy may not show it
	return bounds.Past, nil
}

// Count adds the number of matching rows in each step of time to counts.
func (a *Archive) Count(ctx context.Context, start, end time.Time, source, filter, step string, counts map[time.Time]int) error {
	return a.Scan(ctx, start, end, source, filter+" | stats by ("+format.FieldTime+":"+step+") count() rows", func(r format.Row) error {
		at, err := format.ReadTime(r, format.FieldTime)
		rows, notNumber := strconv.Atoi(r["rows"])
		counts[at] += rows
		return errors.Join(err, notNumber)
	})
}

// Scan streams this cluster's rows of one log source in [start, end) that pass the rest of a LogsQL query. Pipes in that
// rest apply to each window separately.
func (a *Archive) Scan(ctx context.Context, start, end time.Time, source, rest string, handle func(format.Row) error) error {
	return a.EachWindow(ctx, start, end, func(from, to time.Time) error {
		return a.Rows(ctx, a.within(from, to, source)+rest, handle)
	})
}
