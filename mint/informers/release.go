package informers

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
)

// The resources that say which applications there are.
var (
	ReleaseResource    = schema.GroupVersionResource{Group: "helm.toolkit.fluxcd.io", Version: "v2", Resource: "helmreleases"}
	DefinitionResource = schema.GroupVersionResource{Group: "cozystack.io", Version: "v1alpha1", Resource: "applicationdefinitions"}
)

// A Release is one application, as its HelmRelease or AccountSet has it.
type Release struct {
	Namespace         string
	Name              string // the HelmRelease's: prefix and application
	UID               types.UID
	ResourceVersion   string
	Kind              string // the application's, by label
	Application       string // the application's name, by label
	Values            map[string]any
	ValuesErr         error     // why the values cannot be read: then nothing is known of its accounts
	CreationTimestamp time.Time // whole seconds of the API server's clock
	Deleting          bool
	Restored          bool   // it came out of a backup: it is older than its CreationTimestamp
	Rotations         string // its mintlog.github.io/rotations annotation

	ValuesFrom []ValuesEntry // those of spec.valuesFrom that bring accounts' stored forms, in order
	Suspended  bool          // Flux leaves it alone
	Deployed   time.Time     // since when what runs has its values, zero if that is not known; whole seconds of Flux's clock
	Behind     bool          // Flux has not brought it the newest values yet, or cannot

	AccountSet *AccountSet // nil for a HelmRelease

	reads *definition.Reads // what of the values is there; nil: all
}

// Identity is what its account Secrets belong to.
func (r *Release) Identity() accountsecret.Application {
	return accountsecret.Application{Namespace: r.Namespace, Release: r.Name, UID: r.UID, Kind: r.Kind, Name: r.Application, AccountSet: r.AccountSet != nil}
}

// Key is that of its HelmRelease.
func (r *Release) Key() types.NamespacedName {
	return types.NamespacedName{Namespace: r.Namespace, Name: r.Name}
}

// same reports whether two states of an application say the same, but for what wakes nobody: whether it is suspended.
func (r *Release) same(other *Release) bool {
	return r.Deployed.Equal(other.Deployed) && slices.Equal(r.ValuesFrom, other.ValuesFrom) &&
		(r.Behind == other.Behind || len(r.ValuesFrom) == 0) && r.Declares(other) && reflect.DeepEqual(r.reads, other.reads)
}

// Declares reports whether two states of an application are of one and declare the same accounts.
func (r *Release) Declares(other *Release) bool {
	return r.UID == other.UID && r.Kind == other.Kind && r.Application == other.Application && r.Deleting == other.Deleting &&
		r.Restored == other.Restored && (r.ValuesErr == nil) == (other.ValuesErr == nil) && reflect.DeepEqual(r.Values, other.Values)
}

// Fits reports whether all that a block reads of the values is there. It is not for a moment after the definition has
// changed: then nothing is known of the accounts.
func (r *Release) Fits(block definition.Block) bool {
	return r.reads == nil || reflect.DeepEqual(*r.reads, block.Reads())
}

// Accounts are the application's accounts by its kind's block, as definition.Block.Accounts has them. Values that cannot
// be read are a source that fails.
func (r *Release) Accounts(ctx context.Context, block definition.Block, webhooks definition.Webhooks, recorded func(segment string) (username string, ok bool)) ([]definition.Account, []definition.Refused, error) {
	declarations, err := r.Declarations(ctx, block, webhooks)
	if err != nil {
		return nil, nil, err
	}
	accounts, refused := declarations.Accounts(recorded)
	return accounts, refused, nil
}

// Declarations evaluates the block's sources for the application, with the errors of Accounts.
func (r *Release) Declarations(ctx context.Context, block definition.Block, webhooks definition.Webhooks) (*definition.Declarations, error) {
	if r.ValuesErr != nil {
		return nil, r.ValuesErr
	}
	if !r.Fits(block) {
		return nil, &definition.WebhookError{Err: errors.New("its definition has just changed, and its values are being reloaded")}
	}
	return block.Declarations(ctx, webhook.Application{
		Namespace: r.Namespace, Release: r.Name, Kind: r.Kind, Name: r.Application, Values: r.Values,
	}, webhooks)
}

