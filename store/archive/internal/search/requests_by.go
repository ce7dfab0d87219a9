package search

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// RequestsBy calls handle with the events since start that show what a user may know: the requests whose username, person,
// ARN or token ID contains text in any letter case, everyone's Secret writes and requests for one credential, and the
// oldest and newest read of any Secret. They come unordered, with duplicates, and unverified.
func (a *Archive) RequestsBy(ctx context.Context, start time.Time, text string, handle func(event.Event)) (found SecretRows, err error) {
	fields := []string{format.FieldUser, format.FieldEffective, "user_extra.authentication.kubernetes.io/credential-id", "user_extra.arn", "user_extra.canonicalArn"}
	for _, key := range attribution.PersonKeys() {
		fields = append(fields, "user_extra."+key, "impersonatedUser.extra."+key)
	}
	for i, field := range fields {
		fields[i] = vlogs.Quote(field) + ":~" + vlogs.Quote("(?i)"+regexp.QuoteMeta(text))
	}
	secrets := vlogs.Exactly(format.FieldResource, "secrets")
	const withoutBodies = " | delete requestObject*, responseObject*"
	reads := secrets + ` verb:in("get","list") | sort by (_time)`
	for _, query := range []string{
		"((" + vlogs.Quote(format.FieldResource) + ":* (" + strings.Join(fields, " or ") + ")) or (" +
			secrets + " verb:in(create,update,patch,delete,deletecollection)) or (" +
			vlogs.Exactly(format.FieldResource, event.Resource) + " verb:=get) or " + Filter(Query{}) + ")",
		reads + " limit 1",
		reads + " desc limit 1",
	} {
		if err := a.Scan(ctx, start, time.Time{}, format.LogSource, query+withoutBodies, func(r format.Row) error {
			found.Rows++
			if e, err := format.FromRow(r); err != nil || e.User.Username == "" && e.Outcome() != event.Refused {
				found.Unreadable++
			} else {
				found.HasReads = found.HasReads || r[format.FieldResource] == "secrets" && (e.Verb == "get" || e.Verb == "list")
				handle(e)
			}
			return nil
		}); err != nil {
			return found, err
		}
	}
	return found, nil
}
