package logfile

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Source is the audit.Source for the logs that a user named with --log. It serves one question, because standard input
// can be read only once.
type Source struct {
	Paths    []string // files, globs, directories or Stdin
	Cluster  string   // empty is any
	Stdin    io.Reader
	Progress io.Writer
	Warn     func(format string, a ...any) // may be called with the same message more than once

	// Logs is set once the logs have been read.
	Logs *Summary

	accountEvents []event.Event
}

// secretsAndCredentials selects every request for a Secret, a KMSSecret or a credential.
var secretsAndCredentials = Selection{Words: []string{"secrets", event.Resource}, Match: ingest.SecretRequests.Matches}

// Requests reads the logs.
func (s *Source) Requests(ctx context.Context, q audit.RequestQuery, c audit.Collector) (audit.Coverage, error) {
	merger := audit.NewMerger(c)
	err := s.read(ctx, q.Start, q.End, q.Now, selectionOf(q), merger.Add)
	if err := errors.Join(err, merger.Flush()); err != nil {
		return audit.Coverage{}, err
	}
	s.Logs.noteSecretPolicy(q.NeedsReads)
	return s.Logs.Coverage, nil
}

func selectionOf(q audit.RequestQuery) *Selection {
	selection := secretsAndCredentials
	switch {
	case q.Secret == "" && q.Sender == "" && q.Namespace != "":
		return &Selection{Words: []string{q.Namespace}, Match: func(e *event.Event) bool {
			return e.ObjectRef != nil && e.ObjectRef.Namespace == q.Namespace
		}}
	case q.Secret == "" && q.Sender == "":
		return nil
	case q.Secret == "":
		selection.Name, selection.Match = q.Sender, func(*event.Event) bool { return true }
	case q.Sender != "" && audit.IsPattern(q.Secret):
		selection.Also, selection.AlsoAfterVerb = []string{q.Sender}, true
	default:
		selection.Also = secretWords(q.Secret)
	}
	return &selection
}

// secretWords returns texts of which every request that concerns a Secret has one: a part of the name, or a verb that needs none.
func secretWords(secret string) []string {
	name := slices.MaxFunc(strings.Split(secret, "*"), func(a, b string) int { return len(a) - len(b) })
	return []string{name, `"list"`, `"list\`, `"watch`, `"create`, "deletecollection"}
}

// Coverage reads the logs at its first call, and keeps the events of the query's accounts, at all times.
func (s *Source) Coverage(ctx context.Context, q change.Query, now time.Time) (audit.Coverage, error) {
	if s.Logs == nil {
		if err := s.readAccountEvents(ctx, q, now); err != nil {
			return audit.Coverage{}, err
		}
	}
	return s.Logs.Coverage, nil
}

func (s *Source) readAccountEvents(ctx context.Context, q change.Query, now time.Time) error {
	others := map[[3]string]bool{} // one event of each is enough to suggest a name
	return s.read(ctx, q.Start, q.End, now, &secretsAndCredentials, func(e event.Event, _ string) {
		if !ingest.Streamed.Matches(&e) {
			return
		}
		namespace, credential := e.Account()
		otherNamespace := q.Namespace != "" && namespace != q.Namespace
		otherCredential := q.Credential != "" && credential != "" && credential != q.Credential
		if otherNamespace || otherCredential {
			key := [3]string{namespace, credential, e.EffectiveUser()}
			if others[key] {
				return
			}
			others[key] = true
		}
		s.accountEvents = append(s.accountEvents, e)
	})
}

// HasAccountEvents reports whether Coverage found an event of any account.
func (s *Source) HasAccountEvents() bool { return len(s.accountEvents) > 0 }

// Changes takes the end of the logs for the present.
func (s *Source) Changes(_ context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	o.Now = s.Logs.Last
	markDryRuns(s.accountEvents, own)
	return change.Changes(s.accountEvents, q, own, o, handle)
}

func (s *Source) Index(_ context.Context, q change.Query) (change.Index, error) {
	return change.IndexOf(s.accountEvents, q), nil
}
