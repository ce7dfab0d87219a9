package exposure

// The evidence that an all-clear needs for each part of the question.

import (
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

// oldestCopy is how long ago a log may have ended, if the question names no period.
const oldestCopy = time.Hour

// A scope is what the sources are known to speak for.
type scope struct {
	hasSubject  bool            // the name is in use, and was not merely tried with --as
	namespaces  map[string]bool // that exist
	logEnd      time.Time       // zero unless files were read
	skipped     []string        // files that name requests in an unknown layout
	unexplained map[object]bool // accounts in the log whose current password neither it nor the view explains
	unlisted    error           // why the view may lack logins
}

// noteScope takes anyone's request. A list proves no namespace, because it also succeeds in one that does not exist.
func (c *Collector) noteScope(e *event.Event, isSubject bool) {
	o, succeeded := e.ObjectRef, e.ResponseStatus != nil && e.ResponseStatus.Code < 400
	if isSubject {
		authenticated := c.sent(&event.Event{User: e.User})
		workedThroughProxy := succeeded && !isReview(o)
		c.scope.hasSubject = c.scope.hasSubject || authenticated || workedThroughProxy
	}
	isList := e.Verb == "list" || e.Verb == "watch"
	if succeeded && (isSubject || !isList) {
		c.scope.namespaces[o.Namespace] = true
	}
	account, isAccountSecret := credentialOf(object{Secret, o.Namespace, o.Name})
	isAccount := isAccountSecret && resourceOf(o) == "secrets" || resourceOf(o) == event.Resource+"."+event.Group
	if isAccount && succeeded && !isList && !e.DryRun() {
		c.scope.unexplained[account] = true
	}
}

func (s *Search) lacksNamespace() bool { return s.Namespace != "" && !s.scope.namespaces[s.Namespace] }

// doubts returns the parts of the question that lack evidence. They withhold the all-clear and fail --strict.
func (s *Search) doubts() (spans []coverage.Span) {
	doubt := func(from time.Time, detail, remedy string) {
		spans = append(spans, coverage.Span{Cause: coverage.NotChecked, From: from, Detail: detail, Remedy: remedy})
	}
	if s.identity.found && !s.scope.hasSubject {
		doubt(s.Since, "the name "+printable.Word(s.User)+" appears only in checks of its access by other users", s.identity.advice())
	}
	if s.lacksNamespace() {
		doubt(s.Since, "nothing shows that the namespace "+printable.Word(s.Namespace)+" exists", "Check its spelling, or omit --namespace.")
	}
	namesPeriod := !s.Since.IsZero() || !s.Until.IsZero() // which the source has checked
	if end := s.scope.logEnd; !namesPeriod && !end.IsZero() && s.Now.Sub(end) > oldestCopy {
		doubt(end.Truncate(time.Minute), "the log ended more than an hour ago", "Add the later files, or set --until to when the access was removed.")
	}
	for _, path := range s.scope.skipped {
		doubt(s.Since, fmt.Sprintf("%q was skipped, and may be an export", path), "Convert it, or leave it out.")
	}
	var accounts []string
	for key := range s.scope.unexplained {
		if s.Namespace == "" || key.namespace == s.Namespace {
			accounts = append(accounts, printable.Word(key.namespace+"/"+key.name))
		}
	}
	if slices.Sort(accounts); len(accounts) > 0 {
		doubt(s.Since, "no source shows who minted the password of "+table{wide: s.output != "table"}.some(accounts), "Run mintlog exposure while the account is served, or add older logs.")
	}
	if s.scope.unlisted != nil {
		doubt(s.Since, "the Credential view may lack logins: "+s.scope.unlisted.Error(), "")
	}
	return spans
}
