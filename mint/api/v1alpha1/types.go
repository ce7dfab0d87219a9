package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/store/ledger"
)

// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object

// Credential is a read-only view of one account of an application: its username, the origin of its password, and who
// changed it. It is named <release>.<account>, is computed from the account Secret, and never contains a password or
// a hash. Anyone who can get credentials in the namespace can read all of it, including the usernames in the
// history. Create the mint subresource to get a new password, or the revoke subresource to invalidate the current
// one.
type Credential struct {
	metav1.TypeMeta `json:",inline"`
	// Standard object metadata. uid and resourceVersion are those of the account Secret. The uid changes when the
	// application is deleted and recreated.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Describes the account. It is derived from the application and cannot be set through this API.
	// +optional
	Spec CredentialSpec `json:"spec,omitempty"`
	// The state of the password and its recent history.
	// +optional
	Status CredentialStatus `json:"status,omitempty"`
}

// CredentialSpec describes an account.
type CredentialSpec struct {
	// The application that the account belongs to.
	// +optional
	Application ApplicationReference `json:"application,omitempty"`
	// The login name, as declared by the application.
	// +optional
	Username string `json:"username,omitempty"`
	// The format of the stored password: scram-sha-256, mysql-native, mysql.sha2, sha256, valkey.sha256, apr1, bcrypt, plaintext, or the name of a
	// webhook format.
	// +optional
	Format string `json:"format,omitempty"`
	// The format that the ApplicationDefinition currently specifies, which the next mint uses. Absent if the kind is not
	// served.
	// +optional
	NextFormat string `json:"nextFormat,omitempty"`
	// The Secret to which a scheduled rotation writes this login, according to the application's
	// mintlog.github.io/rotations annotation. A Secret in another namespace is NAMESPACE/NAME, and one in another cluster
	// is NAMESPACE/NAME@UID, with the UID of its namespace.
	// +optional
	TargetSecret string `json:"targetSecret,omitempty"`
}

// ApplicationReference names an application in the credential's namespace.
type ApplicationReference struct {
	// The application's kind, such as Postgres.
	// +optional
	Kind string `json:"kind,omitempty"`
	// The application's name, without the release prefix.
	// +optional
	Name string `json:"name,omitempty"`
}

// CredentialStatus is the state of an account's password and its recent history.
type CredentialStatus struct {
	// The origin of the current password.
	// +optional
	Password PasswordStatus `json:"password,omitempty"`
	// Whether the application has applied the current password.
	// +optional
	Engine *EngineStatus `json:"engine,omitempty"`
	// The last ten operations, newest first. The operation and its time come from the account's ledger; the user comes
	// from the Kubernetes audit log.
	// +optional
	// +listType=atomic
	History []Operation `json:"history,omitempty"`
	// Discrepancies between the ledger, the Secret and the audit log, and reasons why the account cannot be minted.
	// Empty for a healthy account.
	// +optional
	// +listType=atomic
	Findings []Finding `json:"findings,omitempty"`
	// With an OutOfBand finding, the users who may have written the password: the last five, except those whose writes
	// are known to have left it unchanged. If there are several, each is a candidate.
	// +optional
	// +listType=atomic
	Writers []Writer `json:"writers,omitempty"`
	// The last ten writes of the account Secret that bypassed mintlog and may have changed the password, newest first.
	// They come from the audit log, and remain listed after the next mint.
	// +optional
	// +listType=atomic
	DirectWrites []DirectWrite `json:"directWrites,omitempty"`
	// The declared rotation of this login, which is the same for both of its logins. Its Secret is spec.targetSecret.
	// +optional
	Rotation *Rotation `json:"rotation,omitempty"`
}

// Rotation is what the ledgers of two logins show of their rotation. The mint server reads neither the target Secret nor
// the CronJob.
type Rotation struct {
	// The two credentials that take turns.
	// +listType=atomic
	Credentials []string `json:"credentials"`
	// The declared period, such as 30d.
	Every string `json:"every"`
	// The credential with the newer minted password. Absent if neither has a minted password.
	// +optional
	Newer string `json:"newer,omitempty"`
	// When that password was minted.
	// +optional
	RotatedAt *metav1.MicroTime `json:"rotatedAt,omitempty"`
	// The user who minted it, according to the audit log. Absent while that is not known.
	// +optional
	RotatedBy string `json:"rotatedBy,omitempty"`
	// The authenticated user, if that request used impersonation.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
	// When that password becomes older than the period.
	// +optional
	DueAt *metav1.MicroTime `json:"dueAt,omitempty"`
}

// DirectWrite is a write of the account Secret that bypassed mintlog.
type DirectWrite struct {
	// When the request ended, by kube-apiserver's clock.
	At metav1.MicroTime `json:"at"`
	// The user that the request ran as.
	By string `json:"by"`
	// The authenticated user, if the request used impersonation.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
}

// Writer is a user who wrote the account Secret directly, according to the audit log.
type Writer struct {
	// The user that the request ran as.
	By string `json:"by"`
	// The authenticated user, if the request used impersonation.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
}

// Where a password came from: the values of status.password.origin.
const (
	// OriginNotIssued: the stored form is that of random bytes nobody ever saw. Mint to get a password.
	OriginNotIssued = ledger.OriginNotIssued
	// OriginMigrated: taken over from where the platform kept passwords before.
	OriginMigrated = ledger.OriginMigrated
	// OriginMinted: made here and shown once to whoever asked.
	OriginMinted = ledger.OriginMinted
	// OriginRevoked: replaced by one that nobody saw.
	OriginRevoked = ledger.OriginRevoked
)

// The values of status.password.age.
const (
	AgeKnown   = "Known"
	AgeUnknown = "Unknown"
	AgeNone    = "None"
)

// PasswordStatus describes the stored password.
type PasswordStatus struct {
	// NotIssued: a random password that nobody has seen; mint to get one. Migrated: imported from an existing Secret or
	// value. Minted: generated by a mint and returned once. Revoked: replaced by a password that nobody has seen. See
	// status.engine for whether the application has applied it.
	// +optional
	Origin string `json:"origin,omitempty"`
	// When the latest operation stored its password, by the mint server's clock.
	// +optional
	At *metav1.MicroTime `json:"at,omitempty"`
	// The user who minted or revoked the current password, as in the latest history entry. Absent if that entry has no
	// user, or if the password has since been written directly; see status.writers.
	// +optional
	By string `json:"by,omitempty"`
	// The authenticated user, if that request used impersonation.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
	// When the stored password last changed: the time of the latest operation or, with an OutOfBand finding, of the
	// latest direct write. Absent if that time is unknown.
	// +optional
	ChangedAt *metav1.MicroTime `json:"changedAt,omitempty"`
	// How to read changedAt as an age. Known: the password was generated then. Unknown: it may be older, because it was
	// migrated or written directly, or the ledger is unreadable. None: it is revoked or was never issued, so it cannot be
	// overdue.
	// +optional
	Age string `json:"age,omitempty"`
	// The revision of the latest operation, starting at 1. Absent if there is none.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// A human-readable reason why the application cannot apply the password yet, such as a suspended release. An empty
	// value does not mean that the password has been applied.
	// +optional
	Waiting string `json:"waiting,omitempty"`
}

// Whether an application has the newest password: the values of status.engine.state.
const (
	EngineApplied = "Applied"
	EnginePending = "Pending"
	EngineFailed  = "Failed"
	EngineUnknown = "Unknown"
)

// EngineStatus says whether the application has applied the current password, as reported by its operator. It is
// computed on every read.
type EngineStatus struct {
	// Applied: the password is in effect. Pending: the previous password is still in effect. Failed: the operator could
	// not apply the password and may retry. Unknown: no status is available; test by logging in.
	State string `json:"state"`
	// The revision that the state refers to, which is always the latest.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// Human-readable details about the state.
	// +optional
	Message string `json:"message,omitempty"`
}

