package search

import (
	"context"
	"crypto/ed25519"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// ChangesPage is how many rows of requests and writes are read at a time.
const ChangesPage = 5000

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
	admitAll := func(*attribution.Record, format.Fields) (bool, error) { return true, nil }
	return a.listAdmitted(ctx, q, o, admitAll, handle)
}

// An admission decides whether a record takes part in the join. It may reduce the record.
type admission func(*attribution.Record, format.Fields) (bool, error)

func (a *Archive) listAdmitted(ctx context.Context, q Query, o ChangeOptions, admit admission, handle func(*attribution.Change) error) error {
	add, flush := selectionOf(q).Joiner(o.JoinOptions, handle)
	err := a.records(ctx, Widened(q), o.Keys, func(r format.Fields, signed bool) error {
		if a.trusts != nil && !signed {
			return nil
		}
		r = r.Clone() // the join holds many events
		e, err := r.Event()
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
		record := format.RecordOf(r, e, o.Own, signature)
		if isAdmitted, err := admit(&record, r); err != nil || !isAdmitted {
			return err
		}
		return add(record)
	})
	if err != nil {
		return err
	}
	return flush()
}

// ChangesOf is ListChanges for events that come from elsewhere, in any order.
func ChangesOf(events []event.Event, q Query, o ChangeOptions, handle func(*attribution.Change) error) error {
	return change.Changes(events, selectionOf(q), o.Own, o.JoinOptions, handle)
}

// Widened also selects the requests and commits that belong to those at the ends of the query's range.
func Widened(q Query) Query {
	wide := selectionOf(q).Widened()
	q.Start, q.End, q.page = wide.Start, wide.End, ChangesPage
	return q
}

// An Index lists the names that occur in a set of events, each list sorted.
type Index struct{ Namespaces, Credentials, Users []string }

// IndexOf returns the names in those events that the query selects.
func IndexOf(events []event.Event, q Query) (index Index) {
	return Index(change.IndexOf(events, selectionOf(q)))
}

// Index returns the names in the events that the query selects. It may be incomplete for a very large result.
func (a *Archive) Index(ctx context.Context, q Query) (index Index, err error) {
	fields := []string{"verb", format.FieldGroup, format.FieldResource, format.FieldSubresource, format.FieldNamespace, format.FieldName, format.FieldUser, format.FieldEffective}
	distinct := Filter(q) + " verb:in(create,update,patch,delete) | uniq by (" + strings.Join(fields, ", ") + ") limit 100000"
	err = a.EachWindow(ctx, q.Start, q.End, func(from, to time.Time) error {
		return a.Rows(ctx, a.within(from, to, format.LogSource)+distinct, func(r format.Row) error {
			(*change.Index)(&index).Add(&event.Event{
				Verb: r["verb"], User: event.User{Username: r[format.FieldUser]}, ImpersonatedUser: &event.User{Username: r[format.FieldEffective]},
				ObjectRef: &event.ObjectRef{
					APIGroup: r[format.FieldGroup], Resource: r[format.FieldResource], Subresource: r[format.FieldSubresource], Namespace: r[format.FieldNamespace], Name: r[format.FieldName],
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
