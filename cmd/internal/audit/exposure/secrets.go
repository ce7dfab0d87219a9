package exposure

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	maxRecent = 10_000 // Secrets whose histories are merged in memory before they are spooled
	maxListed = 10_000 // Secrets that the rows of lists name
)

// A write is a successful write or deletion of a Secret.
type write struct {
	At      int64 // in Unix microseconds, or 0 if there was none
	By, For string
}

func writeOf(e *event.Event) write {
	actor := attribution.ActorOf(e)
	return write{e.RequestReceivedTimestamp.UnixMicro(), strings.Clone(actor.User), strings.Clone(cmp.Or(actor.Person, actor.ActingAs))}
}

func (w write) time() time.Time { return time.UnixMicro(w.At).UTC() }

func later(a, b write) write {
	if cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(b.By, a.By), cmp.Compare(b.For, a.For)) > 0 {
		return b
	}
	return a
}

// A history is what everyone's requests show about one Secret. Without a name, it has the namespace's deletecollection.
type history struct {
	Namespace, Name string
	First, Last     int64 // requests that found the Secret, or created it
	FirstCreated    bool
	Written         write // the latest that could have changed the value
	Kept            write // the latest that could not
	Deleted         write
	ByPerson        int64 // the latest of Written that no ServiceAccount sent for itself
}

func (h history) key() object { return object{Secret, h.Namespace, h.Name} }

func (h history) merge(other history) history {
	if h.First == 0 || other.First < h.First || other.First == h.First && !other.FirstCreated {
		h.First, h.FirstCreated = other.First, other.FirstCreated
	}
	h.Namespace, h.Name, h.Last, h.ByPerson = other.Namespace, other.Name, max(h.Last, other.Last), max(h.ByPerson, other.ByPerson)
	h.Written, h.Kept, h.Deleted = later(h.Written, other.Written), later(h.Kept, other.Kept), later(h.Deleted, other.Deleted)
	return h
}

// existedDuring is false only if the log shows that the Secret was created later or deleted earlier.
func (h history) existedDuring(s sight) bool {
	createdLater := h.FirstCreated && h.First > s.until.UnixMicro()
	deletedEarlier := h.Deleted.At == h.Last && h.Last < s.first.UnixMicro()
	return h.Name != "" && !createdLater && !deletedEarlier
}

// keepsValue reports whether a write is no sign of a new value. A client chooses these marks, but they only keep a row under
// ROTATE. Helm applies every object of a release at each upgrade. For switch, see target.
func keepsValue(e *event.Event) bool {
	manager := audit.Parameters(e).Get("fieldManager")
	program, _, _ := strings.Cut(e.UserAgent, "/")
	byHelm := isHelm(manager) || isHelm(program)
	onlyMetadata := manager == "kubectl-label" || manager == "kubectl-annotate" || e.Annotations[audit.MetadataPatchAnnotation] != ""
	return byHelm || onlyMetadata || isSwitchWrite(e)
}

// histories holds those of all Secrets until the subject's are known.
type histories struct {
	recent  map[object]history
	spooled audit.Spool[history]
}

func (all *histories) add(e *event.Event) {
	o, access := e.ObjectRef, audit.AccessOf(e)
	isWrite := access == audit.Write && attribution.OutcomeOf(e) == attribution.Succeeded
	wasFound := access == audit.Read && e.Verb == "get" && e.Stage == event.ResponseComplete
	if !isWrite && !wasFound {
		return
	}
	at := e.RequestReceivedTimestamp.UnixMicro()
	h := history{Namespace: strings.Clone(o.Namespace), Name: strings.Clone(o.Name), First: at, Last: at, FirstCreated: e.Verb == "create"}
	switch {
	case wasFound:
	case strings.HasPrefix(e.Verb, "delete"):
		h.Deleted = writeOf(e)
	case keepsValue(e):
		h.Kept = writeOf(e)
	case strings.HasPrefix(e.EffectiveUser(), serviceAccountPrefix):
		h.Written = writeOf(e)
	default:
		h.Written, h.ByPerson = writeOf(e), at
	}
	if all.recent[h.key()] = all.recent[h.key()].merge(h); len(all.recent) == maxRecent {
		all.spill()
	}
}

func (all *histories) spill() {
	for _, h := range all.recent {
		all.spooled.Add(h)
	}
	clear(all.recent)
}

// loadHistories keeps the histories that a row can need. It comes after the last request.
func (c *Collector) loadHistories(passwords map[object]*password) error {
	c.everyone.spill()
	listed := 0
	return c.everyone.spooled.Each(func(h history) {
		key := h.key()
		account, _ := credentialOf(key)
		_, known := c.histories[key]
		switch {
		case known, key.name == "", c.contexts[releaseOrSecret(key)] != nil, passwords[account] != nil:
		case listed < maxListed && slices.ContainsFunc(listsOf(key), func(list object) bool { return c.maybeSeen[list].access != "" }):
			listed++
		default:
			return
		}
		c.histories[key] = c.histories[key].merge(h)
	})
}

// listsOf returns the lists that can return a Secret.
func listsOf(secret object) []object {
	lists := []object{{Secret, secret.namespace, ""}, {kind: Secret}}
	if releaseOrSecret(secret).kind == helmRelease {
		lists = append(lists, object{helmRelease, secret.namespace, ""}, object{kind: helmRelease})
	}
	return lists
}

// listedBy returns NAMESPACE/NAME of the Secrets that a list can have returned.
func (c *Collector) listedBy(list object, s sight, namespace string) (names []string) {
	for key, h := range c.histories {
		inScope := (namespace == "" || key.namespace == namespace) && slices.Contains(listsOf(key), list)
		if inScope && h.existedDuring(s) {
			names = append(names, key.namespace+"/"+key.name)
		}
	}
	slices.Sort(names)
	return names
}

func (c *Collector) lastDeletion(secret object) write {
	return later(c.histories[secret].Deleted, c.histories[object{Secret, secret.namespace, ""}].Deleted)
}

// secretRow says what has happened to a Secret since the subject saw it.
func (c *Collector) secretRow(key object, s sight) Row {
	h, target := c.histories[key], c.targets[key]
	last, state := c.lastDeletion(key), Deleted
	if written := later(h.Written, target.lastPublished()); written.At > last.At {
		last, state = written, Written
	}
	row := changedSince(s, last, state)
	switch {
	case target.hidesLogin(s):
		row.Action, row.State = s.action, LoginUnknown
	case row.State == NotWritten && h.Kept.time().After(s.at):
		row.setChange(row.Action, NotChanged, h.Kept)
	case row.State == Written && max(h.ByPerson, target.lastPublished().At) <= s.at.UnixMicro():
		row.Reason = "probably unchanged, because controllers rewrite the same value"
	}
	if target != nil && row.Action == Rotate {
		row.Reason = "replace it with a switch"
	}
	return row
}

func changedSince(s sight, last write, state State) Row {
	row := Row{Action: Check, Access: s.access, Time: s.at, State: NotWritten}
	if at := last.time(); at.After(s.at) || state == Deleted && last.At == s.at.UnixMicro() {
		row.setChange(Check, state, last)
	}
	if !last.time().After(s.until) { // a watch also delivers the writes before its end
		row.Action = s.action
	}
	return row
}
