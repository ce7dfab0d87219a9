// Package verify is the command that checks the archive and the histories for tampering. It adds exports, the text report
// and the exit status to projector/verify.
//
// It shares its coverage (seals.Record.Coverage) and its matching rule with the live audit.Source, but does not read through
// that interface. A Source merges rows into requests, and a seal covers the raw rows. An audit.Account is what the mint server
// shows, and the check needs the ledger and the history as they are stored on the Secret.
package verify

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/internal/coverage"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
)

// Progress reports the number of checked rows through say.
func Progress(say func(string, ...any)) func(day string, rows int) {
	return func(day string, rows int) { say("%s", strings.TrimSpace(fmt.Sprintf("%d rows so far %s", rows, day))) }
}

// CompleteFrom turns --since into the time from which the archive must be complete.
// Rows are sealed and deleted by UTC day, and east of
// Greenwich a date starts on the UTC day before. Taken literally, it would demand that day too.
func CompleteFrom(at, now time.Time) time.Time {
	year, month, day := at.Date()
	utcDay := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	if at.Location() == now.Location() && at.Equal(time.Date(year, month, day, 0, 0, 0, 0, now.Location())) && utcDay.After(at) {
		return utcDay
	}
	return at
}

// completeUntil turns --until into a time. A date is a UTC day, as for --since.
func completeUntil(until cli.TimeFlag, now time.Time) time.Time {
	if day, err := time.Parse(time.DateOnly, string(until)); err == nil {
		return day
	}
	return until.Time(now)
}

// Failure returns the error for a report that must end with exit status 1.
func Failure(report *historyverify.Report, strict bool) error {
	if report.Result == historyverify.Tampered {
		return errors.New("verification failed: see the differences above")
	}
	fatal := slices.ContainsFunc(report.Log.Doubts, func(d archive.Doubt) bool { return d.Fatal || strict }) ||
		slices.ContainsFunc(report.Unverified, func(u historyverify.Unverified) bool {
			return u.Fatal || strict && u.Reason != historyverify.ReasonAcceptedGap
		})
	if fatal || strict && len(coverage.Outstanding(report.Gaps)) > 0 {
		return errors.New("verification is incomplete: see the reasons above")
	}
	return nil
}

// Repairable returns the accounts whose histories the projector may be able to bring up to date.
func Repairable(report *historyverify.Report) (accounts []string) {
	for _, h := range report.Histories {
		accounts = append(accounts, h.Namespace+"/"+h.Credential)
	}
	for _, u := range report.Unverified {
		if u.Reason == historyverify.ReasonProjectorBehind || u.Reason == historyverify.ReasonHistoryBehind {
			accounts = append(accounts, u.Namespace+"/"+u.Credential)
		}
	}
	return accounts
}
