package planner

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file simulates a cluster. Its types are comparable values, so that a state is copied by assignment.

var (
	usernames   = [2]string{"blue", "green"}
	credentials = [2]string{"db.blue", "db.green"}
	operationID = func() (ids [2][64]string) {
		for l := range ids {
			for revision := 1; revision < len(ids[l]); revision++ {
				ids[l][revision] = fmt.Sprintf("%s%02d", usernames[l], revision)
			}
		}
		return ids
	}()
)

func second(n int8) time.Time { return time.Unix(1000+int64(n), 0) }

// A secretValue is a username and a password.
type secretValue struct {
	present         bool
	login, revision int8 // login is thirdLogin for a user that mintlog does not manage
}

const thirdLogin = 2

func (v secretValue) username() string {
	switch {
	case !v.present:
		return ""
	case v.login == thirdLogin:
		return "app"
	}
	return usernames[v.login]
}

// An account with revision 0 predates mintlog.
type account struct {
	revision, at               int8
	usable, revoked, unapplied bool
}

type podKind int8

const (
	noPod podKind = iota
	environmentPod
	mountPod
	initEnvironmentPod // only an init container reads it, and the pod is declared
	initMountPod       // an init container copies the files
	reloadingPod       // declared
	jobPod
	pendingPod
)

var podKinds = [...]struct {
	name     string
	access   Access
	declared bool
}{
	environmentPod: {"environment", Pinned, false}, mountPod: {"mount", Mounted, false},
	initEnvironmentPod: {"declared init container", Pinned, true}, initMountPod: {"init container with a mount", Mounted, false},
	reloadingPod: {"declared reloading", Mounted, true}, jobPod: {"Job", Pinned, false}, pendingPod: {"Pending", Pinned, false},
}

const (
	orders, reports, noWorkload = 0, 1, 2
	// The slots of the pods: the Deployment orders has one and a terminating one, and the third is of any kind.
	currentPod, terminatingPod, extraPod = 0, 1, 2
)

var workloadNames = [2]string{"deployment/orders", "statefulset/reports"}

type pod struct {
	kind     podKind
	workload int8
	serial   int8
	started  int8
	holds    secretValue
	token    string
	harmless bool // it started after a switch had exited with code 0, and the Secret has not been written since
}

var podNames = func() (names [64]string) {
	for i := range names {
		names[i] = fmt.Sprint("p", i)
	}
	return names
}()

type secret struct {
	record     *Record // interned, never nil
	value      secretValue
	writtenAt  int8
	written    secretValue // what the digest of the record matches
	saved      secretValue // the rollback
	rollback   *Rollback
	editedLast bool // the last writer of the password was not a switch
}

// A cluster is everything that a run can read.
type cluster struct {
	secret    secret
	accounts  [2]account
	pods      [3]pod
	templates [2]string
	stuck     bool // the rollout of orders cannot start a pod
	// outsider is the login of a connected client that Kubernetes cannot see. It never rereads the Secret by itself.
	outsider secretValue
	blind    bool // queries for connections fail
}

type world struct {
	cluster
	ordersKind podKind
	clock      int8        // the second in which a pod would start. The Secret is written in the next even one
	serial     int8        // of the last pod
	older      secretValue // the Secret's data before the last switch
	succeeded  bool        // the run that wrote the Secret has exited with code 0
	everHeld   [2]bool
	handFilled bool    // the Secret's data came without a record, so only a login check can tell whether it works
	vouched    [2]int8 // the revision that --idle confirmed, plus 1
	promised   [2]int8 // the revision that a run was going to revoke when it restarted a workload, plus 1
	runs       [2]process
}

type recordKey struct {
	active, previous, claimed Password
	writtenAt, previousSince  int64
	text                      [5]string
	flags                     [4]bool
}

var (
	records   = map[recordKey]*Record{}
	rollbacks = map[Rollback]*Rollback{}
)

func intern(r Record) *Record {
	key := recordKey{r.Active, r.Previous, r.Claim.Replaces, r.WrittenAt.Unix(), r.PreviousSince.Unix(),
		[5]string{r.Digest, r.RestartID, r.Claim.Run, strings.Join(r.Restart, ","), strings.Join(r.Ties, ",")},
		[4]bool{r.TiesListed, r.Revoke, r.Aborted, r.CatchUp}}
	if records[key] == nil {
		records[key] = new(r)
	}
	return records[key]
}

func internRollback(r Rollback) *Rollback {
	if rollbacks[r] == nil {
		rollbacks[r] = &r
	}
	return rollbacks[r]
}

func (c *cluster) works(v secretValue) bool {
	if !v.present || v.login == thirdLogin {
		return v.present
	}
	return c.accounts[v.login].usable && c.accounts[v.login].revision == v.revision
}

func (c *cluster) password(l int) Password {
	a := c.accounts[l]
	p := Password{Credential: credentials[l], Username: usernames[l], ID: operationID[l][a.revision], Revision: int64(a.revision)}
	if a.revision > 0 {
		p.At = second(a.at)
	}
	return p
}

func (w *world) nextWrite() int8 { return w.secret.writtenAt + 2 }

func (w *world) change(l int, usable bool) {
	w.accounts[l] = account{revision: w.accounts[l].revision + 1, at: w.nextWrite(), usable: usable, revoked: !usable, unapplied: true}
}

// setValue writes the Secret's data. Pods that reload follow at once.
func (w *world) setValue(v secretValue) {
	w.secret.value, w.secret.writtenAt = v, w.nextWrite()
	w.clock, w.succeeded = w.secret.writtenAt, false
	for i := range w.pods {
		w.pods[i].harmless = false
	}
	if v.present && v.login != thirdLogin {
		w.everHeld[v.login] = true
	}
}

// startPod starts a pod in the current second, or in the one after the last write.
func (w *world) startPod(slot int, kind podKind, workload int8, token string, sameSecond bool) {
	if !sameSecond {
		w.clock = max(w.clock, w.secret.writtenAt+1)
	}
	w.serial++
	p := pod{kind: kind, workload: workload, serial: w.serial, started: w.clock, token: token, harmless: w.succeeded}
	if kind != pendingPod && !podKinds[kind].declared {
		p.holds = w.secret.value
	}
	w.pods[slot] = p
}

// progress lets the engine or a controller take one step, and reports whether one could.
func (w *world) progress() bool {
	current, extra := w.pods[currentPod], w.pods[extraPod]
	canStart := w.secret.value.present
	switch {
	case w.accounts[0].unapplied || w.accounts[1].unapplied:
		w.accounts[0].unapplied, w.accounts[1].unapplied = false, false
	case w.pods[terminatingPod].kind != noPod:
		w.pods[terminatingPod] = pod{}
	case canStart && !w.stuck && (current.kind == noPod || current.token != w.templates[orders]):
		w.pods[terminatingPod] = current
		w.startPod(currentPod, w.ordersKind, orders, w.templates[orders], false)
	case canStart && extra.kind != noPod && extra.workload == reports && extra.token != w.templates[reports]:
		w.startPod(extraPod, extra.kind, reports, w.templates[reports], false)
	default:
		return false
	}
	return true
}

// sessions is what the database says about a login.
func (c *cluster) sessions(l int) *Sessions {
	switch {
	case c.blind:
		return &Sessions{Unknown: "the query has failed"}
	case c.outsider.present && int(c.outsider.login) == l:
		return &Sessions{Open: "a connection"}
	}
	return &Sessions{}
}

// observe translates the cluster as package rotation translates Kubernetes objects.
func (c *cluster) observe(request *Request, o *Observation) {
	s := &c.secret
	*o = Observation{Now: second(100), Pods: o.Pods[:0], Workloads: o.Workloads[:0]}
	t := &o.Target
	*t = Target{Record: *s.record, Username: s.value.username(), HasPassword: s.value.present, Rollback: s.rollback}
	if s.value.present {
		t.PasswordAt = second(s.writtenAt)
	}
	if t.Written() && t.WrittenAt.IsZero() {
		t.WrittenAt = second(s.writtenAt)
	}
	if t.Active.Credential != "" {
		t.Modified = t.Active.Username != t.Username || t.Digest != "" && s.written != s.value
		if t.Digest == "" && s.editedLast {
			t.Doubt = "its password was last written by another program"
		}
	}
	for l, a := range c.accounts {
		o.Logins[l] = Login{Password: c.password(l), Issued: a.usable, MayBeInUse: a.usable, Minted: a.usable && a.revision > 0, Revoked: a.revoked}
		if a.unapplied {
			o.Logins[l].Unapplied = "not applied"
		}
	}
	for slot, p := range c.pods {
		if p.kind == noPod {
			continue
		}
		kind := podKinds[p.kind]
		seen := Pod{Name: podNames[p.serial], Access: kind.access, Declared: kind.declared, Token: p.token, Started: second(p.started),
			Unscheduled: p.kind == pendingPod, Terminating: slot == terminatingPod}
		if kind.access == Pinned {
			seen.LastRead = seen.Started
		}
		if p.workload != noWorkload {
			seen.Owner, seen.Restartable = workloadNames[p.workload], true
		} else if p.kind == jobPod {
			seen.Owner = "job/export"
		}
		o.Pods = append(o.Pods, seen)
	}
	for _, name := range request.Workloads(&t.Record, o.Pods) {
		i := slices.Index(workloadNames[:], name)
		workload := Workload{Name: name, Token: c.templates[i], Reads: true}
		if current := c.pods[currentPod]; i == orders && (current.kind == noPod || current.token != workload.Token) {
			workload.Rollout = "the rollout is incomplete"
		}
		o.Workloads = append(o.Workloads, workload)
	}
}
