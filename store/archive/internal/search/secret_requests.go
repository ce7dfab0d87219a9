package search

import (
	"context"
	"strings"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
)

// SecretRows describes the rows that SecretRequests found.
type SecretRows struct {
	Rows, Unreadable int64
	// HasReads is true if the period has a get or list of any Secret. Only a platform's own pipeline stores reads.
	HasReads bool
}

// SecretRequests calls handle with the events that name a Secret, its credential, or a collection that could include
// it. They come unordered, with duplicates, and unverified. Of the query it uses the period and the namespace.
func (a *Archive) SecretRequests(ctx context.Context, q Query, name string, handle func(event.Event)) (SecretRows, error) {
	orEmpty := func(field, value string) string { return vlogs.Quote(field) + ":in(" + vlogs.Quote(value) + `,"")` }
	secrets := vlogs.Exactly(format.FieldResource, "secrets")
	filter := secrets + " " + orEmpty(format.FieldName, name)
	if credential, ok := strings.CutSuffix(name, event.AccountSecretSuffix); ok {
		filter = "((" + filter + ") or (" + vlogs.Exactly(format.FieldResource, event.Resource) + " " + vlogs.Exactly(format.FieldName, credential) + "))"
	}
	if q.Namespace != "" {
		filter += " " + orEmpty(format.FieldNamespace, q.Namespace)
	}
	var found SecretRows
	err := a.Scan(ctx, q.Start, q.End, format.LogSource, filter+" | delete requestObject*, responseObject*", func(r format.Row) error {
		found.Rows++
		if e, err := format.FromRow(r); err != nil || e.User.Username == "" && e.Outcome() != event.Refused {
			found.Unreadable++
		} else {
			handle(e)
		}
		return nil
	})
	if err != nil {
		return found, err
	}
	err = a.Scan(ctx, q.Start, q.End, format.LogSource, secrets+` verb:in("get","list") | limit 1 | fields verb`, func(format.Row) error {
		found.HasReads = true
		return nil
	})
	return found, err
}
