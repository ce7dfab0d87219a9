package planner

import (
	"fmt"
	"hash/maphash"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

// TestModel tries every sequence of moves up to a depth, from each initial state, and checks these invariants:
//
//  1. No run takes a working login from a pod that holds it, unless the user asked for that. With --wait-for-sessions, the
//     same holds for a connected client that Kubernetes cannot see.
//  2. Exit code 0 means that the Secret's password works, and that everything announced was done.
//  3. A run revokes only a login that this Secret held, or that --leaked names.
//  4. From every state, the remedies that the errors name lead back to health. A login that no longer works blocks nothing.
//  5. A healthy run that is not due writes nothing.
//
// A move is a command, a kill, an event in the cluster, or a change of turn between two runs. The requests of a run cost
// no depth, and a move can come between any two of them. MINTLOG_MODEL_DEPTH adds to each depth.
func TestModel(t *testing.T) {
	extra, _ := strconv.Atoi(os.Getenv("MINTLOG_MODEL_DEPTH"))
	exhaustive := need.Exhaustive(t)
	for _, c := range []*checker{
		{name: "any move before any request", depth: 2 + extra, recoverTo: 2 + extra, everyRequest: true, overlap: true, events: true},
		{name: "two runs that take turns before any write", depth: 3 + extra, recoverTo: 3 + extra, overlap: true},
		{name: "events between runs that are killed at any write", depth: 4 + extra, recoverTo: 3 + extra, events: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !exhaustive {
				c.depth /= 2
			}
			c.violations, c.seed, c.recovered = map[string]string{}, maphash.MakeSeed(), map[uint64]bool{}
			for depth := 1; depth <= c.depth && (len(c.violations) == 0 || reportAll); depth++ { // so that the first trace is a shortest one
				c.visited = map[uint64]int8{}
				for _, initial := range initialStates() {
					c.trace = []traceEntry{{move: initial.name}}
					c.explore(initial.world, 0, depth)
				}
				t.Logf("depth %d: %d states, %d requests, %d recoveries", depth, len(c.visited), c.requests, len(c.recovered))
			}
			for _, violation := range slices.Sorted(maps.Keys(c.violations)) {
				t.Errorf("invariant %s\n%s", violation, c.violations[violation])
			}
		})
	}
}

// reportAll keeps searching after the first violation.
var reportAll = os.Getenv("MINTLOG_MODEL_ALL") != ""

type namedWorld struct {
	name string
	world
}

func initialStates() []namedWorld {
	base := world{ordersKind: environmentPod}
	base.secret.record = intern(Record{})
	base.accounts = [2]account{{revision: 2, usable: true}, {revision: 1}}
	filled := func(w world, v secretValue) world {
		w.setValue(v)
		w.handFilled, w.secret.editedLast = true, true
		w.progress()
		return w
	}
	after := func(w world, request Request) world {
		request.Secret = "db"
		w.launch(0, &request)
		for !w.request(0).exited {
		}
		return w
	}
	blue, restart := secretValue{true, 0, 2}, Request{Restart: workloadNames[:1]}
	hostOnly, mounting, legacy := base, base, base
	hostOnly.startPod(currentPod, environmentPod, orders, "", false)
	mounting.ordersKind = mountPod
	legacy.accounts[0].revision = 0
	switched := after(filled(base, blue), restart)
	stuck := func(w world) world {
		w.stuck = true
		w = after(w, restart)
		w.stuck = false
		return w
	}
	// As 0.3.0 and 0.4.0 store an unfinished switch.
	of030, of040 := stuck(switched), stuck(switched)
	r := *of030.secret.record
	of030.secret.record, of030.secret.rollback = intern(Record{Active: r.Active, Previous: r.Previous, Restart: r.Restart}), nil
	of040.secret.record = intern(Record{Active: r.Active, Previous: r.Previous, Restart: r.Restart, Digest: r.Digest, Revoke: true})
	connected := filled(base, blue)
	connected.outsider = blue
	return []namedWorld{
		{"a client that Kubernetes cannot see", connected},
		{"such a client, after a switch without --restart", after(connected, Request{})},
		{"a finished switch", switched},
		{"a switch without --restart, and a Deployment that mounts the Secret", after(filled(mounting, blue), Request{})},
		{"a switch without --restart", after(filled(base, blue), Request{})},
		{"an unfinished switch of 0.4.0", of040},
		{"an unfinished switch of 0.3.0", of030},
		{"a Secret filled by hand with a login that predates mintlog", filled(legacy, secretValue{true, 0, 0})},
		{"a Secret with a third login", filled(base, secretValue{true, thirdLogin, 0})},
		{"a Secret without a login, while blue is used elsewhere", hostOnly},
	}
}

