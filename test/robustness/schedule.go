package main

import (
	"crypto/sha256"
	"encoding/binary"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A Schedule is all that a run does. It follows from its seed and its length.
type Schedule struct {
	Seed     uint64
	Accounts int
	Requests []Request // in the order of their times
	Faults   []Fault   // the same; those of one process wait for each other
	Bypasses []Bypass
}

// A Request is made whatever became of those before it.
type Request struct {
	At        time.Duration // after the run began
	Caller    Caller
	Operation ledger.Operation
	Account   int
	Server    int    // the kube-apiserver that is asked
	AuditID   string // another request's, at times
	DryRun    bool
	Aborted   bool          // kube-apiserver gives it a millisecond
	Leaves    time.Duration // when the client goes away; 0: it stays
}

// A Caller is who makes a request, and on whose behalf, if it is another's.
type Caller struct{ Person, As string }

// Effective is on whose behalf a request runs.
func (c Caller) Effective() string {
	if c.As != "" {
		return c.As
	}
	return c.Person
}

// Through is who acts for another, else "".
func (c Caller) Through() string {
	if c.As != "" {
		return c.Person
	}
	return ""
}

func (c Caller) String() string {
	if c.As != "" {
		return c.Person + " as " + c.As
	}
	return c.Person
}

// allowed may change passwords in tenant-acme; others are refused.
var allowed = []Caller{{Person: sandbox.Jane}, {Person: sandbox.TenantRoot}, {Person: sandbox.TenantRoot, As: sandbox.Jane}}

var callers = append([]Caller{{Person: sandbox.Ivan}, {Person: sandbox.Olga}}, slices.Concat(allowed, allowed)...)

// A Fault is done to a process, or to what it writes to.
type Fault struct {
	At      time.Duration
	Kind    string
	Of      string
	For     time.Duration
	Replica int // that is killed or paused
}

func (f Fault) String() string { return f.Kind + " " + f.Of }

// server is the number of the kube-apiserver that the fault is about.
func (f Fault) server() int { return int(f.Of[len(f.Of)-1] - '0') }

// victims are the processes, each as often as its turn shall come: those that take seconds to start are rare.
var victims = func() (all []string) {
	for name, times := range map[string]int{
		"mint": 4, "project": 4, "ingest": 4, "archive": 3, "accounts": 2, "streams": 1, "nats-server": 3, "victoria-logs": 2, "etcd": 2,
		"kube-apiserver-0": 1, "kube-apiserver-1": 1, "kube-controller-manager": 1,
	} {
		all = append(all, slices.Repeat([]string{name}, times)...)
	}
	slices.Sort(all)
	return all
}()

const (
	between       = 60 * time.Millisecond // requests, on average
	betweenFaults = 2 * time.Second       // of one run: others have theirs
	floods        = 30                    // requests at a time
	// An account takes twenty operations in 80 s: this many make a long run as dense as a short one.
	accountsPerMinute = 3
)

// draw makes the schedule of a seed.
func draw(seed uint64, length time.Duration) Schedule {
	source := rand.NewChaCha8(sha256.Sum256(binary.BigEndian.AppendUint64(nil, seed)))
	d := drawer{Rand: rand.New(source), bytes: source}
	d.Seed, d.Accounts = seed, accountsPerMinute*min(10, 1+int(length.Minutes()))
	for at := d.upTo(between); at < length; at += d.upTo(2 * between) {
		d.request(at)
		if d.IntN(200) == 0 {
			d.flood(at)
		}
	}
	for at := d.upTo(betweenFaults); at < length; at += d.upTo(2 * betweenFaults) {
		d.fault(at)
	}
	d.bypasses(length)
	return d.Schedule
}

type drawer struct {
	*rand.Rand
	bytes io.Reader
	Schedule
}

func (d *drawer) request(at time.Duration) {
	r := Request{At: at, Caller: pick(d.Rand, callers), Operation: ledger.Mint, Account: d.IntN(d.Accounts), Server: d.IntN(2), AuditID: d.auditID()}
	if d.IntN(5) == 0 {
		r.Operation = ledger.Revoke
	}
	if len(d.Requests) > 0 && d.IntN(6) == 0 {
		again := d.Requests[max(0, len(d.Requests)-1-d.IntN(10))]
		r.AuditID = again.AuditID
		if d.IntN(3) > 0 {
			r.Account, r.Operation = again.Account, again.Operation
		}
	}
	r.DryRun, r.Aborted = d.IntN(12) == 0, d.IntN(12) == 0
	if d.IntN(10) == 0 {
		r.Leaves = 1 + d.upTo(20*time.Millisecond)
	}
	d.Requests = append(d.Requests, r)
}

func (d *drawer) fault(at time.Duration) {
	f := Fault{At: at, Kind: kill, Of: pick(d.Rand, victims), For: d.upTo(800 * time.Millisecond), Replica: d.IntN(2)}
	switch n := d.IntN(1000); {
	case n < 400:
		f.Kind = hang
	case n < 470:
		f.Kind, f.Of = fill, pick(d.Rand, slices.Sorted(maps.Keys(disks)))
	case n < 540:
		f.Kind, f.Of, f.For = rotate, apiserver(d.IntN(2)), 0
	case n < 600:
		f.Kind, f.Of = restore, "account Secret"
	case n < 602: // these two excuse for a while what other runs lack
		f.Kind, f.Of, f.For = empty, victoriaLogs, 0
	case n < 604:
		f.Kind, f.Of, f.For = lose, eventsStream, 0
	case n < 612: // so does this one
		f.Kind, f.Of, f.For = reinstall, "mintlog", 0
	case n < 660:
		f.Kind, f.Of, f.For = forge, "rows", 0
	case n < 690:
		f.Kind, f.Of = rekey, "archive"
	case n < 720:
		f.Kind, f.Of, f.For = shorten, victoriaLogs, 0
	case n < 745:
		f.Kind, f.Of, f.For = restoreArchive, victoriaLogs, confirmation+d.upTo(confirmation)
	case n < 775:
		f.Kind, f.Of, f.For = loseAndReplay, projectorEvents, betweenFaults
	case n < 795:
		f.Kind, f.Of, f.For = loseAndReplay, underWrongCluster, betweenFaults
	case n < 815:
		f.Kind, f.Of, f.For = silence, apiserver(d.IntN(2)), 0
	case n < 830: // it excuses what other runs send through that server
		f.Kind, f.Of, f.For = changePolicy, apiserver(d.IntN(2)), 0
	case n < 860:
		f.Kind, f.Of = crash, "archive"
	}
	if isLossless(d.Seed) && f.canLose() {
		d.fault(at)
		return
	}
	d.Faults = append(d.Faults, f)
}

// bypasses adds one for each phase. The second falls into one of the run's faults, if it has any.
func (d *drawer) bypasses(length time.Duration) {
	at := d.upTo(length)
	if len(d.Faults) > 0 {
		f := pick(d.Rand, d.Faults)
		at = f.At + f.For/2
	}
	d.Bypasses = []Bypass{
		{Kind: pick(d.Rand, bypassKinds), Phase: beforeFaults},
		{Kind: pick(d.Rand, bypassKinds), Phase: duringFaults, At: at},
		{Kind: pick(d.Rand, bypassKinds), Phase: afterFaults},
	}
}

// flood asks for much at once and waits for nothing.
func (d *drawer) flood(at time.Duration) {
	caller, account := pick(d.Rand, callers), d.IntN(d.Accounts)
	for range floods {
		d.Requests = append(d.Requests, Request{At: at, Caller: caller, Operation: ledger.Mint, Account: account, Server: d.IntN(2), AuditID: d.auditID(), Aborted: true})
	}
}

func (d *drawer) upTo(most time.Duration) time.Duration { return time.Duration(d.Int64N(int64(most))) }

func (d *drawer) auditID() string {
	return uuid.Must(uuid.NewRandomFromReader(d.bytes)).String()
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }
