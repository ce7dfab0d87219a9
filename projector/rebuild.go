package projector

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Rebuild makes histories anew from ledgers and an archive's events, in any order, and compares them with what stands on
// the Secrets. What it holds is bounded by the accounts.
type Rebuild struct {
	own      []string
	accounts map[target]*rebuilt
}

type rebuilt struct {
	Account
	shown  string // the annotation
	room   int    // for it
	events []event.Event
	enough int // events above which those go that change nothing
}

// spare is how many events of an account are held that may change nothing.
const spare = 32

// NewRebuild is one without accounts. own are the usernames that New is given.
func NewRebuild(own []string) *Rebuild {
	return &Rebuild{own: own, accounts: map[target]*rebuilt{}}
}

// Add reports whether the Secret is that of an account whose ledger can be read.
func (r *Rebuild) Add(secret *corev1.Secret) bool {
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		return false
	}
	t := target{secret.Namespace, strings.TrimSuffix(secret.Name, event.AccountSecretSuffix)}
	r.accounts[t] = &rebuilt{
		Account: t.of(secret, book), shown: secret.Annotations[history.Annotation], room: room(secret.Annotations), enough: spare,
	}
	return true
}

// Take keeps of an event what a history may rest on.
func (r *Rebuild) Take(e event.Event) {
	a := r.accounts[targetOf(e)]
	if a == nil || e.IsWrite() && !matters(e, r.own) {
		return
	}
	if e, ok := readable(e); ok && a.bears(e) {
		if a.events == nil {
			a.events = make([]event.Event, 0, 2*len(a.Ledger.Entries)) // a request and its commit
		}
		a.events = append(a.events, e)
	}
	if len(a.events) > a.enough {
		a.events = a.evidence(a.readable(a.events), r.own)
		a.enough = len(a.events) + spare
	}
}

// A Rewritten is an account that shows another history than its ledger and the archive make.
type Rewritten struct {
	Namespace  string          `json:"namespace"`
	Credential string          `json:"credential"`
	Oldest     time.Time       `json:"oldest"` // change in the ledger
	Shown      history.History `json:"shown"`
	Rebuilt    history.History `json:"rebuilt"`
}

// writtenEarlier reports whether shown is how a release before 0.3.0 stored the rebuilt history: in other words, without
// candidates, and with writers in any order, the garbage collector among them.
func (r *Rebuild) writtenEarlier(shown, rebuilt history.History) bool {
	if len(shown.Candidates) > 0 || len(shown.Findings)+len(shown.Writers) == 0 {
		return false
	}
	normalized := func(h history.History) string {
		h.Candidates = nil
		h.Writers = slices.DeleteFunc(slices.Sorted(slices.Values(h.Writers)), func(name string) bool {
			return slices.Contains(attribution.Collectors(), name) || attribution.Components(r.own).Has(name)
		})
		return h.Reworded().Encode()
	}
	return normalized(shown) == normalized(rebuilt)
}

// Differences are those of accounts that had not changed for a while at a time. Of what happened before since the archive
// may know nothing: there what is shown is believed as far as the ledger confirms it.
func (r *Rebuild) Differences(since, at time.Time, gaps []gap.Gap) []Rewritten {
	var all []Rewritten
	for t, a := range r.accounts {
		if at.Sub(a.Ledger.Newest().At) < settleIntents+ledger.WriteBudget {
			continue // its events may be on their way
		}
		a.Gaps = gaps
		isOld := func(e history.Entry) bool {
			i := slices.IndexFunc(a.Ledger.Entries, func(is ledger.Entry) bool { return is.ID == e.ID })
			return i >= 0 && a.Ledger.Entries[i].At.Before(since)
		}
		shown := a.Before
		a.Before.Entries = slices.DeleteFunc(slices.Clone(shown.Entries), func(e history.Entry) bool { return !isOld(e) })
		made := Fold(a.Account, a.events, r.own)
		if a.Ledger.Oldest().At.Before(since) {
			made.Findings, made.Writers, made.Candidates = shown.Findings, shown.Writers, shown.Candidates // what they rest on may be older
		}
		if text, _ := fitInto(made, a.room); text != a.shown && !r.writtenEarlier(shown, made) {
			all = append(all, Rewritten{t.namespace, t.credential, a.Ledger.Oldest().At, shown, made})
		}
	}
	slices.SortFunc(all, func(a, b Rewritten) int {
		return strings.Compare(a.Namespace+"/"+a.Credential, b.Namespace+"/"+b.Credential)
	})
	return all
}
