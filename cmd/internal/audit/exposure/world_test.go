package exposure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A sender is a way of authenticating. The flags are the truth that Subject has to find.
type sender struct {
	user, as, session, token string
	isJane, isLeaked         bool
}

var (
	jane    = sender{user: "jane", token: "JTI=1eaced00", isJane: true, isLeaked: true}
	ops     = sender{user: "ops", token: "JTI=0b5"}
	mintlog = sender{user: "system:serviceaccount:mintlog:mint"}
	senders = []sender{
		jane, ops, ops,
		{user: "jane", token: "JTI=5afe", isJane: true},
		{user: "root", as: "jane", isJane: true},
		{user: "jane", as: "ops", token: jane.token, isJane: true, isLeaked: true},
		{user: "root", as: "ops"},
		{user: "role/admin", session: "jane", isJane: true},
		{user: "role/admin", session: "janet"},
	}
	own = attribution.InNamespace("mintlog")
)

// A value is one password, or one content of a Secret.
type value struct {
	known    bool // to the subject
	minted   bool // by the subject
	viaLists bool // known, but only from requests without a name
}

type modelSecret struct {
	value     *value
	exists    bool
	touched   bool // by a request of the subject that names it
	unchanged bool // since the subject last saw it by name
}

type modelAccount struct {
	audit.Account
	exists  bool
	stored  *value
	applied *value // the engine keeps it when the account is deleted
}

type modelWatch struct {
	started event.Event
	mine    bool
}

// A world runs random requests, and keeps both the truth and what the sources would say.
type world struct {
	hasJoinKeys bool
	*rand.Rand
	isSubject func(sender) bool
	now       time.Time
	skew      time.Duration // of the mint server's clock
	events    []event.Event
	secrets   map[object]*modelSecret
	accounts  map[object]*modelAccount
	watches   []modelWatch
	routes    map[object]bool
	targets   map[string]*modelTarget // by namespace
	issued    []sender                // ServiceAccount tokens
	footholds map[[2]string]bool      // by namespace and name
	elsewhere []event.Event           // of another cluster
}

func newWorld(seed uint64, isSubject func(sender) bool) *world {
	w := &world{
		Rand: rand.New(rand.NewPCG(seed, 0)), isSubject: isSubject, now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC),
		secrets: map[object]*modelSecret{}, accounts: map[object]*modelAccount{}, routes: map[object]bool{},
		targets: map[string]*modelTarget{}, footholds: map[[2]string]bool{},
	}
	w.hasJoinKeys = seed%4 > 0
	w.skew = time.Duration(w.IntN(9)-4) * time.Second
	for _, namespace := range []string{"shop", "billing"} {
		w.addTarget(namespace)
		for i := range 2 {
			w.secrets[object{Secret, namespace, fmt.Sprint("s", i)}] = &modelSecret{value: &value{}, exists: true}
			a := &modelAccount{Account: audit.Account{Namespace: namespace, Name: fmt.Sprint("orders.a", i), Hashed: i == 0, Plaintext: i == 1}}
			w.accounts[object{Password, namespace, a.Name}] = a
			w.store(a, ledger.Create, sender{}, &value{})
			a.applied = a.stored
		}
	}
	for range 5 + w.IntN(60) {
		w.now = w.now.Add(pick(w, 50*time.Millisecond, 3*time.Second, time.Hour, time.Hour))
		pick(w, w.step, w.step, w.linkedStep)(pick(w, slices.Concat(senders, w.issued, w.issued)...), pick(w, "shop", "billing"), w.IntN(2))
		for _, watch := range w.watches {
			w.reveal(watch.mine, watch.started.ObjectRef.Namespace, watch.started.ObjectRef.Name)
		}
	}
	return w
}

func pick[T any](w *world, choices ...T) T { return choices[w.IntN(len(choices))] }

