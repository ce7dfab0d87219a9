package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A mutant is mintlog with one mistake in it, and the run by which the machine has to find it.
type mutant struct {
	mistake        string
	file, old, new string // what is replaced, once
	run            Schedule
	finds          string // begins, or is in, what is said of it
}

const again = "5eed5eed-0000-4000-8000-000000000001" // an audit id that is used twice

// from is a request of a run that was written by hand, a mint under an audit id of its own unless it says otherwise.
func from(caller Caller, at time.Duration, change ...func(*Request)) Request {
	r := Request{At: at, Caller: caller, Operation: ledger.Mint, AuditID: uuid.NewString()}
	for _, c := range change {
		c(&r)
	}
	return r
}

func underTheSameID(r *Request) { r.AuditID = again }
func aborted(r *Request)        { r.Aborted = true }
func dryRun(r *Request)         { r.DryRun = true }
func leaving(r *Request)        { r.Leaves = time.Second }

func written(faults []Fault, requests ...Request) Schedule {
	return Schedule{Accounts: 1, Requests: requests, Faults: faults}
}

var (
	byJane = Caller{Person: sandbox.Jane}
	byRoot = Caller{Person: sandbox.TenantRoot}
	asJane = Caller{Person: sandbox.TenantRoot, As: sandbox.Jane}
)

var mutants = []mutant{
	{
		"an event belongs to an operation if the audit id says so", "internal/match/match.go",
		"isCaller := entry.isCaller(e)", "isCaller := true",
		written(nil, from(byRoot, 0, underTheSameID), from(byJane, time.Second, underTheSameID, aborted)), "the warning Conflict",
	},
	{
		"an event belongs to an operation at whatever time it was", "internal/match/match.go",
		"case apart:", "case false:",
		written(nil, from(asJane, 0, underTheSameID), from(byJane, 8*time.Second, underTheSameID, aborted)), "the warning Conflict",
	},
	{
		"who acts for another is forgotten", "projector/fold.go",
		"attributed.ImpersonatedBy = match.Impersonator(&first)", "",
		written(nil, from(asJane, 0)), `names "jane" through ""`,
	},
	{
		"a request that was refused may have been done", "store/event/event.go",
		"case code >= 400 && code < 500,", "case code == 403,",
		written(nil, from(asJane, 0, underTheSameID), from(byJane, time.Second, underTheSameID)), "the warning Conflict",
	},
	{
		"a dry run counts", "store/event/event.go",
		"return e.Outcome() != Refused && !e.DryRun()", "return e.Outcome() != Refused",
		written(nil, from(byJane, 0), from(byJane, 7*time.Second, dryRun)), "the warning Uncommitted",
	},
	{
		"the checkpoint moves before the stream has acknowledged", "ingest/file/follower.go",
		"	if !f.settle(ctx) {\n		return false, ctx.Err()", "	f.tailer.checkpoints.set(f.path, state{Place: f.place(), Time: f.seen, Read: maps.Clone(f.read)})\n	if !f.settle(ctx) {\n		return false, ctx.Err()",
		written([]Fault{ // the whole mint is read at once, while the stream is away
			{Kind: hang, Of: "ingest", For: 1500 * time.Millisecond},
			{At: 200 * time.Millisecond, Kind: kill, Of: "nats-server", For: 5 * time.Second},
			{At: 3 * time.Second, Kind: kill, Of: "ingest"},
		}, from(byJane, 500*time.Millisecond)), "the log has [jane]",
	},
	{
		"what the stream does not take is let go", "ingest/file/publish.go",
		"err := do(attempt)", "_ = do(attempt)\n		var err error",
		written([]Fault{{Kind: kill, Of: "nats-server", For: 8 * time.Second}}, from(byJane, 500*time.Millisecond)), "the log has [jane]",
	},
	{
		"an event is acknowledged though its history could not be written", "projector/loop.go",
		"if !postponed {", "if false {",
		written([]Fault{{Kind: kill, Of: "kube-apiserver-1", For: 2 * time.Second}}, from(asJane, 800*time.Millisecond)), "the log has [root as jane]",
	},
	{
		"a request without an answer is judged before it can have been done", "projector/loop.go",
		"if queue.settle > 0 && !sleep(", "if false && !sleep(",
		written([]Fault{{At: 500 * time.Millisecond, Kind: hang, Of: "mint", For: 2500 * time.Millisecond}},
			from(byJane, 0), from(byJane, 800*time.Millisecond, leaving)), "the log has [jane]", // the second finds a connection
	},
	{
		"of two passwords made at once both are acknowledged", "mint/credential/change.go",
		"return holds(live, d.id), live, err", "return true, live, err",
		written(nil, from(byJane, 0), from(byJane, 0), from(byJane, 0), from(byJane, 0), from(byJane, 0), from(byRoot, 0), from(byRoot, 0), from(byRoot, 0)), "no ledger has it",
	},
	{
		"an audit id may be used again", "mint/credential/change.go",
		"if book.HasAuditID(r.auditID) {", "if false {",
		written(nil, from(byJane, 0, underTheSameID), from(byRoot, time.Second, underTheSameID)), "committed twice",
	},
	{
		"another password is stored than is answered", "mint/credential/change.go",
		"m.Random, account, password); failed(err)", "m.Random, account, password[1:]); failed(err)",
		written(nil, from(byJane, 0)), "not the one that was answered",
	},
	{
		"the ledger is written without the password", "mint/credential/change.go",
		"next.Data[corev1.BasicAuthPasswordKey] = d.stored", "if d.dryRun {\n		next.Data[corev1.BasicAuthPasswordKey] = d.stored\n	}",
		written(nil, from(byJane, 0)), "jane was answered 403",
	},
	{
		"a password is logged", "mint/credential/change.go",
		"done, err := m.change(ctx, r)", "done, err := m.change(ctx, r)\n	m.Log.Info(\"done\", \"password\", done.password)",
		written(nil, from(byJane, 0)), "a password stands in",
	},
	{ // the last: what is archived stays as it is
		"a signature skips a row", "store/archive/internal/format/batch.go",
		"s.Rows[e.namespace] = rows", "if i > 0 {\n			s.Rows[e.namespace] = rows\n		}",
		written(nil, from(byJane, 0)), "inserted",
	},
}

