package archive

import (
	"context"
	"crypto/ed25519"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// Query calls handle with every event that the query asks for, newest first by time of reception (which of two of the
// same microsecond comes first is left open), each once however often it was inserted, marked with Source "archive". It
// stops at handle's first error and returns that. If the archive has keys, contradicted events are left out.
//
// It asks for page after page, each read before its events are handled: a handler may take its time, and VictoriaLogs
// ends what takes longer than 30 s.
func (a *Archive) Query(ctx context.Context, q Query, handle func(event.Event) error) error {
	return a.rows.Query(ctx, q, handle)
}

// ListChanges calls handle with every change that the query selects, newest first, and returns handle's first error.
func (a *Archive) ListChanges(ctx context.Context, q Query, o ChangeOptions, handle func(*attribution.Change) error) error {
	return a.rows.ListChanges(ctx, q, o, handle)
}

// ChangesOf is ListChanges for events that come from elsewhere, in any order.
func ChangesOf(events []event.Event, q Query, o ChangeOptions, handle func(*attribution.Change) error) error {
	return search.ChangesOf(events, q, o, handle)
}

// IndexOf returns the names in those events that the query selects.
func IndexOf(events []event.Event, q Query) (index Index) {
	return search.IndexOf(events, q)
}

// Index returns the names in the events that the query selects. It may be incomplete for a very large result.
func (a *Archive) Index(ctx context.Context, q Query) (index Index, err error) {
	return a.rows.Index(ctx, q)
}

// Names returns the credentials that occur in the archive, in one namespace or, if that is empty, in all.
func (a *Archive) Names(ctx context.Context, namespace string) ([]string, error) {
	return a.rows.Names(ctx, namespace)
}

// SecretRequests calls handle with the events that name a Secret, its credential, or a collection that could include
// it. They come unordered, with duplicates, and unverified. Of the query it uses the period and the namespace.
func (a *Archive) SecretRequests(ctx context.Context, q Query, name string, handle func(event.Event)) (SecretRows, error) {
	return a.rows.SecretRequests(ctx, q, name, handle)
}

// RequestsBy calls handle with the events since start that show what a user may know: the requests whose username, person,
// ARN or token ID contains text in any letter case, everyone's Secret writes and requests for one credential, and the
// oldest and newest read of any Secret. They come unordered, with duplicates, and unverified.
func (a *Archive) RequestsBy(ctx context.Context, start time.Time, text string, handle func(event.Event)) (found SecretRows, err error) {
	return a.rows.RequestsBy(ctx, start, text, handle)
}

// Survey adds to what is known about the archive its retention, its oldest and newest rows, and the batches that it
// lacks, as far as they matter for the query's range. heads are the newest seals as they were recorded elsewhere, or nil.
// It counts seals and checks neither signatures nor rows: Verify does that. It is only for mintlog's own commands.
//
// Deprecated: Other modules cannot create its last argument. Use Verify, or "mintlog who -o json".
func (a *Archive) Survey(ctx context.Context, q Query, heads Heads, known *coverage.Archive) error {
	return a.rows.Survey(ctx, q, heads, known)
}

// Watermarks returns what the probes prove about the time from from on, by the rows that a trusted key has signed.
// It is only for mintlog's own commands.
func (a *Archive) Watermarks(ctx context.Context, from time.Time, trusts func(ed25519.PublicKey) bool) (coverage.Watermarks, error) {
	return a.rows.Watermarks(ctx, from, trusts)
}

// Aliases returns the other names under which another pipeline may have stored this cluster's audit log in [start, end).
// If the cluster has rows in that range, these are the names that share requests with it. Otherwise they are all names.
func (a *Archive) Aliases(ctx context.Context, start, end time.Time) ([]string, error) {
	return a.rows.Aliases(ctx, start, end)
}

// ClustersOf returns the names under which the archiver that knows of a gap may write: those with a row for the gap or,
// until it has one, those with seals. It checks no signature.
func (a *Archive) ClustersOf(ctx context.Context, g gap.Gap) ([]string, error) {
	return a.rows.ClustersOf(ctx, g)
}

// ReplayInto publishes the events that the query asks for, the newest first, in bounded batches, each marked with Source
// "archive". It tells of its progress behind each batch. A page that the archive fails to answer is asked for again for
// about two minutes; an error of publish ends the replay.
func (a *Archive) ReplayInto(ctx context.Context, q Query, publish func(context.Context, []event.Event) error, tell func(Replayed)) (Replayed, error) {
	return a.rows.ReplayInto(ctx, q, publish, tell)
}

// Witness looks whether other pipelines wrote events of any kind from just before a stretch of time until just after it,
// and were never silent for longer than allowed, which is at least a second.
func (a *Archive) Witness(ctx context.Context, from, until time.Time, silence time.Duration) (Witness, error) {
	return a.rows.Witness(ctx, from, until, silence)
}
