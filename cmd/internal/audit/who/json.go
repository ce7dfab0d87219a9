package who

import (
	"cmp"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// An answer is one change, in the form of -o json.
type answer struct {
	Time       time.Time          `json:"time"` // of kube-apiserver's reception
	Namespace  string             `json:"namespace"`
	Credential string             `json:"credential"` // empty for a deletecollection
	What       string             `json:"what"`
	Effect     attribution.Effect `json:"effect"`
	Who        string             `json:"who,omitempty"`      // who logged in; empty: nobody in the log
	ActingAs   string             `json:"actingAs,omitempty"` // on whose behalf, if another's
	Token      string             `json:"token,omitempty"`    // id of who's token or certificate
	Pod        string             `json:"pod,omitempty"`      // whose token it was
	Node       string             `json:"node,omitempty"`
	Address    string             `json:"address,omitempty"` // the one that the client did not choose; a load balancer's perhaps
	UserAgent  string             `json:"userAgent,omitempty"`
	Code       int                `json:"code,omitempty"` // a client can skew it
	Stage      event.Stage        `json:"stage"`
	AuditID    string             `json:"auditID"`
	AccountUID string             `json:"accountUID,omitempty"` // of the account Secret, where the log has its write
	EventID    string             `json:"eventID"`

	Kind              attribution.Kind      `json:"kind,omitempty"`
	Committed         bool                  `json:"committed,omitempty"` // the log has mintlog's write for this request
	PasswordUnchanged bool                  `json:"passwordUnchanged,omitempty"`
	Person            string                `json:"person,omitempty"`
	PersonSource      string                `json:"personSource,omitempty"`
	Signature         attribution.Signature `json:"signature"` // Signed, Unsigned or Unchecked
	Contradicted      bool                  `json:"contradicted,omitempty"`
	ContradictsLedger bool                  `json:"contradictsLedger,omitempty"`
	Source            string                `json:"source"`                // AuditLog, or History if the archive lacks the change
	NotLogged         bool                  `json:"notLogged,omitempty"`   // mintlog ran without an audit log
	OperationID       string                `json:"operationID,omitempty"` // of the entry in the account's history

	// The fields of release 0.1.0.
	Operation    string `json:"operation,omitempty"`    // What, for a mint or revoke
	Through      string `json:"through,omitempty"`      // Who, if ActingAs is set
	CredentialID string `json:"credentialID,omitempty"` // Token
}

func newAnswer(c *Row) answer {
	e := &c.Event
	namespace, credential := e.Account()
	a := answer{
		Time: e.RequestReceivedTimestamp, Namespace: namespace, Credential: credential, What: c.What(), Effect: c.Effect,
		Stage: e.Stage, AuditID: e.AuditID, AccountUID: c.AccountUID(), EventID: c.ID, Source: "AuditLog",
		Kind: c.Class.Kind(), Committed: c.Commit != nil, PasswordUnchanged: c.PasswordUnchanged(),
		Signature: cmp.Or(c.Signature, "Unchecked"), Contradicted: c.Contradicted, ContradictsLedger: c.ContradictsLedger,
	}
	if c.HistoryOnly {
		a.Source, a.NotLogged = "History", c.Entry.NotLogged
	}
	if c.Entry != nil {
		a.OperationID = c.Entry.ID
	}
	if e.ResponseStatus != nil {
		a.Code = e.ResponseStatus.Code
	}
	if a.Kind == attribution.KindCommit {
		return a // the event names mintlog itself
	}
	actor := attribution.ActorOf(e)
	a.Who, a.ActingAs, a.Person, a.PersonSource = actor.User, actor.ActingAs, actor.Person, actor.PersonSource
	a.Address, a.UserAgent, a.Token = attribution.Address(e), e.UserAgent, attribution.Authentication(e, "credential-id")
	a.Pod, a.Node = attribution.Authentication(e, "pod-name"), attribution.Authentication(e, "node-name")
	a.Through, a.CredentialID = attribution.Impersonator(e), a.Token
	if c.Class.IsRequest() {
		a.Operation = a.What
	}
	return a
}
