// Package engine reads from the objects of an engine's operator whether it has applied a password.
//
// The status is computed on each read and never stored. Writing it to the Secret would trigger the operator, which would
// report a new version, in an endless loop.
package engine

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/ledger"
)

// clickHouseGroup is that of Altinity's operator, which writes its users to a mounted ConfigMap and does not verify them.
const clickHouseGroup = "clickhouse.altinity.com"

// A Report is the state of an account's newest password. Its message never quotes an operator, only mintlog's own applier.
type Report struct {
	State, Message string
	Unreadable     bool // the operator's objects could not be read
	FailedOver     bool // Pending only because a failover may have lost the applied password
}

// Ask evaluates a kind's status for an account Secret. It waits until ctx ends for a watch that it has to start.
func Ask(ctx context.Context, cluster *informers.Cluster, status *definition.Status, secret *corev1.Secret, newest ledger.Entry) Report {
	release, account, _ := accountsecret.Split(secret.Name)
	name := status.ObjectName(release, account)
	object, err := cluster.EngineObject(ctx, secret.Namespace, status, name)
	if err != nil {
		return Report{State: v1alpha1.EngineUnknown, Unreadable: true,
			Message: "mintlog cannot read the engine's status: a platform administrator can allow it with the chart value engines"}
	}
	what := fmt.Sprintf("%s %s", status.Resource().GroupResource(), name)
	if object == nil {
		return Report{State: v1alpha1.EnginePending, Message: "the application is not set up yet: there is no " + what}
	}
	if status.Name == accountset.ApplierStatus {
		return applierReport(object, release, account, newest)
	}
	password := definition.Password{
		Username: accountsecret.Username(secret), Stored: string(secret.Data[corev1.BasicAuthPasswordKey]), Present: secret.ResourceVersion, SecretName: secret.Name,
		Format: newest.Format,
	}
	if newest.After.UID == string(secret.UID) { // otherwise the Secret was recreated, and its versions begin later
		password.Replaced = newest.After.ResourceVersion
	}
	r := Report{State: status.State(object, password)}
	switch r.State {
	case v1alpha1.EnginePending:
		r.Message = fmt.Sprintf("the engine's operator has not applied the password yet; if this lasts, check that %s uses the Secret %s", what, secret.Name)
	case v1alpha1.EngineFailed:
		r.Message = fmt.Sprintf("the engine's operator could not apply the password to the login %s; a platform administrator can find the reason in %s", password.Username, what)
	case v1alpha1.EngineUnknown:
		r.Message = "the engine's operator does not report which password it applied: try to log in"
	case v1alpha1.EngineApplied:
		if status.Resource() == databaseRoles {
			return checkFailover(ctx, cluster, secret, object)
		}
		if status.Object.Group == clickHouseGroup {
			r.Message = "the operator has finished, but its pods can get the password a minute or more later: try to log in"
		}
	}
	return r
}
