package credential

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// enginePatience is how long a read waits for the engines' objects where nobody has read them for a while.
const enginePatience = 2 * time.Second

// engine is whether the application has the newest password. It is found out at each read, from what is in memory, and
// written nowhere: a write to the account Secret would wake the engine's operator, which would report another version, for
// ever. Nothing that the operator says is passed on but which of the four states it comes to.
func (s *Storage) engine(ctx context.Context, secret *corev1.Secret, newest ledger.Entry, c *v1alpha1.Credential, status *definition.Status) *v1alpha1.EngineStatus {
	e := &v1alpha1.EngineStatus{State: v1alpha1.EngineUnknown, Revision: newest.Revision}
	if newest.Revision == 0 || slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == string(history.FindingOutOfBand) }) {
		e.Message = "the stored password was not written by mintlog"
		return e
	}
	if legacySecret := secret.Annotations[accountsecret.ChartAnnotation]; legacySecret != "" && newest.Operation == ledger.Revoke {
		c.Status.Password.Waiting = revokedButWorks(legacySecret)
	}
	if status != nil {
		e.State, e.Message = s.ask(ctx, secret, newest, status)
	}
	switch {
	case e.State == v1alpha1.EngineApplied:
		c.Status.Password.Waiting = ""
	case c.Status.Password.Waiting != "" && e.State != v1alpha1.EngineFailed:
		e.State, e.Message = v1alpha1.EnginePending, c.Status.Password.Waiting
	case status == nil:
		e.Message = "this application kind does not report which password is active: try to log in"
	}
	return e
}

// ask is what the engine's operator says of a password, and a word of ours about it.
func (s *Storage) ask(ctx context.Context, secret *corev1.Secret, newest ledger.Entry, status *definition.Status) (state, message string) {
	release, account, _ := accountsecret.Split(secret.Name)
	name := status.ObjectName(release, account)
	object, err := s.cluster.EngineObject(ctx, secret.Namespace, status, name)
	if err != nil {
		return v1alpha1.EngineUnknown, "mintlog cannot read the engine's status: a platform administrator can allow it with the chart value engines"
	}
	what := fmt.Sprintf("%s %s", status.Resource().GroupResource(), name)
	if object == nil {
		return v1alpha1.EnginePending, "the application is not set up yet: there is no " + what
	}
	password := definition.Password{
		Username: accountsecret.Username(secret), Stored: string(secret.Data[corev1.BasicAuthPasswordKey]), Present: secret.ResourceVersion,
	}
	if newest.After.UID == string(secret.UID) { // else the Secret was made anew since, and its versions begin later
		password.Replaced = newest.After.ResourceVersion
	}
	switch state = status.State(object, password); state {
	case v1alpha1.EnginePending:
		message = "the engine's operator has not applied the password yet"
	case v1alpha1.EngineFailed:
		message = "the engine's operator could not apply the password; a platform administrator can find the reason in " + what
	case v1alpha1.EngineUnknown:
		message = "the engine's operator does not report which password it applied: try to log in"
	}
	return state, message
}
