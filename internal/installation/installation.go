// Package installation reads how mintlog is installed from the objects of its chart.
//
// Auditors, tenants and administrators may read different objects. Each function therefore states the permissions that it
// needs, and a command calls only those whose result it uses.
package installation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

const (
	// DefaultNamespace is assumed if the installation cannot be read.
	DefaultNamespace = "mintlog"
	// APIService names the object that registers the credentials API.
	APIService = "v1alpha1.credentials.cozystack.io"
	// Selector matches the labels of the chart's objects.
	Selector = "app.kubernetes.io/name=mintlog"
)

// An Installation is mintlog in one namespace.
type Installation struct {
	Namespace string
	client    kubernetes.Interface
}

// Identities are the ServiceAccounts of an installation.
type Identities struct{ Namespace, Mint, Accounts, Projector string }

// In returns the installation in a known namespace, without a request.
func In(client kubernetes.Interface, namespace string) Installation {
	return Installation{Namespace: namespace, client: client}
}

// Find needs get on the APIService. With an error, it returns the installation in DefaultNamespace.
func Find(ctx context.Context, client kubernetes.Interface) (Installation, error) {
	result := client.Discovery().RESTClient().Get().AbsPath("/apis/apiregistration.k8s.io/v1/apiservices", APIService).
		SetHeader("Accept", "application/json").Do(ctx)
	var registration struct {
		Spec struct{ Service struct{ Namespace string } }
	}
	err := result.Error()
	if err == nil {
		body, _ := result.Raw()
		err = json.Unmarshal(body, &registration)
	}
	if err != nil {
		return In(client, DefaultNamespace), fmt.Errorf("find the mintlog installation: %w", err)
	}
	return In(client, registration.Spec.Service.Namespace), nil
}

// FindIdentities needs get on two bindings, and works while the API is not registered. The chart lists their subjects in
// the order mint, accounts, projector, and only one if a single process runs them all.
func FindIdentities(ctx context.Context, client kubernetes.Interface) (Identities, error) {
	readers, err := client.RbacV1().ClusterRoleBindings().Get(ctx, "mintlog-applications", metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return Identities{}, fmt.Errorf("find mintlog's ServiceAccounts: %w", err)
	}
	if err != nil || len(readers.Subjects) == 0 {
		return Identities{}, errors.New("there is no ClusterRoleBinding mintlog-applications: install mintlog first")
	}
	mint, accounts := readers.Subjects[0], readers.Subjects[len(readers.Subjects)-1]
	found := Identities{Namespace: mint.Namespace, Mint: mint.Name, Accounts: accounts.Name, Projector: "projector"}
	probers, err := client.RbacV1().RoleBindings(found.Namespace).Get(ctx, "mintlog-policy-probe", metav1.GetOptions{})
	switch {
	case err == nil && len(probers.Subjects) > 0:
		found.Projector = probers.Subjects[len(probers.Subjects)-1].Name
	case err != nil && !apierrors.IsNotFound(err):
		return Identities{}, fmt.Errorf("find the projector's ServiceAccount: %w", err)
	case mint == accounts: // the admission policies are off
		found.Projector = mint.Name
	}
	return found, nil
}
