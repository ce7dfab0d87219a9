package event

import "cmp"

// Annotations that kube-apiserver adds to writes of account Secrets when it evaluates the chart's admission policy.
// Clients cannot set them. They are absent where the policy does not apply, and are not part of an event's identity.
const (
	// PasswordUnchangedAnnotation marks an update that kept the Secret's data and ledger.
	PasswordUnchangedAnnotation = "mintlog-account-secrets/password-unchanged"
	// PasswordWrittenAnnotation marks every other create, update or delete. Admission runs again after a conflict, so
	// an event can carry both annotations; this one takes precedence.
	PasswordWrittenAnnotation = "mintlog-account-secrets/password-written"
	// MigrationAnnotation marks a Secret that a member of a migrator group created from an existing password.
	MigrationAnnotation = "mintlog-account-secrets/migration"
	// DryRunAnnotation marks a dry run, including a delete that carries the option in its body.
	DryRunAnnotation = "mintlog-account-secrets/dry-run"
)

// DedottedDecisionAnnotation is DecisionAnnotation after a log shipper has replaced the dots in keys.
const DedottedDecisionAnnotation = "authorization_k8s_io/decision"

// ReasonAnnotation holds the authorizer's explanation of its decision.
const ReasonAnnotation = "authorization.k8s.io/reason"

// IssuedCredentialAnnotation holds the ID of the token that a TokenRequest returned, from Kubernetes 1.30.
const IssuedCredentialAnnotation = "authentication.kubernetes.io/issued-credential-id"

// Decision returns the authorizer's decision, or "" if the event has none.
func (e *Event) Decision() string {
	return cmp.Or(e.Annotations[DecisionAnnotation], e.Annotations[DedottedDecisionAnnotation])
}

// KeepsAnnotation reports whether an audit annotation is stored with the event. Others may quote object contents.
func KeepsAnnotation(key string) bool {
	switch key {
	case DecisionAnnotation, DedottedDecisionAnnotation, ReasonAnnotation, IssuedCredentialAnnotation,
		PasswordUnchangedAnnotation, PasswordWrittenAnnotation, MigrationAnnotation, DryRunAnnotation:
		return true
	}
	return false
}
