package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// A Condition returns why an operation is still pending, or "" once the condition is met. An error ends the wait.
type Condition func(*v1alpha1.Credential, v1alpha1.Operation) (pending string, err error)

// Applied is met when the engine checks logins against the operation's password. It fails with ErrSuperseded or
// ErrEngineUnknown.
func Applied(c *v1alpha1.Credential, o v1alpha1.Operation) (pending string, err error) {
	engine := cmp.Or(c.Status.Engine, &v1alpha1.EngineStatus{State: v1alpha1.EngineUnknown})
	switch {
	case o.Revision != c.Status.Password.Revision:
		return "", fmt.Errorf("%w: revision %d was replaced by revision %d", ErrSuperseded, o.Revision, c.Status.Password.Revision)
	case engine.State == v1alpha1.EngineUnknown:
		return "", fmt.Errorf("%w for revision %d: %s", ErrEngineUnknown, o.Revision, cmp.Or(engine.Message, "the server does not report it"))
	case engine.State == v1alpha1.EngineApplied:
		return "", nil
	}
	return fmt.Sprintf("the engine has not applied revision %d: %s", o.Revision, engine.Message), nil
}

// Attributed is met when the history shows who requested the operation.
func Attributed(_ *v1alpha1.Credential, o v1alpha1.Operation) (pending string, err error) {
	switch o.Attribution {
	case v1alpha1.AttributionAuditLog, v1alpha1.AttributionPlatform:
		return "", nil
	case v1alpha1.AttributionExpired:
		return "", fmt.Errorf("revision %d is older than the audit log's retention and can no longer be attributed", o.Revision)
	case v1alpha1.AttributionNotLogged: // a log that has just been connected can still supply the event
		return fmt.Sprintf("revision %d was not logged, because mintlog ran without an audit log", o.Revision), nil
	case v1alpha1.AttributionUnattributed:
		return fmt.Sprintf("the audit event for revision %d is overdue and may be missing", o.Revision), nil
	}
	return fmt.Sprintf("the audit event for revision %d has not arrived", o.Revision), nil
}

// WaitOptions apply to Wait.
type WaitOptions struct {
	// ID selects the operation; the default is the newest. Set it after a mint, because reads can lag behind.
	ID string
	// Progress, if set, is called whenever the reason for waiting changes.
	Progress func(pending string)
}

// Wait polls a credential until one of its operations meets a condition, and returns that operation. It retries transient
// errors. If ctx ends first, it returns a *WaitError.
func (c *Client) Wait(ctx context.Context, name string, until Condition, options WaitOptions) (v1alpha1.Operation, error) {
	var operation v1alpha1.Operation
	err := Poll(ctx, time.Second, options.Progress, func(ctx context.Context) (string, error) {
		credential, err := c.Get(ctx, name)
		if err != nil {
			return "", err
		}
		i := slices.IndexFunc(credential.Status.History, func(o v1alpha1.Operation) bool { return options.ID == "" || o.ID == options.ID })
		if i < 0 {
			return "the history does not have the operation", nil
		}
		operation = credential.Status.History[i]
		return until(credential, operation)
	})
	return operation, err
}

// A WaitError reports that the context ended during a wait.
type WaitError struct {
	Pending string // the last reason for waiting
	Err     error  // the context's error
}

func (e *WaitError) Error() string { return e.Pending + ": " + e.Err.Error() }
func (e *WaitError) Unwrap() error { return e.Err }

// Poll calls check until it reports nothing pending or a permanent error, backing off up to maxInterval. It reports
// progress and fails like Wait.
func Poll(ctx context.Context, maxInterval time.Duration, progress func(string), check func(context.Context) (pending string, err error)) error {
	var reported string
	for interval := maxInterval / 8; ; interval = min(2*interval, maxInterval) {
		pending, err := check(ctx)
		switch {
		case err != nil && (IsTransient(err) || ctx.Err() != nil):
			pending = "the server is unavailable: " + err.Error()
		case err != nil || pending == "":
			return err
		}
		if pending != reported && ctx.Err() == nil { // a check that was cut short has nothing to report
			reported = pending
			if progress != nil {
				progress(pending)
			}
		}
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return &WaitError{Pending: cmp.Or(reported, pending), Err: ctx.Err()}
		}
	}
}
