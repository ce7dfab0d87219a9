// Command bench measures mintlog on real servers, each figure side by side with what it is compared to, in one run, and
// prints one table. It marks each figure that misses its goal. On a noisy machine that is no failure, so the exit code is 0.
//
//	go run ./test/bench                    everything, in about two hours
//	go run ./test/bench -run scan,webhook  these alone
//	go run ./test/bench -list              what there is
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"
)

func main() {
	only := flag.String("run", "", "names of the scenarios to run, with commas between; default: all")
	list := flag.Bool("list", false, "list the scenarios")
	var o options
	flag.IntVar(&o.applications, "applications", 10_000, "how many applications the scenario of that name has; the goals are for 10,000")
	flag.IntVar(&o.events, "events", 200_000, "how many events the scenarios verify and changes have")
	flag.IntVar(&o.archived, "archived", 1_000_000, "how many events the scenario archive has; the goals are for a million")
	flag.IntVar(&o.denied, "denied", 1000, "how many denied requests a second the scenario burst has; the goal is for 1,000")
	flag.DurationVar(&o.burst, "burst", 15*time.Minute, "how long the longer burst of the scenario of that name lasts; the other lasts a tenth")
	flag.DurationVar(&o.timeouts, "timeouts", 30*time.Minute, "how long the longer flood of the scenario of that name lasts; the other lasts a tenth")
	flag.DurationVar(&o.flood, "flood", 5*time.Minute, "how long the flood of the scenario of that name lasts")
	flag.StringVar(&o.profiles, "profiles", "", "directory for CPU profiles of kube-apiserver in the mint and flood scenarios")
	flag.StringVar(&o.earlierAudit, "earlier-audit", "", "path of an earlier release's mintlog-audit, as a second baseline in the wholog scenario")
	flag.StringVar(&o.earlierMintlog, "earlier-mintlog", "", "path of the mintlog of 0.6.0, as the baseline for deriving change rows in the archive scenario")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "bench: unexpected argument %q: select scenarios with -run\n", flag.Arg(0))
		os.Exit(2)
	}
	if *list {
		for _, s := range scenarios {
			fmt.Printf("%-14s%s\n", s.name, s.what)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *only, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// A figure is one line of the table.
type figure struct {
	what, measured, beside, ratio, goal string
}

// A scenario measures some figures.
type scenario struct {
	name, what string
	measure    func(*bencher, context.Context) ([]figure, error)
}

// run has a scenario that panics fail alone.
func (s scenario) run(b *bencher, ctx context.Context) (figures []figure, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%v", r)
		}
	}()
	return s.measure(b, ctx)
}

// scenarios are in the order in which they run. The first six measure only memory. Those after idle share one sandbox.
var scenarios = []scenario{
	{"burst", "the archiver's memory under -denied requests a second, for -burst and for a tenth of it", (*bencher).burst},
	{"timeouts", "the archiver's memory under timed-out mints by a user in 200 groups, for -timeouts and for a tenth of it", (*bencher).timeouts},
	{"denied", "the memory of verify among -archived denied mints", (*bencher).verifyDenied},
	{"move", "the memory of the stream's servers in a move of 1.5 GiB on slow disks (needs strace)", (*bencher).move},
	{"namespaces", "memory with 2,000 enrolled namespaces", (*bencher).namespaces},
	{"named", "memory and watches with 1,000 accounts enrolled by name", (*bencher).namedAccess},
	{"scan", "an audit log in which one line in 10,000 is relevant, read from a file", (*bencher).scan},
	{"decode", "an audit log in which every line is relevant", (*bencher).decode},
	{"wholog", "who accessed a Secret, from 500,000 events, compared with ripgrep, DuckDB and jq", (*bencher).whoLog},
	{"exposure", "what one user holds, from 500,000 events and among a million Secrets, compared with DuckDB", (*bencher).exposure},
	{"publish", "the same, published durably", (*bencher).publish},
	{"webhook", "kube-apiserver's audit webhook at its full rate, for a minute", (*bencher).webhook},
	{"applications", "10,000 applications of three accounts each, in 500 namespaces", (*bencher).applications},
	{"who", "mintlog who on a million events", (*bencher).who},
	{"verify", "events archived, and checked with the histories of their accounts", (*bencher).verify},
	{"changes", "archiving -events events, with and without change rows", (*bencher).changes},
	{"archive", "a restart of the archiver on -archived events, the backfill of their change rows, verify and a query", (*bencher).largeArchive},
	{"year", "who and verify after a year with 1,000 accounts, and on the watermarks that 0.5.0 stored", (*bencher).year},
	{"kms", "1,000 KMSSecrets in sync with a KMS", (*bencher).kms},
	{"flood", "one tenant's flood of requests that time out, while another tenant mints", (*bencher).flood},
	{"strict", "a mint that waits for the audit log", (*bencher).strict},
	{"availability", "rolling restarts of everything under mints, and the loss of the stream's leader", (*bencher).availability},
	{"vault", "a PostgreSQL password rotation, compared with Vault", (*bencher).vault},
	{"idle", "the modes all and parts with 1,000 accounts while nothing happens", (*bencher).idle},
	{"mint", "a mint through kube-apiserver", (*bencher).mint},
	{"mintsteps", "the steps of a mint, each timed alone", (*bencher).mintSteps},
	{"attribution", "from a mint to the name in the view", (*bencher).attribution},
	{"list", "the view of a thousand accounts", (*bencher).list},
	{"plugin", "kubectl credentials list of five thousand", (*bencher).plugin},
}

func chosen(only string) ([]scenario, error) {
	if only == "" {
		return scenarios, nil
	}
	var some []scenario
	for name := range strings.SplitSeq(only, ",") {
		i := slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no scenario %q: -list shows what there is", name)
		}
		some = append(some, scenarios[i])
	}
	return some, nil
}

// run measures what was chosen. A scenario that fails does not take the others' figures with it.
func run(ctx context.Context, only string, o options) (err error) {
	some, err := chosen(only)
	if err != nil {
		return err
	}
	b, err := newBencher(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	var figures []figure
	var failures []error
	before := load()
	for _, s := range some {
		began := time.Now()
		fmt.Fprintf(os.Stderr, "%s: %s\n", s.name, s.what)
		measured, err := s.run(b, ctx)
		figures = append(figures, measured...)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", s.name, err))
		}
		fmt.Fprintf(os.Stderr, "%s took %s\n", s.name, time.Since(began).Round(time.Second))
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(append(failures, print(figures, before))...)
}

func print(figures []figure, before string) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "FIGURE\tMEASURED\tBASELINE\tRATIO\tGOAL\tRESULT")
	missed := 0
	for _, f := range figures {
		result := f.result()
		if result == goalMissed {
			missed++
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", f.what, f.measured, f.beside, f.ratio, f.goal, result)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := fmt.Printf("\nMissed goals: %d\n%d CPUs, %s; load average %s before, %s after\n", missed, runtime.NumCPU(), runtime.Version(), before, load())
	return err
}

// load is the machine's load average over a minute: above the number of CPUs, others were at work too.
func load() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	average, _, _ := strings.Cut(string(text), " ")
	return average
}