// A Definition says which credentials the applications of a kind have.
type Definition struct {
	Name            string // of the ApplicationDefinition
	UID             types.UID
	ResourceVersion string
	Kind            string
	HasBlock        bool // there is a spec.credentials
	Block           definition.Block
	Err             error // why the kind is not served; nil if it is, or has no block
}

// ReadRelease reads a HelmRelease as the caches do: of its values what its kind's definition reads.
func (c *Cluster) ReadRelease(u *unstructured.Unstructured) *Release {
	r := ReadRelease(u)
	r.reads = &definition.Reads{}
	if d, ok := c.Definition(r.Kind); ok {
		*r.reads = d.Block.Reads()
	}
	r.Values = r.reads.Of(r.Values)
	return r
}

// ReadRelease reads a HelmRelease. What is returned shares the values of u.
func ReadRelease(u *unstructured.Unstructured) *Release {
	r, labels, flux := readMetadata(u), u.GetLabels(), readFlux(u)
	r.Kind, r.Application = labels[accountsecret.KindLabel], labels[accountsecret.NameLabel]
	r.Values, r.ValuesErr = readValues(u)
	r.ValuesFrom, r.Suspended = readEntries(u), readSuspended(u)
	r.Deployed, r.Behind = flux.deployed(), flux.behind(u.GetAnnotations()[ReconcileAnnotation])
	return r
}

// readMetadata reads what HelmReleases and AccountSets have in common.
func readMetadata(u *unstructured.Unstructured) *Release {
	return &Release{
		Namespace: u.GetNamespace(), Name: u.GetName(), UID: u.GetUID(), ResourceVersion: u.GetResourceVersion(),
		CreationTimestamp: u.GetCreationTimestamp().Time, Deleting: u.GetDeletionTimestamp() != nil, Restored: u.GetLabels()[restoreLabel] != "",
		Rotations: u.GetAnnotations()[annotation.Rotations],
	}
}

// readValues returns none where there are none, and an error where there is something else: that declares no account,
// but is no word that there is none.
func readValues(u *unstructured.Unstructured) (map[string]any, error) {
	value, _, err := unstructured.NestedFieldNoCopy(u.Object, "spec", "values")
	if err != nil || value == nil {
		return nil, err
	}
	values, ok := value.(map[string]any)
	if !ok {
		return nil, errors.New("spec.values of its HelmRelease must be an object")
	}
	return values, nil
}

// ReadDefinition is what an ApplicationDefinition says. It keeps of a block that cannot be read the reason why its kind is not served.
func ReadDefinition(u *unstructured.Unstructured) *Definition {
	d := &Definition{Name: u.GetName(), UID: u.GetUID(), ResourceVersion: u.GetResourceVersion()}
	d.Kind, _, _ = unstructured.NestedString(u.Object, "spec", "application", "kind")
	if block, found, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "credentials"); found && block != nil {
		d.HasBlock = true
		d.Block, d.Err = definition.Parse(block)
		if d.Err == nil {
			d.Block, d.Err = d.Block.WithAnnotations(u.GetAnnotations())
		}
		openAPISchema, _, _ := unstructured.NestedString(u.Object, "spec", "application", "openAPISchema")
		d.Block = d.Block.WithDefaults(openAPISchema)
	}
	return d
}

// same reports whether two states of a definition say the same.
func (d *Definition) same(other *Definition) bool {
	a, b := *d, *other
	if fmt.Sprint(a.Err) != fmt.Sprint(b.Err) {
		return false
	}
	a.Err, b.Err = nil, nil
	a.UID, b.UID, a.ResourceVersion, b.ResourceVersion = "", "", "", ""
	return reflect.DeepEqual(a, b)
}

// ambiguous is what several definitions of one kind come to.
func ambiguous(kind string, definitions []*Definition) *Definition {
	d := &Definition{Kind: kind}
	var names []string
	for _, o := range definitions {
		names = append(names, o.Name)
		d.HasBlock = d.HasBlock || o.HasBlock
	}
	slices.Sort(names)
	d.Name = names[0]
	d.Err = fmt.Errorf("more than one ApplicationDefinition defines this kind: %s", strings.Join(names, ", "))
	return d
}
