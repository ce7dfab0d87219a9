package credential

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/internal/engine"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// enginePatience is how long a read waits for the engines' objects where nobody has read them for a while.
const enginePatience = 2 * time.Second

// engine is whether the application has the newest password. It is found out at each read, from what is in memory, and
// written nowhere: a write to the account Secret would wake the engine's operator, which would report another version, for
// ever. Of an operator, only the state is passed on; mintlog's own applier also supplies the message.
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
		report := engine.Ask(ctx, s.cluster, status, secret, newest)
		e.State, e.Message = report.State, report.Message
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
