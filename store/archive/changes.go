package archive

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// changesPage is how many rows of requests and writes are read at a time.
const changesPage = 5000

// ChangeOptions say how events are turned into changes.
type ChangeOptions struct {
	attribution.JoinOptions
	// Own identifies mintlog in rows that carry no classification.
	Own attribution.Identities
	// Keys verify the rows' signatures. Without keys, signatures are not checked.
	Keys []ed25519.PublicKey
}

// ListChanges calls handle with every change that the query selects, newest first, and returns handle's first error.
func (a *Archive) ListChanges(ctx context.Context, q Query, o ChangeOptions, handle func(*attribution.Change) error) error {
	add, flush := q.selection().Joiner(o.JoinOptions, handle)
	err := a.records(ctx, q.widened(), o.Keys, func(r row, signed bool) error {
		if a.trusts != nil && !signed {
			return nil
		}
		e, err := fromRow(r)
		if err != nil {
			return nil // not an audit event
		}
		var signature attribution.Signature
		switch {
		case signed:
			signature = attribution.Signed
		case len(o.Keys) > 0:
			signature = attribution.Unsigned
		}
		return add(recordOf(r, e, o.Own, signature))
	})
	if err != nil {
		return err
	}
	return flush()
}

func recordOf(r row, e event.Event, own attribution.Identities, signature attribution.Signature) attribution.Record {
	e.Source = sourceArchive
	record := attribution.Record{Event: e, Class: attribution.Classify(&e, own), Signature: signature}
	record.FiledAt, _ = readTime(r, fieldTime) // rows are sorted by it
	if signature != attribution.Unsigned {     // the archiver knew the components' usernames at the time
		record.Class.Origin = cmp.Or(attribution.Origin(r[attribution.FieldOrigin]), record.Class.Origin)
	}
	return record
}

// ChangesOf is ListChanges for events that come from elsewhere, in any order.
func ChangesOf(events []event.Event, q Query, o ChangeOptions, handle func(*attribution.Change) error) error {
	return change.Changes(events, q.selection(), o.Own, o.JoinOptions, handle)
}

// widened also selects the requests and commits that belong to those at the ends of the query's range.
func (q Query) widened() Query {
	wide := q.selection().Widened()
	q.Start, q.End, q.page = wide.Start, wide.End, changesPage
	return q
}

// An Index lists the names that occur in a set of events, each list sorted.
type Index struct{ Namespaces, Credentials, Users []string }

// IndexOf returns the names in those events that the query selects.
func IndexOf(events []event.Event, q Query) (index Index) {
	return Index(change.IndexOf(events, q.selection()))
}

// Index returns the names in the events that the query selects. It may be incomplete for a very large result.
func (a *Archive) Index(ctx context.Context, q Query) (index Index, err error) {
	fields := []string{"verb", fieldGroup, fieldResource, fieldSubresource, fieldNamespace, fieldName, fieldUser, fieldEffective}
	distinct := q.filter() + " verb:in(create,update,patch,delete) | uniq by (" + strings.Join(fields, ", ") + ") limit 100000"
	err = a.eachWindow(ctx, q.Start, q.End, func(from, to time.Time) error {
		return a.rows(ctx, a.within(from, to, logSource)+distinct, func(r row) error {
			(*change.Index)(&index).Add(&event.Event{
				Verb: r["verb"], User: event.User{Username: r[fieldUser]}, ImpersonatedUser: &event.User{Username: r[fieldEffective]},
				ObjectRef: &event.ObjectRef{
					APIGroup: r[fieldGroup], Resource: r[fieldResource], Subresource: r[fieldSubresource], Namespace: r[fieldNamespace], Name: r[fieldName],
				},
			})
			return nil
		})
	})
	return index, err
}

// Names returns the credentials that occur in the archive, in one namespace or, if that is empty, in all.
func (a *Archive) Names(ctx context.Context, namespace string) ([]string, error) {
	index, err := a.Index(ctx, Query{Namespace: namespace})
	return index.Credentials, err
}
