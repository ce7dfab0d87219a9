package exposure

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

func rowsOf(t *testing.T, subject Subject, events []event.Event, accounts []*audit.Account) result {
	t.Helper()
	c := NewCollector(subject, time.Time{})
	merger := audit.NewMerger(c)
	for _, e := range events {
		merger.Add(e, "")
	}
	require.NoError(t, merger.Flush())
	rows, _, err := c.Rows(accounts, own, "")
	require.NoError(t, err)
	found := result{}
	for _, r := range rows {
		found[object{r.Kind, r.Namespace, r.Name}] = r
	}
	require.Len(t, found, len(rows), "an object has two rows")
	return found
}

func (r result) has(key object) bool { return r[key].Action != "" }

// accountsFor reports whether a value that the subject knows is listed, by name or as part of a list.
func (r result) accountsFor(key object, v *value) bool {
	listed := r.has(object{Secret, key.namespace, ""}) || r.has(object{kind: Secret})
	return !v.known || r.has(key) || v.viaLists && listed
}

func TestExposureAgreesWithModel(t *testing.T) {
	for name, c := range map[string]struct {
		subject   Subject
		isSubject func(sender) bool
	}{
		"user":  {Subject{User: "jane"}, func(s sender) bool { return s.isJane }},
		"token": {Subject{Token: "1eac"}, func(s sender) bool { return s.isLeaked }},
	} {
		t.Run(name, func(t *testing.T) {
			states := map[State]int{}
			for seed := range uint64(800) {
				w := newWorld(seed, c.isSubject)
				mixed := slices.Concat(w.events, w.events[:w.IntN(len(w.events))])
				w.Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
				both, logOnly := rowsOf(t, c.subject, mixed, w.view()), rowsOf(t, c.subject, mixed, nil)
				require.Equal(t, rowsOf(t, c.subject, w.events, w.view()), both, "seed %d: order or duplicates changed the result", seed)
				for _, found := range []result{both, logOnly} {
					w.checkSecrets(t, seed, found)
					for _, row := range found {
						states[row.State]++
					}
				}
				w.checkPasswords(t, seed, both, logOnly)
				w.checkExpiredLog(t, seed, c.subject)
			}
			for state := range stateTexts {
				require.NotZero(t, states[state], "no seed produced the state %s", state)
			}
		})
	}
}

// checkSecrets compares exactly: the model knows which rows there must be, and in which section.
func (w *world) checkSecrets(t *testing.T, seed uint64, found result) {
	for key, s := range w.secrets {
		require.True(t, found.accountsFor(key, s.value), "seed %d: %v is missing", seed, key)
		require.Equal(t, s.touched, found.has(key), "seed %d: %v", seed, key)
		require.Equal(t, s.unchanged, found[key].Action == Rotate, "seed %d: %v: %+v", seed, key, found[key])
		pod := object{Pod, key.namespace, key.name}
		require.Equal(t, w.routes[pod], found.has(pod), "seed %d: %v", seed, pod)
	}
}

func (w *world) checkPasswords(t *testing.T, seed uint64, both, logOnly result) {
	for key, a := range w.accounts {
		require.True(t, logOnly.accountsFor(key, a.stored), "seed %d: %v is missing without the view", seed, key)
		require.True(t, both.accountsFor(key, a.stored), "seed %d: %v is missing", seed, key)
		if !a.exists {
			continue
		}
		require.True(t, both.accountsFor(key, a.applied), "seed %d: %v is missing, although the engine accepts it", seed, key)
		if a.stored.minted || a.stored.known && a.OutOfBand && a.Hashed {
			require.Equal(t, Rotate, both[key].Action, "seed %d: %v", seed, key)
		}
		if a.stored.minted {
			require.True(t, logOnly[key].Action == Rotate || logOnly[key].State == Concurrent, "seed %d: %v: %+v", seed, key, logOnly[key])
		}
		newest := a.Entries[0]
		if safe := newest.Operation == ledger.Revoke || newest.By == "ops" && newest.ImpersonatedBy != "jane"; safe && a.Hashed && !a.OutOfBand && !a.NotApplied {
			require.False(t, both.has(key), "seed %d: %v was replaced: %+v", seed, key, both[key])
		}
	}
}

// checkExpiredLog drops the start of the log. The view must still account for current passwords, if the rest shows which
// usernames the subject has.
func (w *world) checkExpiredLog(t *testing.T, seed uint64, subject Subject) {
	rest := slices.Clone(w.events[w.IntN(len(w.events)):])
	for _, s := range senders {
		rest = append(rest, newEvent(s, w.now.Add(time.Hour), "get", secretRef("shop", "s0"), 403))
	}
	found := rowsOf(t, subject, rest, w.view())
	for key, a := range w.accounts {
		require.True(t, !a.exists || !a.stored.minted || found.has(key), "seed %d: %v is missing after the log expired", seed, key)
	}
}
