package exposure

import (
	"fmt"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

const targetName = "orders-db"

var loginNames = [2]string{"db.blue", "db.green"}

// A modelTarget is a Secret that switch writes, with its two logins.
type modelTarget struct {
	logins [2]*modelAccount
	active int
	value  *value // nil until the first switch
}

func (w *world) addTarget(namespace string) {
	t := &modelTarget{}
	for i, name := range loginNames {
		t.logins[i] = &modelAccount{Account: audit.Account{Namespace: namespace, Name: name, Hashed: true}}
		w.store(t.logins[i], ledger.Create, sender{}, &value{})
		t.logins[i].applied = t.logins[i].stored
	}
	w.targets[namespace] = t
}

// linkedStep draws a request whose meaning depends on other requests, or that is not about Secrets.
func (w *world) linkedStep(s sender, namespace string, i int) {
	mine, name := w.isSubject(s), fmt.Sprint("s", i)
	switch w.IntN(8) {
	case 0, 1:
		w.switchLogins(s, namespace)
	case 2:
		if w.targets[namespace].value != nil {
			w.log(s, "get", secretRef(namespace, targetName), 200, "")
			w.reveal(mine, namespace, targetName)
		}
	case 3:
		id := fmt.Sprintf("JTI=%08x", w.Uint32())
		ref := event.ObjectRef{Resource: "serviceaccounts", Subresource: "token", Namespace: namespace, Name: "robot"}
		w.log(s, "create", ref, 201, "").Annotations[event.IssuedCredentialAnnotation] = id
		w.issued = append(w.issued, sender{user: "system:serviceaccount:" + namespace + ":robot", token: id, isJane: s.isJane, isLeaked: s.isLeaked})
		w.leave(mine, namespace, ref.Name)
	case 4:
		if w.secrets[object{Secret, namespace, name}].exists {
			w.log(s, "patch", secretRef(namespace, name), 200, "?fieldManager="+pick(w, "kubectl-label", "kubectl-annotate"))
			w.reveal(mine, namespace, name)
		}
	case 5:
		ref := event.ObjectRef{APIGroup: "example.org", Resource: pick(w, "widgets", "gadgets"), Namespace: namespace, Name: fmt.Sprint("w", i)}
		ref.Subresource = pick(w, "", "console")
		verb, code := pick(w, "create", "patch", "get"), pick(w, 200, 200, 403)
		w.log(s, verb, ref, code, "")
		w.leave(mine && code == 200 && (verb != "get" || ref.Subresource != ""), namespace, ref.Name)
	case 6:
		w.elsewhere = append(w.elsewhere, newEvent(ops, w.now, "update", secretRef(namespace, name), 200))
	default:
		w.log(s, "list", event.ObjectRef{Resource: "pods", Namespace: namespace}, 200, "")
	}
}

// leave records an object through which the subject may get back in.
func (w *world) leave(mine bool, namespace, name string) {
	if mine {
		w.footholds[[2]string{namespace, name}] = true
	}
}

// switchLogins sends the requests of kubectl credentials switch. A run can be killed after its mint, and can revoke or abort.
func (w *world) switchLogins(s sender, namespace string) {
	t, mine := w.targets[namespace], w.isSubject(s)
	send := func(verb string, o event.ObjectRef, code int, uri string) {
		w.now = w.now.Add(100 * time.Millisecond)
		e := w.log(s, verb, o, code, uri)
		if e.UserAgent = "kubectl-credentials/0.5.0"; o.Subresource == "mint" && w.IntN(2) == 0 {
			e.UserAgent += " switch-target/" + targetName
		}
	}
	write := func(verb string) {
		send(verb, secretRef(namespace, targetName), 200, "?fieldManager=mintlog-switch")
		w.reveal(mine, namespace, targetName)
	}
	change := func(a *modelAccount, operation ledger.Operation, subresource string) {
		send("create", credentialRef(namespace, a.Name, subresource), 201, "")
		got := mine && operation == ledger.Mint
		w.store(a, operation, s, &value{known: got, minted: got})
		a.applied = a.stored
	}
	for _, name := range loginNames {
		send("get", credentialRef(namespace, name, ""), 200, "")
	}
	if t.value == nil {
		t.value = &value{}
		write("create")
	} else {
		write("update")
	}
	previous, previousValue, next := t.active, t.value, 1-t.active
	change(t.logins[next], ledger.Mint, "mint")
	ending := pick(w, "killed", "revoked", "aborted", "plain", "plain")
	if ending == "killed" {
		return
	}
	t.active, t.value = next, t.logins[next].stored
	write("update")
	switch ending {
	case "revoked":
		change(t.logins[previous], ledger.Revoke, "revoke")
		write("update")
	case "aborted":
		t.active, t.value = previous, previousValue
		write("update")
	}
}