// What changes a password: the values of status.history[].operation.
const (
	OperationCreate  = "Create"
	OperationMigrate = "Migrate"
	OperationMint    = "Mint"
	OperationRevoke  = "Revoke"
)

// On whose word a name in the history stands: the values of status.history[].attribution.
const (
	AttributionAuditLog     = "AuditLog"
	AttributionPlatform     = "Platform"
	AttributionPending      = "Pending"
	AttributionUnattributed = "Unattributed"
	AttributionExpired      = "Expired"
	AttributionNotLogged    = "NotLogged"
)

// What is known of the answer to an operation: the values of status.history[].response.
const (
	ResponseSuccess = "Success"
	ResponseUnknown = "Unknown"
)

// Operation is one change of an account's password.
type Operation struct {
	// The operation's ID, 128 random bits in hexadecimal. Scripts should pass the latest ID as a precondition of the
	// next operation.
	ID string `json:"id"`
	// The operation's sequence number, starting at 1.
	Revision int64 `json:"revision"`
	// Create: the platform seeded the account. Migrate: an existing password was imported. Mint: a password was
	// generated and returned once. Revoke: a password was generated and discarded.
	Operation string `json:"operation"`
	// When the password was stored, by the mint server's clock.
	At metav1.MicroTime `json:"at"`
	// The user that the request ran as, according to the audit log. Set only if attribution is AuditLog.
	// +optional
	By string `json:"by,omitempty"`
	// The authenticated user, if the request used impersonation. Absent if the operation has a Conflict finding.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
	// The source of the username. AuditLog: the Kubernetes audit log. Platform: the operation had no request. Pending:
	// the audit event has not arrived yet. Unattributed: no event arrived within the attribution deadline, two minutes
	// by default; see findings. Expired: no event is known, and the operation is older than the log's retention period.
	// NotLogged: mintlog ran without an audit log at that time.
	Attribution string `json:"attribution"`
	// True if the request and its user were in the audit log before the password changed. Set only in strict mode.
	// +optional
	Logged bool `json:"logged,omitempty"`
	// The response according to the audit log. Success: it was sent. Unknown: the operation took effect, but the client
	// may not have received the password; mint again if it is needed. Absent if the operation is not attributed.
	// +optional
	Response string `json:"response,omitempty"`
	// Identifies the operation's request to a reader of the audit log: the first 16 bytes, in hexadecimal, of the SHA-256
	// of id and the request's audit ID, each preceded by its length and a colon. Clients can choose audit IDs, so also
	// compare the user. Absent if the operation had no request.
	// +optional
	JoinKey string `json:"joinKey,omitempty"`
}

// FindingNotServed is not about the log: the platform's definition of the application's kind is
// broken or gone.
const FindingNotServed = "NotServed"

// FindingRotationOverdue means that a declared rotation is more than two days late in replacing the password.
const FindingRotationOverdue = "RotationOverdue"

// Finding reports a discrepancy between the ledger, the Secret and the audit log, or that the account cannot be
// minted.
type Finding struct {
	// Unattributed: the operation has no audit event. Mismatch: the audit log has a different user under the operation's
	// audit ID. Conflict: requests by different users match the operation. Skewed: an audit event matches in everything
	// but its time. Uncommitted: the audit log reports a successful operation that is not in the ledger. OutOfBand: the
	// stored password is not the one that the latest operation wrote. Restored: the account Secret was recreated from a
	// copy. BrokenLedger: the ledger cannot be parsed. Gap: an unattributed operation falls in a known gap in the audit
	// log. NotServed: the kind's ApplicationDefinition is invalid or missing, so the account can be revoked but not
	// minted. RotationOverdue: a declared rotation is more than two days late in replacing the password.
	Type string `json:"type"`
	// The revision of the affected operation, if any.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// For OutOfBand, the user that the direct write ran as. Set only if there is exactly one candidate; see
	// status.writers.
	// +optional
	By string `json:"by,omitempty"`
	// For OutOfBand, the authenticated user, if the direct write used impersonation.
	// +optional
	ImpersonatedBy string `json:"impersonatedBy,omitempty"`
	// A human-readable description of the finding.
	Message string `json:"message"`
}

// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object

// CredentialList is a list of credentials.
type CredentialList struct {
	metav1.TypeMeta `json:",inline"`
	// Standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// The credentials, ordered by namespace and name. A declared account without a Secret is not listed, but can be
	// minted.
	Items []Credential `json:"items"`
}

// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object

// CredentialMint requests a new password, which the server generates and returns once. Post it to the mint
// subresource of a credential. Only apiVersion and kind are required. Success means that the password is stored; the
// application may apply it later.
type CredentialMint struct {
	metav1.TypeMeta `json:",inline"`
	// Standard object metadata. If a name is set, it must be the credential's.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// The parameters of the request.
	// +optional
	Spec MintSpec `json:"spec,omitempty"`
	// The result. Ignored in requests.
	// +optional
	Status MintStatus `json:"status,omitempty"`
}

// MintSpec holds the parameters of a mint.
type MintSpec struct {
	// Conditions that must hold, or the request fails with 409 Conflict and changes nothing.
	// +optional
	Preconditions *Preconditions `json:"preconditions,omitempty"`
}

// MintStatus is the result of a mint.
type MintStatus struct {
	// The login name.
	// +optional
	Username string `json:"username,omitempty"`
	// The new password, at least 32 characters long. This API returns it only in this response. Absent for a dry run.
	// +optional
	Password string `json:"password,omitempty"`
	// The operation's ID in the credential's history. Absent for a dry run.
	// +optional
	ID string `json:"id,omitempty"`
	// The operation's revision in the credential's history.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// When the password was stored, by the mint server's clock.
	// +optional
	At metav1.MicroTime `json:"at,omitzero"`
}

// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object

// CredentialRevoke replaces an account's password with one that nobody sees. Post it to the revoke subresource of a
// credential. Only apiVersion and kind are required. Success means that the replacement is stored; the application
// may apply it later, and open sessions may stay open.
type CredentialRevoke struct {
	metav1.TypeMeta `json:",inline"`
	// Standard object metadata. If a name is set, it must be the credential's.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// The parameters of the request.
	// +optional
	Spec RevokeSpec `json:"spec,omitempty"`
	// The result. Ignored in requests.
	// +optional
	Status RevokeStatus `json:"status,omitempty"`
}

// RevokeSpec holds the parameters of a revoke.
type RevokeSpec struct {
	// Conditions that must hold, or the request fails with 409 Conflict and changes nothing.
	// +optional
	Preconditions *Preconditions `json:"preconditions,omitempty"`
}

// RevokeStatus is the result of a revoke.
type RevokeStatus struct {
	// The login name whose password was revoked.
	// +optional
	Username string `json:"username,omitempty"`
	// The operation's ID in the credential's history. Absent for a dry run.
	// +optional
	ID string `json:"id,omitempty"`
	// The operation's revision in the credential's history.
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// When the password was stored, by the mint server's clock.
	// +optional
	At metav1.MicroTime `json:"at,omitzero"`
}

// Preconditions must all hold, or the request fails with 409 Conflict and changes nothing. Unset fields are not
// checked.
type Preconditions struct {
	// The ID of the latest operation in the history. Recommended for scripts: it fails after any other mint or revoke,
	// but not after an update of the history alone.
	// +optional
	ID *string `json:"id,omitempty"`
	// The revision of the latest operation. 0 means that the account must not exist yet.
	// +optional
	Revision *int64 `json:"revision,omitempty"`
	// The credential's metadata.resourceVersion. It changes with every write of the account Secret, including history
	// updates.
	// +optional
	ResourceVersion *string `json:"resourceVersion,omitempty"`
	// The credential's metadata.uid. It changes when the application is deleted and recreated.
	// +optional
	UID *types.UID `json:"uid,omitempty"`
}