func newEvent(s sender, at time.Time, verb string, o event.ObjectRef, code int) event.Event {
	e := event.Event{
		AuditID: "reused", Stage: event.ResponseComplete, Verb: verb, RequestURI: "/", ObjectRef: &o,
		User:           event.User{Username: s.user, Extra: map[string][]string{"authentication.kubernetes.io/credential-id": {s.token}, "sessionName": {s.session}}},
		ResponseStatus: &event.ResponseStatus{Code: code}, Annotations: map[string]string{event.DecisionAnnotation: "allow"},
		RequestReceivedTimestamp: at, StageTimestamp: at.Add(10 * time.Millisecond),
	}
	if s.as != "" {
		e.ImpersonatedUser = &event.User{Username: s.as}
	}
	return e
}

func secretRef(namespace, name string) event.ObjectRef {
	return event.ObjectRef{Resource: "secrets", Namespace: namespace, Name: name}
}

func credentialRef(namespace, name, subresource string) event.ObjectRef {
	return event.ObjectRef{APIGroup: event.Group, Resource: event.Resource, Subresource: subresource, Namespace: namespace, Name: name}
}

// log records a request, sometimes with its first stage, and returns its final event.
func (w *world) log(s sender, verb string, o event.ObjectRef, code int, uri string) *event.Event {
	e := newEvent(s, w.now, verb, o, code)
	if e.RequestURI += uri; o.APIGroup == event.Group || s == mintlog { // the mint server refuses a reused ID
		e.AuditID = w.now.String()
	}
	if w.IntN(3) == 0 {
		first := e
		first.Stage, first.StageTimestamp, first.ImpersonatedUser, first.ResponseStatus, first.Annotations = event.RequestReceived, w.now, nil, nil, nil
		w.events = append(w.events, first)
	}
	w.events = append(w.events, e)
	return &w.events[len(w.events)-1]
}

func (w *world) step(s sender, namespace string, i int) {
	name := fmt.Sprint("s", i)
	mine, secret, a := w.isSubject(s), w.secrets[object{Secret, namespace, name}], w.accounts[object{Password, namespace, fmt.Sprint("orders.a", i)}]
	accountSecret := secretRef(namespace, a.Name+event.AccountSecretSuffix)
	switch step := w.IntN(22); {
	case step < 5:
		w.request(s, a, pick(w, ledger.Mint, ledger.Mint, ledger.Revoke))
	case step == 5 && a.exists:
		w.log(s, "update", accountSecret, 200, "")
		a.stored, a.OutOfBand = &value{known: mine}, true
		a.Writers = append(a.Writers, attribution.Actor{User: s.user, ActingAs: s.as})
	case step == 6 && a.exists:
		w.log(s, "delete", accountSecret, 200, "")
		a.exists, a.Entries = false, nil
	case step < 8 && !a.exists && w.IntN(2) == 0:
		w.log(s, "create", accountSecret, 201, "").Annotations[event.MigrationAnnotation] = "true"
		w.store(a, ledger.Migrate, sender{}, &value{known: true}) // anyone may know it
	case step < 8 && !a.exists:
		w.log(mintlog, "create", accountSecret, 201, "")
		w.store(a, ledger.Create, sender{}, &value{})
	case step == 8 && a.exists:
		w.log(s, "get", accountSecret, 200, "")
		w.reveal(mine, namespace, accountSecret.Name)
	case step < 12 && secret.exists:
		verb := pick(w, "get", "get", "patch")
		w.log(s, verb, secretRef(namespace, name), 200, "?dryRun=All")
		w.reveal(mine, namespace, name)
	case step < 15:
		verb := pick(w, "update", "patch")
		if !secret.exists {
			verb = "create"
		}
		w.log(s, verb, secretRef(namespace, name), 200, "")
		secret.value, secret.exists, secret.unchanged = pick(w, secret.value, &value{}), true, false
		w.reveal(mine, namespace, name)
	case step == 15 && secret.exists:
		w.log(s, "delete", secretRef(namespace, name), 200, "")
		w.reveal(mine, namespace, name) // if it has finalizers
		secret.exists, secret.unchanged = false, false
	case step == 16:
		namespace = pick(w, namespace, namespace, "")
		w.log(s, "list", secretRef(namespace, ""), 200, "")
		w.reveal(mine, namespace, "")
	case step == 17:
		e := w.log(s, "watch", secretRef(namespace, pick(w, name, "", accountSecret.Name)), 200, "")
		e.Stage = "ResponseStarted"
		w.watches = append(w.watches, modelWatch{*e, mine})
	case step < 20 && len(w.watches) > 0:
		e := w.watches[0].started
		e.Stage, e.StageTimestamp = event.ResponseComplete, w.now
		w.events, w.watches = append(w.events, e), w.watches[1:]
	case step == 20:
		w.log(s, pick(w, "get", "create"), event.ObjectRef{Resource: "pods", Subresource: "exec", Namespace: namespace, Name: name}, 101, "?dryRun=All")
		if mine {
			w.routes[object{Pod, namespace, name}] = true
		}
	default:
		w.log(s, pick(w, "get", "update", "delete"), secretRef(namespace, name), pick(w, 403, 404, 409), "")
	}
	if a.exists && w.IntN(4) > 0 {
		a.applied = a.stored
	}
}