// commands has each valid combination of the flags that the planner sees.
var commands = func() (all []*Request) {
	for _, mode := range []Request{{}, {IfOlder: time.Hour}, {Abort: true}, {Leaked: credentials[0]}, {Leaked: credentials[1]}} {
		for _, restart := range []Request{{}, {Restart: workloadNames[:1]}, {AutoRestart: true}} {
			for _, idle := range []string{"", credentials[0], credentials[1]} {
				for _, strict := range []bool{false, true} {
					if mode.Leaked != "" && (restart.Restarts() || strict) { // it implies both
						continue
					}
					r := mode
					r.Secret, r.Restart, r.AutoRestart, r.Idle, r.StrictPods = "db", restart.Restart, restart.AutoRestart, idle, strict
					waiting := r
					waiting.WaitForSessions = true
					all = append(all, &r, &waiting)
				}
			}
		}
	}
	return all
}()

func (r *Request) flags() string {
	text := "switch"
	for flag, given := range map[string]bool{
		"--restart " + strings.Join(r.Restart, ","): len(r.Restart) > 0, "--restart auto": r.AutoRestart, "--strict-pods": r.StrictPods,
		"--wait-for-sessions": r.WaitForSessions, "--abort": r.Abort, "--if-older 1h": r.IfOlder > 0, "--idle " + r.Idle: r.Idle != "", "--leaked " + r.Leaked: r.Leaked != "",
	} {
		if given {
			text += " " + flag
		}
	}
	return text
}

// An event changes the world, or reports that it cannot happen now.
type event struct {
	name  string
	apply func(*world) bool
}

var events = func() []event {
	all := []event{
		{"a controller or the engine takes a step", (*world).progress},
		{"all rollouts complete", func(w *world) bool {
			steps := 0
			for w.progress() {
				steps++
			}
			return steps > 1
		}},
		{"the rollout of orders gets stuck", func(w *world) bool { was := w.stuck; w.stuck = true; return !was }},
		{"the extra pod ends", func(w *world) bool { was := w.pods[extraPod]; w.pods[extraPod] = pod{}; return was.kind != noPod }},
		{"the Pending pod starts", func(w *world) bool {
			return w.pods[extraPod].kind == pendingPod && w.secret.value.present && w.start(extraPod, environmentPod, noWorkload, false)
		}},
		{"the pod of orders is evicted and replaced at once", func(w *world) bool {
			evicted := w.pods[currentPod]
			if evicted.kind == noPod || w.pods[terminatingPod].kind != noPod || !w.secret.value.present {
				return false
			}
			w.pods[terminatingPod] = evicted
			w.startPod(currentPod, evicted.kind, orders, evicted.token, true)
			return true
		}},
		{"a Job starts in the second of the last write", func(w *world) bool { return w.addExtra(jobPod, noWorkload, true) }},
		{"a Job starts in the second of the next write", func(w *world) bool {
			w.clock = w.nextWrite()
			return w.addExtra(jobPod, noWorkload, true)
		}},
		{"the client outside Kubernetes moves to the Secret's login", func(w *world) bool {
			moves := w.outsider.present && w.secret.value.present && w.outsider != w.secret.value
			w.outsider = w.secret.value
			return moves
		}},
		{"queries for connections start to fail", func(w *world) bool { was := w.blind; w.blind = true; return w.outsider.present && !was }},
		{"the Secret's data is reverted", func(w *world) bool { return w.older.present && w.edit(w.older, true) }},
		{"the Secret is replaced with its older data", func(w *world) bool { return w.older.present && w.edit(w.older, false) }},
		{"the Secret is deleted", func(w *world) bool { return w.edit(secretValue{}, false) }},
	}
	for kind, workload := range []int8{environmentPod: reports, mountPod: noWorkload, initEnvironmentPod: reports, initMountPod: reports,
		reloadingPod: noWorkload, jobPod: noWorkload, pendingPod: noWorkload} {
		if podKind(kind) != noPod {
			all = append(all, event{"a pod starts: " + podKinds[kind].name, func(w *world) bool { return w.addExtra(podKind(kind), workload, false) }})
		}
	}
	for l, name := range usernames {
		for usable, verb := range []string{"revokes ", "mints "} {
			all = append(all, event{"somebody " + verb + name, func(w *world) bool {
				w.change(l, usable == 1)
				w.accounts[l].unapplied = false
				w.disturb(-1, false)
				return true
			}})
		}
	}
	return all
}()

