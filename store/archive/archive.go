// Package archive keeps audit events in VictoriaLogs, in the flat shape that Cozystack's own pipeline writes, so that
// one query serves both, and reads them back as the events they were. It signs them in batches, and verifies them.
//
// This package is the public API. Each job has a package under internal. The comment of each alias repeats its declaration.
package archive

import (
	"context"
	"crypto/ed25519"
	"net/http"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

// DefaultCluster is what Cozystack's own pipeline calls the cluster that it runs in.
const DefaultCluster = search.DefaultCluster

// An Archive is what one VictoriaLogs has of one cluster. Its methods may be called concurrently.
type Archive struct{ rows search.Archive }

// New returns the archive of a cluster at baseURL ("http://host:9428"). The client decides on TLS and timeouts; nil means
// http.DefaultClient, where only a context ends a call.
func New(baseURL, cluster string, client *http.Client) *Archive {
	return &Archive{*search.New(baseURL, cluster, client)}
}

// ParseTenant reads ACCOUNT or ACCOUNT:PROJECT. The empty string is the default tenant.
func ParseTenant(text string) (Tenant, error) { return vlogs.ParseTenant(text) }

// WithAccess returns a copy of the archive that uses the given tenant and credentials.
func (a *Archive) WithAccess(access Access) *Archive { return &Archive{*a.rows.WithAccess(access)} }

// WithKeys returns a copy of the archive whose queries check signatures against the public keys, if there are any.
func (a *Archive) WithKeys(keys []ed25519.PublicKey) *Archive {
	return &Archive{*a.rows.WithKeys(keys)}
}

// Cluster is the value of the cluster field on this archive's rows.
func (a *Archive) Cluster() string { return a.rows.Cluster() }

// CheckInsert returns an error if VictoriaLogs refuses inserts. It stores nothing.
func (a *Archive) CheckInsert(ctx context.Context) error { return a.rows.CheckInsert(ctx) }

// Clock returns the time of VictoriaLogs, or of the proxy in front of it, in whole seconds.
func (a *Archive) Clock(ctx context.Context) (time.Time, error) { return a.rows.Clock(ctx) }

// Retention is how long VictoriaLogs, if it answers queries, keeps what it is given; 0: it does not say.
func (a *Archive) Retention(ctx context.Context) (time.Duration, error) { return a.rows.Retention(ctx) }

// HasDiskLimit reports whether VictoriaLogs says that it deletes days to stay within a disk limit.
func (a *Archive) HasDiskLimit(ctx context.Context) bool { return a.rows.HasDiskLimit(ctx) }
