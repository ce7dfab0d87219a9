// Package auditlog makes the events of which tests need many: of kube-apiserver's audit log, as ingest reads them.
package auditlog

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// MintServer is who writes the Secrets.
const MintServer = "system:serviceaccount:mintlog:mint"

// Request is a successful mint that took 8 ms. It has no audit ID and none of the optional fields.
func Request(namespace, credential, user string, received time.Time) event.Event {
	return event.Event{
		Stage: event.ResponseComplete, Verb: "create", User: event.User{Username: user},
		RequestURI: "/apis/credentials.cozystack.io/v1alpha1/namespaces/" + namespace + "/credentials/" + credential + "/mint",
		ObjectRef: &event.ObjectRef{
			APIGroup: event.Group, APIVersion: "v1alpha1", Resource: event.Resource, Subresource: "mint", Namespace: namespace, Name: credential,
		},
		ResponseStatus: &event.ResponseStatus{Code: 201}, Annotations: map[string]string{event.DecisionAnnotation: "allow"},
		RequestReceivedTimestamp: received, StageTimestamp: received.Add(8 * time.Millisecond),
	}
}

// With applies the changes that are not nil to an event.
func With(e event.Event, changes ...func(*event.Event)) event.Event {
	for _, change := range changes {
		if change != nil {
			change(&e)
		}
	}
	return e
}

// Mint is the n-th mint of an account: jane's, that was done, in the n-th millisecond from start.
func Mint(start time.Time, n int) event.Event {
	e := Request("tenant-acme", "postgres-orders.app", "jane", start.UTC().Truncate(time.Millisecond).Add(time.Duration(n)*time.Millisecond+123*time.Microsecond))
	e.AuditID, e.Source = fmt.Sprintf("00000000-0000-4000-8000-%012d", n), "file:audit.log"
	e.RequestURI += "?timeout=30s"
	e.User.UID, e.User.Groups = "7", []string{"tenant-acme-admin", "system:authenticated"}
	e.User.Extra = map[string][]string{"authentication.kubernetes.io/credential-id": {"X509SHA256=0f"}}
	e.SourceIPs, e.UserAgent = []string{"10.0.0.7", "127.0.0.1"}, "kubectl-credentials/1"
	e.Annotations["authorization.k8s.io/reason"] = `RBAC: allowed by RoleBinding "x"`
	return e
}

// Mints are those from one to before another.
func Mints(start time.Time, from, to int) []event.Event {
	var list []event.Event
	for n := from; n < to; n++ {
		list = append(list, Mint(start, n))
	}
	return list
}

// Received is the event of a request's reception.
func Received(e event.Event) event.Event {
	e.Stage, e.Annotations, e.ResponseStatus, e.ImpersonatedUser = event.RequestReceived, nil, nil, nil
	e.StageTimestamp = e.RequestReceivedTimestamp
	return e
}

// Refused is that of a request which its user was not allowed.
func Refused(e event.Event) event.Event {
	e.ResponseStatus, e.Annotations = &event.ResponseStatus{Code: 403}, map[string]string{event.DecisionAnnotation: "forbid"}
	return e
}

// At moves an event in time.
func At(e event.Event, received time.Time) event.Event {
	e.StageTimestamp = received.Add(e.StageTimestamp.Sub(e.RequestReceivedTimestamp))
	e.RequestReceivedTimestamp = received
	return e
}

// Write is somebody's write of the Secret that a request is about, under its audit id.
func Write(of event.Event, after time.Duration, user, verb string) event.Event {
	namespace, credential := of.Account()
	w := At(of, of.RequestReceivedTimestamp.Add(after))
	w.Verb, w.RequestURI = verb, "/api/v1/namespaces/"+namespace+"/secrets/"+credential+".account"
	w.User, w.ImpersonatedUser = event.User{Username: user}, nil
	w.ObjectRef = &event.ObjectRef{APIVersion: "v1", Resource: "secrets", Namespace: namespace, Name: credential + ".account", UID: "uid-" + credential}
	w.Stage, w.ResponseStatus = event.ResponseComplete, &event.ResponseStatus{Code: 200}
	w.Annotations = map[string]string{event.DecisionAnnotation: "allow"}
	return w
}

// Commit is the mint server's update of the Secret for a request.
func Commit(of event.Event, after time.Duration) event.Event {
	commit := Write(of, after, MintServer, "update")
	operation, _ := of.Operation()
	commit.RequestURI += "?" + match.CallerParameter + "=" + match.CallerDigest(of.AuditID, operation, of.EffectiveUser())
	commit.RequestURI += "&" + match.SenderParameter + "=" + match.SenderDigest(of.AuditID, *cmp.Or(of.ImpersonatedUser, &of.User), of.SourceIPs)
	return commit
}

// Identities tell events apart.
func Identities(list []event.Event) []string {
	ids := make([]string, len(list))
	for i := range list {
		ids[i] = list[i].Identity()
	}
	return ids
}

// ToCozystack sends a request to Cozystack's own API instead.
func ToCozystack(e event.Event) event.Event {
	const group = "core.cozystack.io"
	object := *e.ObjectRef
	object.APIGroup = group
	e.ObjectRef, e.RequestURI = &object, strings.Replace(e.RequestURI, event.Group, group, 1)
	return e
}

// CozystackWrite is the update that Cozystack's API makes for a request. It has an audit ID of its own.
func CozystackWrite(of event.Event, after time.Duration) event.Event {
	w := Write(of, after, cozystack.DefaultUsers.API, "update")
	w.AuditID, w.StageTimestamp = fmt.Sprintf("write-%s-%d", of.AuditID, after), w.RequestReceivedTimestamp.Add(time.Millisecond)
	return w
}
