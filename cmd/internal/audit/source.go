// Package audit is what the commands that answer questions share: the Source of requests and of their coverage, the
// Account that the cluster shows, and the Merger of a request's stages. Packages logfile and live are the sources, and who
// and exposure ask them. Package verify says why it needs more than a Source.
//
// Only live and verify may import Kubernetes, NATS or HTTP packages, because mintlog-audit is built from the others.
package audit

import (
	"context"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Source holds audit events, and knows which times it can speak for.
type Source interface {
	// Requests passes the selected requests to the collector, in no order. It may pass on others too.
	Requests(context.Context, RequestQuery, Collector) (Coverage, error)
	// Changes calls handle with the password changes that the query selects, newest first.
	Changes(ctx context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error
	// Index returns the names in the password changes that the query selects.
	Index(context.Context, change.Query) (change.Index, error)
	// Coverage returns the coverage of password changes. It comes before Changes and Index.
	Coverage(ctx context.Context, q change.Query, now time.Time) (Coverage, error)
}

// A RequestQuery selects the requests that a question is about.
type RequestQuery struct {
	Start, End, Now time.Time // a zero bound is open
	Namespace       string    // empty is any
	// Secret is a name or, for log files, a pattern. If it is empty, the query selects the sender's requests for any
	// resource, and everyone's for Secrets and credentials.
	Secret string
	// Sender is a text that each event of the user in question contains. It may be empty.
	Sender string
	// NeedsReads makes a source without reads of Secrets incomplete.
	NeedsReads bool
}

// MoveBound moves the start or end of a range, unless it is open.
func MoveBound(bound time.Time, by time.Duration) time.Time {
	if bound.IsZero() {
		return bound
	}
	return bound.Add(by)
}

// A Collector builds an answer from requests.
type Collector interface {
	// Observe sees each event, at any stage and with duplicates, and reports whether Add is to get its request. Merging
	// takes memory for each request, so a fact that one event shows is best noted here.
	Observe(*event.Event) bool
	Add(*Request)
}

// Coverage is what a source cannot speak for, and what it has searched.
type Coverage struct {
	coverage.Coverage
	// Summary is the line that ends a report. It may be empty.
	Summary string
	// Incomplete must be returned after the answer: a part of the source that matters was unreadable.
	Incomplete error

	// Only an archive has these.
	End                time.Time      // the watermark, after which events may be in transit; zero if it is overdue or there is none
	Unproven           bool           // no probe has passed since the upgrade
	Unprobed           []string       // the addresses of the kube-apiservers that probes do not reach
	Deadline           time.Duration  // of attribution
	Newest             time.Time      // of its rows; zero if unknown
	BeforeInstallation *coverage.Span // the missing span that ends where mintlog was installed, if any
}

// EndNote says where an answer about the time before until ends, and what the probes do not prove. It may be empty.
func (c Coverage) EndNote(until, now time.Time) string {
	if len(c.Unprobed) == 0 {
		return c.describeEnd(until, now)
	}
	return strings.TrimSpace(c.describeEnd(until, now) + " " + coverage.UnreachedNote(c.Unprobed))
}

func (c Coverage) describeEnd(until, now time.Time) string {
	asksBeyondEnd := until.IsZero() || until.After(c.End)
	switch {
	case c.Unproven:
		return coverage.UnprovenNote
	case !c.End.IsZero() && asksBeyondEnd:
		return "Events after " + cli.When(c.End, now) + " may still be on their way to the archive. Those that have arrived are included."
	case until.After(now):
		return "The answer ends at the present."
	}
	return ""
}

// An Extent is the earliest and the latest of some times. Both are zero if there was none.
type Extent struct {
	First time.Time `json:"firstTime,omitzero"`
	Last  time.Time `json:"lastTime,omitzero"`
}

// Include ignores the zero time.
func (e *Extent) Include(t time.Time) {
	if !t.IsZero() && (e.First.IsZero() || t.Before(e.First)) {
		e.First = t
	}
	if t.After(e.Last) {
		e.Last = t
	}
}

// An Awaiter is a Source whose events arrive with a delay.
type Awaiter interface {
	// Await gives the events of requests up to a time a few seconds to arrive.
	Await(ctx context.Context, at time.Time)
}

// NotChecked returns the span for something that could reveal a loss and was not read.
func NotChecked(detail string, err error) coverage.Span {
	return coverage.Span{Cause: coverage.NotChecked, Detail: detail + ": " + strings.TrimSuffix(err.Error(), ".")}
}

// IsArchived reports whether mintlog archives the requests for a Secret. Only a platform's pipeline stores the others.
func IsArchived(secret string) bool { return strings.HasSuffix(secret, event.AccountSecretSuffix) }
