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
	Written       State = "Written" // which does not prove a new value
	Deleted       State = "Deleted" // which does not invalidate the value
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
}

// A result holds one row for each object.
type result map[object]Row

// add keeps the first row of an object, unless a later one is more urgent.
func (r result) add(key object, row Row) {
	if old, ok := r[key]; !ok || old.Action == Check && row.Action == Rotate {
		row.Kind, row.Namespace, row.Name = key.kind, key.namespace, key.name
		r[key] = row
	}
}

// Rows returns the result. accounts are those that the Credential view has; the log decides about all others. replaced
// counts the subject's minted passwords that are no longer in use. A namespace limits both.
func (c *Collector) Rows(accounts []*audit.Account, own attribution.Identities, namespace string) (rows []Row, replaced int, err error) {
	passwords, err := c.passwords(accounts, own)
	if err != nil {
		return nil, 0, err
	}
	found := result{}
	for key, p := range passwords {
		if n := p.addTo(found); namespace == "" || key.namespace == namespace {
			replaced += n
		}
	}
	for key, s := range c.seen {
		c.addObject(found, key, s, Rotate)
	}
	for key, s := range c.maybeSeen {
		c.addObject(found, key, s, Check)
	}
	maps.DeleteFunc(found, func(key object, _ Row) bool {
		return namespace != "" && key.namespace != "" && key.namespace != namespace
	})
	return slices.SortedFunc(maps.Values(found), func(a, b Row) int {
		return cmp.Or(cmp.Compare(b.Action, a.Action), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	}), replaced, nil
}

// credentialOf returns the password that an account Secret holds.
func credentialOf(key object) (object, bool) {
	name, ok := strings.CutSuffix(key.name, event.AccountSecretSuffix)
	return object{Password, key.namespace, name}, ok && name != "" && key.kind == Secret
}

// addObject adds the row of anything but a password. The action applies to a Secret that has not changed since.
func (c *Collector) addObject(found result, key object, s sight, action Action) {
	if _, isAccount := credentialOf(key); isAccount {
		return
	}
	row := Row{Action: Check, Access: s.access, Time: s.at}
	if key.kind == Secret && key.name != "" && key.namespace != "" {
		last, state := c.lastDeletion(key), Deleted
		if w := c.written[key]; w.at.After(last.at) {
			last, state = w, Written
		}
		if row.State = NotWritten; last.at.After(s.at) || state == Deleted && last.at.Equal(s.at) {
			row.State, row.ChangedAt, row.ChangedBy = state, last.at, last.by
		}
		if !last.at.After(s.until) { // a watch also delivers the writes before its end
			row.Action = action
		}
	}
	found.add(key, row)
}

func (c *Collector) lastDeletion(secret object) write {
	named, all := c.deleted[secret], c.deleted[object{Secret, secret.namespace, ""}]
	if all.at.After(named.at) {
		return all
	}
	return named
}
