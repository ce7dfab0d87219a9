// Package accountset is the Go type of the AccountSet CRD, whose schema is in deploy/crds/accountsets.yaml.
package accountset

import (
	"context"
	"encoding/json"
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
)

// Resource is where AccountSets are served.
var Resource = schema.GroupVersionResource{Group: "mintlog.github.io", Version: "v1alpha1", Resource: "accountsets"}

// An AccountSet declares the logins of one database or service.
type AccountSet struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`

	Spec   Spec   `json:"spec"`
	Status Status `json:"status,omitzero"`
}

// A Spec has the accounts and their kind.
type Spec struct {
	Kind  string         `json:"kind"`
	Users map[string]any `json:"users,omitempty"` // by login, each with an empty object
}

// A Status is what the accounts controller and the applier last observed.
type Status struct {
	ObservedGeneration int64              `json:"observedGeneration"`
	Accounts           int                `json:"accounts"`
	Conditions         []metav1.Condition `json:"conditions"`

	Passwords map[string]Password `json:"passwords,omitempty"` // by the account's part of the credential's name
}

// ApplierStatus is the name by which a definition selects Status.Passwords as its engine status.
const ApplierStatus = "applier"

// A Password is the applier's report on the password that it last read from an account Secret.
type Password struct {
	ID       string `json:"id"` // of its ledger entry, or the Secret's resourceVersion if it has none
	Revision int64  `json:"revision,omitempty"`
	Applied  bool   `json:"applied"`
	// Error is why it is not applied or, if it is, why the last check has failed.
	Error string `json:"error,omitempty"`
	// Unverifiable means that the server does not show which password it holds.
	Unverifiable bool `json:"unverifiable,omitempty"`
	// RepairedAt is when the database last held another password, in RFC 3339.
	RepairedAt string `json:"repairedAt,omitempty"`
}

// New returns an AccountSet with these logins.
func New(namespace, name, kind string, logins ...string) *AccountSet {
	set := &AccountSet{Spec: Spec{Kind: kind, Users: map[string]any{}}}
	set.APIVersion, set.Kind = Resource.GroupVersion().String(), "AccountSet"
	set.Namespace, set.Name = namespace, name
	for _, login := range logins {
		set.Spec.Users[login] = map[string]any{}
	}
	return set
}

// FromUnstructured converts an object from the server. An invalid status, which the controller rewrites, is incomplete.
func FromUnstructured(object *unstructured.Unstructured) *AccountSet {
	set := &AccountSet{}
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, set) // the status is converted last
	return set
}

// Unstructured converts the set for a dynamic client.
func (s *AccountSet) Unstructured() *unstructured.Unstructured {
	object, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(s) // it has only JSON types
	return &unstructured.Unstructured{Object: object}
}

// NotReady returns why a login may have no account Secret, and false if every login can be minted.
func (s *AccountSet) NotReady() (reason string, notReady bool) {
	ready := meta.FindStatusCondition(s.Status.Conditions, "Ready")
	if ready == nil {
		return "it has no status yet", true
	}
	return ready.Message, ready.Status != metav1.ConditionTrue
}

// List sends a GET request for the AccountSets of a namespace, or of all if it is empty. Without the CRD there are none.
func List(ctx context.Context, get *rest.Request, namespace string) ([]AccountSet, error) {
	result := get.AbsPath("/apis", Resource.Group, Resource.Version).NamespaceIfScoped(namespace, namespace != "").
		Resource(Resource.Resource).SetHeader("Accept", runtime.ContentTypeJSON).Do(ctx)
	err := result.Error()
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	body, _ := result.Raw()
	var list struct{ Items []AccountSet }
	if json.Unmarshal(body, &list) != nil {
		return nil, errors.New("the server's response is not a list of AccountSets")
	}
	return list.Items, nil
}