// hunt requires each mutant's run to find it, and to find nothing in the unchanged binary.
func hunt(ctx context.Context, b builder, mutants []mutant, report *mutantReport) (err error) {
	if len(mutants) == 0 {
		return nil
	}
	h, err := open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.close()) }()
	// A run mostly waits, so the next binary is built in the meantime.
	group, hunting := errgroup.WithContext(ctx)
	binaries := make(chan string)
	group.Go(func() error {
		defer close(binaries)
		for _, m := range mutants {
			binary, err := b.build(hunting, m.mutation())
			if err != nil {
				return fmt.Errorf("%s: %w", m.mistake, err)
			}
			select {
			case binaries <- binary:
			case <-hunting.Done():
				return hunting.Err()
			}
		}
		return nil
	})
	group.Go(func() error {
		found, err := h.try(hunting, "right", mutants...)
		if err != nil {
			return err
		}
		if found != "" {
			return fmt.Errorf("found where nothing is wrong: %s", found)
		}
		for i, m := range mutants {
			binary, built := <-binaries
			if !built {
				break
			}
			if err := h.change(hunting, binary); err != nil {
				return fmt.Errorf("%s: %w", m.mistake, err)
			}
			found, err := h.try(hunting, fmt.Sprint("mutant", i), m)
			if err != nil {
				return fmt.Errorf("%s: %w", m.mistake, err)
			}
			report.add(m.mistake, strings.Contains(found, m.finds), found)
		}
		return nil
	})
	return group.Wait()
}

func (m mutant) mutation() mutation { return mutation{m.file, m.old, m.new} }

// huntPatience is what the product needs at most where nothing was killed that holds events in its hands.
const huntPatience = 30 * time.Second

// try plays the runs of these mutants, and returns what is found.
func (h *house) try(ctx context.Context, name string, of ...mutant) (string, error) {
	found := make([]string, len(of))
	var settling errgroup.Group
	for i, m := range of {
		record, err := h.play(ctx, fmt.Sprintf("%s-%d", name, i), m.run)
		if err != nil {
			return "", err
		}
		settling.Go(func() error {
			v := h.settle(ctx, record, huntPatience)
			leaks, err := sandbox.Holding(ctx, filepath.Join(h.Directory(), "logs"), record.passwords()...)
			if len(leaks) > 0 {
				v.wrong("a password stands in %v", leaks)
			}
			if all := append(v.Wrong, v.Missing...); len(all) > 0 {
				found[i] = m.mistake + ": " + strings.Join(all, "; ") + "\n" + record.String() + "\n"
			}
			return err
		})
	}
	if err := settling.Wait(); err != nil {
		return "", err
	}
	rows, _, err := h.verify(ctx) // histories may be those of mutants before
	return strings.Join(append(found, rows...), ""), err
}

// change has all parts run another binary.
func (h *house) change(ctx context.Context, binary string) error {
	if err := h.use(binary); err != nil {
		return err
	}
	for _, part := range []string{"mint", "accounts", "project", "archive", "ingest"} {
		p := h.Process(part)
		if err := h.alone(p, func() error { return p.Restart(ctx) }); err != nil {
			return err
		}
	}
	return h.heal(ctx)
}