func (w *world) start(slot int, kind podKind, workload int8, sameSecond bool) bool {
	token := ""
	if workload != noWorkload {
		token = w.templates[workload]
	}
	w.startPod(slot, kind, workload, token, sameSecond)
	return true
}

func (w *world) addExtra(kind podKind, workload int8, sameSecond bool) bool {
	return w.pods[extraPod].kind == noPod && w.secret.value.present && w.start(extraPod, kind, workload, sameSecond)
}

func (w *world) edit(v secretValue, keepRecord bool) bool {
	if v == w.secret.value {
		return false
	}
	w.setValue(v)
	w.secret.editedLast, w.promised = true, [2]int8{}
	if !keepRecord {
		w.secret.record, w.secret.rollback, w.secret.saved = intern(Record{}), nil, secretValue{}
	}
	w.handFilled = w.secret.record.Digest == ""
	w.disturb(-1, true)
	for i := range w.runs {
		if p := &w.runs[i]; p.running() && p.editedAt == 0 {
			p.editedAt = w.serial + 1
		}
	}
	return true
}

type traceEntry struct {
	move     string
	command  *Request
	requests int // that the current run had sent since the previous move
}

type checker struct {
	name             string
	depth, recoverTo int  // invariant 4 is checked in the states up to recoverTo, and takes further commands
	everyRequest     bool // moves come before reads too
	overlap          bool // a run can be interrupted by more than a kill
	events           bool

	seed       maphash.Seed
	visited    map[uint64]int8 // the most moves that were left in each state
	recovered  map[uint64]bool
	requests   int
	trace      []traceEntry
	violations map[string]string
}

func (c *checker) report(violation string) {
	if _, known := c.violations[violation]; known {
		return
	}
	var text strings.Builder
	for _, entry := range c.trace {
		if entry.requests > 0 {
			fmt.Fprintf(&text, "    after %d requests:", entry.requests)
		}
		if entry.command != nil {
			entry.move += entry.command.flags()
		}
		fmt.Fprintf(&text, "    %s\n", entry.move)
	}
	c.violations[violation] = text.String()
}

// maxRequests is far more than any run needs.
const maxRequests = 600

// explore lets the run in a slot send its requests, and branches into every move before each of them.
func (c *checker) explore(w world, slot, moves int) {
	for sent := 0; ; sent++ {
		if !w.runs[slot].running() {
			slot = 1 - slot
		}
		p := &w.runs[slot]
		branches := moves > 0 && (c.everyRequest || !p.running() || p.next >= takeStep)
		if branches || p.next == readSecret {
			key := maphash.Comparable(c.seed, w)
			if w.runs[1-slot].running() {
				key += uint64(slot)
			}
			if left, seen := c.visited[key]; seen && int(left) >= moves {
				return
			}
			c.visited[key] = int8(moves)
			if !p.running() && len(c.trace)-1 <= c.recoverTo && !c.recovered[key] {
				c.recovered[key] = true
				c.checkRecovery(w)
			}
		}
		if branches {
			c.branch(&w, slot, moves-1, sent)
		}
		if !p.running() {
			return
		}
		c.requests++
		if result := w.request(slot); result.violation != "" {
			c.report(result.violation)
			return
		}
		if sent > maxRequests {
			c.report("4: a run never ends")
			return
		}
	}
}

