package exposure

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// An Action is what to do about a row.
type Action string

const (
	Rotate Action = "Rotate" // the subject has seen the value that is in use
	Check  Action = "Check"  // the subject may have
)

// A Kind is what a row is about.
type Kind string

const (
	Password        Kind = "Password"
	Secret          Kind = "Secret"
	GeneratedSecret Kind = "GeneratedSecret" // created with generateName, which the log does not resolve
	Pod             Kind = "Pod"
	ServiceAccount  Kind = "ServiceAccount"
	Object          Kind = "Object" // of any other resource; its name is RESOURCE.GROUP/NAME
	User            Kind = "User"   // whose requests the report leaves out
)

// A State is what is known about the value since the access. Lists and indirect routes have none.
type State string

const (
	Current       State = "Current"       // according to the Credential view
	NotReplaced   State = "NotReplaced"   // according to the log
	NotApplied    State = "NotApplied"    // replaced, but the application still accepts an earlier password
	Concurrent    State = "Concurrent"    // the log cannot order the access and another change
	HolderUnknown State = "HolderUnknown" // migrated, directly written or unattributed
	FormatUnknown State = "FormatUnknown" // an account Secret that may hold more than a hash
	NotWritten    State = "NotWritten"
	NotChanged    State = "NotChanged"   // written only in ways that are no sign of a new value
	LoginUnknown  State = "LoginUnknown" // switched, but the log does not name the login that it held
	Written       State = "Written"      // which does not prove a new value
	Deleted       State = "Deleted"      // which does not invalidate the value
)

// A Row is one password, Secret or indirect route.
type Row struct {
	Action    Action    `json:"action"`
	Kind      Kind      `json:"kind"`
	Namespace string    `json:"namespace"` // empty for a list across all namespaces
	Name      string    `json:"name"`      // empty for a list, and for a generated name
	Access    string    `json:"access"`
	Time      time.Time `json:"time,omitzero"`
	State     State     `json:"state,omitempty"`
	ChangedAt time.Time `json:"changedAt,omitzero"`
	ChangedBy string    `json:"changedBy,omitempty"` // the authenticated user
	ID        string    `json:"id,omitempty"`        // of a password's newest operation
	Command   string    `json:"command,omitempty"`
	Reason    string    `json:"reason,omitempty"`
	Release   string    `json:"release,omitempty"` // the Helm release that the Secret stores, or allReleases
	Secrets   []string  `json:"secrets,omitempty"` // NAMESPACE/NAME of those that existed during a list
	Context
	// SafeCommand is Command, except that a mint refuses a login that a switch rotates.
	SafeCommand string `json:"safeCommand,omitempty"`
	ChangedFor  string `json:"changedFor,omitempty"` // the person or impersonated user behind ChangedBy

	target       *target // the Secret whose switch replaces this password
	isCozystacks bool    // Cozystack manages the account
}

func (r *Row) setChange(action Action, state State, w write) {
	r.Action, r.State, r.ChangedAt, r.ChangedBy, r.ChangedFor = action, state, w.time(), w.By, w.For
}

const allReleases = "*"

// A result holds one row for each object.
type result map[object]Row

// add keeps the first row of an object, unless a later one is more urgent.
func (r result) add(key object, row Row) {
	if old, ok := r[key]; !ok || old.Action == Check && row.Action == Rotate {
		if row.Namespace = key.namespace; key.kind == helmRelease {
			row.Kind, row.Release = Secret, cmp.Or(key.name, allReleases)
		} else {
			row.Kind, row.Name = key.kind, key.name
		}
		r[key] = row
	}
}

// Rows returns the result. accounts are those that the Credential view has; the log decides about all others. replaced
// counts the subject's minted passwords that are no longer in use. A namespace limits both.
func (c *Collector) Rows(accounts []*audit.Account, own attribution.Identities, namespace string) (rows []Row, replaced int, err error) {
	c.targets = c.switches.targets()
	passwords, err := c.passwords(accounts, own)
	if err != nil {
		return nil, 0, err
	}
	if err := c.loadHistories(passwords); err != nil {
		return nil, 0, err
	}
	found := result{}
	for key, p := range passwords {
		if p.account != nil || p.replacement != nil {
			delete(c.scope.unexplained, key)
		}
		if n := p.addTo(found); namespace == "" || key.namespace == namespace {
			replaced += n
		}
	}
	revisions := c.newestRevisions()
	for _, sights := range []map[object]sight{c.seen, c.maybeSeen} {
		for key, s := range sights {
			if _, isAccount := credentialOf(key); isAccount {
				continue
			}
			row := Row{Action: Check, Access: s.access, Time: s.at, Reason: s.reason}
			switch holdsValues := key.kind == Secret || key.kind == helmRelease; {
			case !holdsValues:
			case key.name == "":
				row.Secrets, row.Reason = c.listedBy(key, s, namespace), "may include Secrets that the log does not name"
			case key.kind == helmRelease:
				row = c.releaseRow(revisions[key], s)
			case key.namespace != "":
				row = c.secretRow(key, s)
			}
			row.merge(c.contexts[key])
			found.add(key, row)
		}
	}
	if c.identity.found {
		for _, name := range c.identity.otherSpellings(c.subject) {
			found.add(object{kind: User, name: name}, Row{Action: Check, Access: "active", Reason: "a similar name; run exposure for it too"})
		}
	}
	maps.DeleteFunc(found, func(key object, _ Row) bool {
		return namespace != "" && key.namespace != "" && key.namespace != namespace
	})
	return slices.SortedFunc(maps.Values(found), func(a, b Row) int {
		return cmp.Or(cmp.Compare(b.Action, a.Action), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind),
			cmp.Compare(a.Release, b.Release), cmp.Compare(a.Name, b.Name))
	}), replaced, nil
}

// credentialOf returns the password that an account Secret holds.
func credentialOf(key object) (object, bool) {
	name, ok := strings.CutSuffix(key.name, event.AccountSecretSuffix)
	return object{Password, key.namespace, name}, ok && name != "" && key.kind == Secret
}
