// Command robustness tries to break mintlog. It has people and programs change passwords on real servers while it kills
// those servers, and then holds what is written everywhere against what it did. What it does follows from a seed.
//
//	go run ./test/robustness                          short runs for five minutes
//	go run ./test/robustness -for 1h                  for an hour
//	go run ./test/robustness -seed 7                  the run of this seed again
//	go run ./test/robustness -length 1h -runs 1       one run of an hour
//	go run ./test/robustness -mutants                 does it find mistakes that are built into mintlog?
//	go run ./test/robustness -mutants checkpoint      those of which this is said
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"
)

func main() {
	o := options{patience: 4 * time.Minute}
	flag.DurationVar(&o.length, "length", 2*time.Second, "how long each run asks and breaks")
	flag.DurationVar(&o.total, "for", 5*time.Minute, "how long new runs begin")
	flag.DurationVar(&o.pause, "pause", 6*time.Minute, "how long all of mintlog is down after the runs that lose nothing")
	flag.IntVar(&o.runs, "runs", 0, "how many runs there are at most; 0: as many as there is time for")
	flag.IntVar(&o.together, "together", 4, "how many runs there are at a time")
	flag.Uint64Var(&o.seed, "seed", 0, "the seed of the one run there is; 0: each run has another")
	flag.Func("fault", "use only seeds with a fault whose name matches this regular expression, such as 'retention|backup|replay'", o.selectFault)
	flag.BoolVar(&o.mutants, "mutants", false, "compile known bugs into mintlog one at a time, and require the checker or a test to find each")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := privately()
	if err == nil {
		err = run(ctx, o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "robustness:", err)
		os.Exit(1)
	}
}

// options are what the command line says.
type options struct {
	length, total, pause time.Duration
	// patience is how long after a run everything may take to stand where it belongs: a request of which the log has the
	// reception alone waits 71 s, and two minutes if the projector is killed that holds it.
	patience time.Duration
	runs     int
	together int
	mutants  bool
	seed     uint64
	fault    *regexp.Regexp         // nil selects every seed
	wants    func(seed uint64) bool // nil selects every seed
}

func (o options) selects(seed uint64) bool {
	if o.wants != nil {
		return o.wants(seed)
	}
	return o.fault == nil || slices.ContainsFunc(draw(seed, o.length).Faults, func(f Fault) bool { return o.fault.MatchString(f.String()) })
}

// selectFault parses the value of -fault.
func (o *options) selectFault(pattern string) (err error) {
	if o.fault, err = regexp.Compile(pattern); err != nil {
		return err
	}
	for seed := range uint64(20_000) {
		if o.selects(seed) {
			return nil
		}
	}
	return errors.New("no fault has such a name")
}

// seeds are those of the runs, one after the other.
func (o options) seeds(ctx context.Context) func(yield func(uint64) bool) {
	return func(yield func(uint64) bool) {
		end := time.Now().Add(o.total)
		for n := 0; ctx.Err() == nil && time.Now().Before(end) && (o.runs == 0 || n < o.runs); n++ {
			seed := o.seed
			for seed == 0 || o.seed == 0 && !o.selects(seed) {
				seed = rand.Uint64()
			}
			if !yield(seed) || o.seed != 0 {
				return
			}
		}
	}
}

func run(ctx context.Context, o options) error {
	if o.mutants {
		return findMutants(ctx, flag.Arg(0))
	}
	fmt.Fprintln(os.Stderr, "starting the servers …")
	h, err := open(ctx)
	if err != nil {
		return err
	}
	t := newTable()
	err = errors.Join(h.runSeries(ctx, o, t), h.last(ctx, t))
	fmt.Print(t)
	if failed := t.failure(); err == nil && failed != nil {
		err = fmt.Errorf("%w; the servers' logs are kept in %s", failed, h.KeepLogs())
	}
	return errors.Join(err, h.close())
}