// request mints or revokes. A client can have a 503 logged and still receive the password.
func (w *world) request(s sender, a *modelAccount, operation ledger.Operation) {
	o := credentialRef(a.Namespace, a.Name, map[ledger.Operation]string{ledger.Mint: "mint", ledger.Revoke: "revoke"}[operation])
	if w.IntN(4) == 0 || !a.exists {
		code := pick(w, 201, 403, 503)
		w.log(s, "create", o, code, map[int]string{201: "?dryRun=All"}[code])
		return
	}
	w.log(s, "create", o, pick(w, 201, 201, 201, 503), "")
	if w.IntN(5) > 0 { // the commit may be in another kube-apiserver's log
		w.log(mintlog, "update", secretRef(a.Namespace, a.Name+event.AccountSecretSuffix), 200, "")
	}
	got := operation == ledger.Mint && w.isSubject(s)
	w.store(a, operation, pick(w, s, s, s, s, sender{}), &value{known: got, minted: got})
}

func (w *world) store(a *modelAccount, operation ledger.Operation, by sender, v *value) {
	o := audit.Entry{Entry: coverage.Entry{Operation: operation, At: w.now.Add(w.skew + 5*time.Millisecond), By: by.user}}
	if o.ID = w.now.String(); w.hasJoinKeys {
		o.JoinKey = match.JoinKey(o.ID, w.now.String())
	}
	if by.as != "" {
		o.By, o.ImpersonatedBy = by.as, by.user
	}
	a.Entries = slices.Insert(a.Entries, 0, o)
	a.Partial = len(a.Entries) > 3 || a.Partial && a.exists // a short history makes truncation common
	a.Entries = a.Entries[:min(len(a.Entries), 3)]
	a.exists, a.stored, a.OutOfBand, a.Writers = true, v, false, nil
}

// reveal shows the subject the Secrets that a request selects.
func (w *world) reveal(mine bool, namespace, name string) {
	selects := func(key object, secret string) bool {
		return mine && (namespace == "" || namespace == key.namespace) && (name == "" || name == secret)
	}
	for key, s := range w.secrets {
		if selects(key, key.name) && name != "" {
			s.touched, s.unchanged = true, true
		}
		if selects(key, key.name) && s.exists {
			s.value.known, s.value.viaLists = true, name == "" && (!s.value.known || s.value.viaLists)
		}
	}
	for namespace, t := range w.targets {
		if selects(object{Secret, namespace, targetName}, targetName) && t.value != nil {
			t.value.known, t.value.viaLists = true, name == "" && (!t.value.known || t.value.viaLists)
		}
	}
	for key, a := range w.accounts {
		if selects(key, key.name+event.AccountSecretSuffix) && a.exists && a.Plaintext {
			a.stored.known, a.stored.viaLists = true, name == "" && (!a.stored.known || a.stored.viaLists)
		}
	}
}

func (w *world) view() (accounts []*audit.Account) {
	for _, a := range w.accounts {
		if a.NotApplied = a.applied != a.stored; a.exists {
			accounts = append(accounts, &a.Account)
		}
	}
	for _, t := range w.targets {
		accounts = append(accounts, &t.logins[0].Account, &t.logins[1].Account)
	}
	return accounts
}
