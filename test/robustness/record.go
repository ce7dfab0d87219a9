package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Record is what was done in a run, and what is to be seen of it.
type Record struct {
	Began    time.Time
	Answers  []Answer
	Faults   []Suffered // of this run, and of others since it began
	Accounts []Account
	Planted  []Planted
	// Violations were seen by this run's faults while they were in progress.
	Violations []string
}

// An Answer is a request with what came back. It holds a password: nobody prints it.
type Answer struct {
	Request
	Began, Ended time.Time
	Code         int    // 0: no answer came
	ID           string // of the operation
	Password     string
	Said         string // where it was refused or failed
}

// Suffered is a fault with the time that it really took.
type Suffered struct {
	Fault
	Began, Ended time.Time
	Credential   string          // the first account of its run
	DataReplaced time.Time       // when VictoriaLogs was emptied or restored
	Erased       map[string]bool // the audit IDs whose rows that removed
	Unlogged     span            // while the audit policy was changed
	Answers      []Answer        // to its own requests, which are for Credential
	Violations   []string
}

// An Account is what an account Secret, its view and the archive show.
type Account struct {
	Credential   string
	Versions     []Version // of the Secret, as they were seen; the last is the present one
	View         v1alpha1.Credential
	Changes      []attribution.Change // newest first
	Panel        []string             // the lines of the long query in deploy/queries
	Rows         []map[string]string  // the newest change row of each change
	RepeatedRows int                  // change rows that VictoriaLogs has more than once
	Who          string               // what "mintlog who" printed
}

// A Version is one state of an account Secret.
type Version struct {
	Ledger  ledger.Ledger
	Stored  []byte // the password in its stored form
	History history.History
}

// refused reports whether the answer says that the operation was not done.
func (a Answer) refused() bool { return a.DryRun || a.Code >= 400 && a.Code < 500 }

func (a Answer) done() bool { return a.ID != "" }

// passwords are those that were answered.
func (r *Record) passwords() (all []string) {
	for _, a := range r.Answers {
		if a.Password != "" {
			all = append(all, a.Password)
		}
	}
	return all
}

// String lists what was done, without passwords.
func (r *Record) String() string {
	since := func(t time.Time) string { return fmt.Sprintf("%.3f", t.Sub(r.Began).Seconds()) }
	var lines []string
	for _, a := range r.Answers {
		lines = append(lines, fmt.Sprintf("  %s-%s %s %s u%d at %d, audit id %s, dry run %t, aborted %t: %d %s%s",
			since(a.Began), since(a.Ended), a.Caller, a.Operation, a.Account, a.Server, a.AuditID, a.DryRun, a.Aborted, a.Code, a.ID, a.Said))
	}
	for _, f := range r.Faults {
		lines = append(lines, fmt.Sprintf("  %s-%s %s", since(f.Began), since(f.Ended), f.Fault))
	}
	return r.Began.Format(time.RFC3339Nano) + "\n" + strings.Join(lines, "\n")
}