func (c *checker) branch(w *world, slot, moves, sent int) {
	try := func(next *world, slot int, entry traceEntry) {
		entry.requests = sent
		c.trace = append(c.trace, entry)
		c.explore(*next, slot, moves)
		c.trace = c.trace[:len(c.trace)-1]
	}
	running, free := w.runs[slot].running(), 0
	if running {
		next := *w
		next.runs[slot] = process{}
		try(&next, slot, traceEntry{move: "the run is killed"})
		if !c.overlap {
			return
		}
		free = 1 - slot
	}
	for _, e := range events {
		if next := *w; c.events && e.apply(&next) {
			next.runs[0].healthy, next.runs[1].healthy = false, false
			try(&next, slot, traceEntry{move: e.name})
		}
	}
	if w.runs[free].running() {
		try(w, free, traceEntry{move: "the other run continues"})
		return
	}
	for _, command := range commands {
		if w.distinguishes(command, running) {
			next := *w
			next.launch(free, command)
			try(&next, free, traceEntry{command: command})
		}
	}
}

// distinguishes reports whether a command can differ from a simpler one, as long as no further pod starts.
func (w *world) distinguishes(command *Request, overlapping bool) bool {
	extra := w.pods[extraPod]
	mounts := w.ordersKind == mountPod || podKinds[extra.kind].access == Mounted
	idle := slices.Index(credentials[:], command.Idle)
	switch {
	case command.StrictPods && !mounts:
	case command.WaitForSessions != w.outsider.present: // without the flag, the client changes nothing
	case command.AutoRestart && (extra.kind == noPod || extra.workload == noWorkload):
	case idle >= 0 && (!w.accounts[idle].usable || command.Abort || overlapping):
	default:
		return true
	}
	return false
}

// checkRecovery is invariant 4: a user who does what each error says gets exit code 0 and a healthy cluster.
func (c *checker) checkRecovery(start world) {
	for _, request := range []Request{{Secret: "db", Restart: workloadNames[:1], StrictPods: true}, {Secret: "db", Leaked: credentials[1]}} {
		depth := len(c.trace)
		request.WaitForSessions = start.outsider.present
		if violation := c.recover(start, request); violation != "" {
			c.report(violation)
		}
		c.trace = c.trace[:depth]
	}
}

func (c *checker) recover(w world, request Request) string {
	for range 8 {
		c.trace = append(c.trace, traceEntry{move: "to recover: ", command: new(request)})
		w.launch(0, new(request))
		var result outcome
		for sent := 0; !result.exited; sent++ {
			if result = w.request(0); result.violation != "" {
				return result.violation
			}
			if sent > maxRequests {
				return "4: a run never ends"
			}
		}
		if result.problem == nil {
			if extra := w.pods[extraPod]; !w.works(extra.holds) && !(request.auto() && extra.workload == reports) {
				w.pods[extraPod] = pod{} // it was locked out before, or the run has named it
			}
			if !w.healthy() {
				return "4: exit code 0, but the cluster is not healthy"
			}
			return ""
		}
		c.trace = append(c.trace, traceEntry{move: "  error: " + result.problem.Text})
		w.follow(result.problem, &request)
	}
	return "4: the remedies do not lead back to health"
}

// follow applies the remedy of a problem.
func (w *world) follow(problem *Problem, request *Request) {
	switch {
	case problem.Idle != "":
		request.Idle = problem.Idle
	case problem.Restart == "auto":
		request.AutoRestart = true
	case problem.Restart != "":
		request.Restart = append(slices.Clone(request.Restart), problem.Restart)
	case problem.Fix != "":
		w.stuck = false
	case problem.Disconnect != "":
		w.outsider, w.blind = secretValue{}, false
	}
	for slot, p := range w.pods {
		if p.kind == noPod || podNames[p.serial] != problem.Pod {
			continue
		}
		w.pods[slot] = pod{}
		if slot != terminatingPod && p.workload != noWorkload && w.secret.value.present {
			w.startPod(slot, p.kind, p.workload, p.token, false)
		}
	}
}

func TestManualHasTheTable(t *testing.T) {
	page, err := os.ReadFile("../../../../../docs/explanation/switch.md")
	require.NoError(t, err)
	var want strings.Builder
	for _, row := range table {
		fmt.Fprintf(&want, "| %s | %s |\n", row.state, row.step)
	}
	require.Contains(t, string(page), "|---|---|\n"+want.String()+"\n")
}
