package exposure

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A route is a request that is not for a Secret, and may lead to one or outlast the subject's access.
type route struct {
	object
	access string
	reason string // empty unless it is a known route
}

func resourceOf(o *event.ObjectRef) string {
	return strings.TrimSuffix(o.Resource+"."+o.APIGroup, ".")
}

// isConnection takes an unknown subresource for a connection, because a WebSocket has the verb get.
func isConnection(e *event.Event) bool {
	subresource := e.ObjectRef.Subresource
	if slices.Contains([]string{"exec", "attach", "portforward", "proxy"}, subresource) {
		return true
	}
	return audit.IsRead(e.Verb) && !slices.Contains([]string{"", "status", "scale", "log", "ephemeralcontainers"}, subresource)
}

// wasRefused does not use Outcome, which takes the 101 of a connection for a refusal if a shipper has dropped the decision.
func wasRefused(e *event.Event) bool {
	return e.Decision() == "forbid" || e.ResponseStatus != nil && e.ResponseStatus.Code/100 == 4
}

// isReview reports whether a request only asks about an identity or its permissions.
func isReview(o *event.ObjectRef) bool {
	return o.APIGroup == "authentication.k8s.io" || o.APIGroup == "authorization.k8s.io"
}

// tenantSecrets is the resource through which Cozystack's tenants read Secrets.
const tenantSecrets = "tenantsecrets.core.cozystack.io"

// isHarmless is the list in the reference. It must not depend on the stage of a request.
func isHarmless(e *event.Event) bool {
	o := e.ObjectRef
	switch resource := resourceOf(o); {
	case resource == "secrets", resource == tenantSecrets, isConnection(e):
		return false
	case audit.IsRead(e.Verb), e.DryRun() && o.Subresource == "": // a subresource can ignore dryRun, as serviceaccounts/token does
		return true
	case isReview(o):
		return true
	case resource == "events", resource == "events.events.k8s.io", resource == "leases.coordination.k8s.io":
		return true
	case resource == "pods":
		return o.Subresource == "eviction" || strings.HasPrefix(e.Verb, "delete")
	}
	return o.Subresource == "scale"
}

const reachesSecrets = "reaches the pod's Secrets"

var pastTense = map[string]string{"create": "created", "update": "changed", "patch": "changed", "delete": "deleted", "deletecollection": "deleted"}

// routeOf describes a request that is not harmless.
func routeOf(e *event.Event) route {
	o, resource := e.ObjectRef, resourceOf(e.ObjectRef)
	r := route{object: object{Object, o.Namespace, strings.TrimSuffix(resource+"/"+o.Name, "/")}, access: cmp.Or(o.Subresource, pastTense[e.Verb], e.Verb)}
	if appliedNew := e.Verb == "patch" && e.ResponseStatus != nil && e.ResponseStatus.Code == 201; appliedNew {
		r.access = "created"
	}
	switch resource {
	case "pods":
		r.kind, r.name = Pod, o.Name
	case "serviceaccounts":
		r.kind, r.name = ServiceAccount, o.Name
	case "namespaces":
		r.namespace = o.Name
	}
	switch {
	case r.kind == Pod && r.access == "ephemeralcontainers":
		r.access = "debugged"
		fallthrough
	case r.kind == Pod && slices.Contains([]string{"exec", "attach", "created"}, r.access):
		r.reason = reachesSecrets
	case resource == tenantSecrets:
		r.reason = "returns the values of Secrets"
	case resource == "nodes" && r.access == "proxy":
		r.reason = "reaches every pod on the node"
	case r.access == "portforward", r.access == "proxy":
		r.reason = "reaches its ports"
	case r.kind == ServiceAccount && r.access == "token":
		r.reason = "the token works until it expires"
	case r.access == "deleted":
	case resource == "certificatesigningrequests.certificates.k8s.io":
		r.reason = "a certificate cannot be revoked"
	case o.APIGroup == "rbac.authorization.k8s.io":
		r.reason = "may grant access to another name"
	}
	return r
}

// commandOf returns the command of an exec, also of one through a node's proxy.
func commandOf(e *event.Event) []string {
	if !isConnection(e) {
		return nil
	}
	return audit.Parameters(e)["command"]
}

func isMintOrRevoke(e *event.Event) bool {
	_, ok := attribution.Request(e)
	return ok
}
