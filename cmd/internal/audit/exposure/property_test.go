package exposure

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
)

func (s Subject) argument() string { return cmp.Or(s.User, "--token="+s.Token) }

func rowsOf(t *testing.T, subject Subject, events []event.Event, accounts []*audit.Account) result {
	t.Helper()
	c := NewCollector(subject, time.Time{}, time.Time{})
	defer c.Close()
	feed(t, c, events)
	require.NoError(t, c.followTokens(func(string) error {
		feed(t, c, events)
		return nil
	}))
	rows, _, err := c.Rows(accounts, own, "")
	require.NoError(t, err)
	return resultOf(t, rows)
}

func rowsIn(t *testing.T, log string, accounts []*audit.Account, arguments ...string) result {
	t.Helper()
	out, err := run(log, accounts, append(arguments, "-o=json")...)
	require.NoError(t, err)
	var report Report
	require.NoError(t, json.Unmarshal([]byte(out), &report))
	return resultOf(t, report.Rows)
}

func resultOf(t *testing.T, rows []Row) result {
	found := result{}
	for _, r := range rows {
		if r.target != nil { // its mints may have duplicates
			r.target = &target{object: r.target.object, logins: slices.Sorted(slices.Values(r.target.logins))}
		}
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
			seeds, isExhaustive := uint64(40), need.Exhaustive(t)
			if isExhaustive {
				seeds = 800
			}
			for seed := range seeds {
				w := newWorld(seed, c.isSubject)
				mixed := slices.Concat(w.events, w.events[:w.IntN(len(w.events))])
				w.Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
				both, logOnly := rowsOf(t, c.subject, mixed, w.view()), rowsOf(t, c.subject, mixed, nil)
				require.Equal(t, rowsOf(t, c.subject, w.events, w.view()), both, "seed %d: order or duplicates changed the result", seed)
				for _, found := range []result{both, logOnly} {
					w.checkSecrets(t, seed, found)
					w.checkLogins(t, seed, found)
					w.checkFootholds(t, seed, found)
					for _, row := range found {
						states[row.State]++
					}
				}
				w.checkPasswords(t, seed, both, logOnly)
				w.checkExpiredLog(t, seed, c.subject)
				require.False(t, len(both) == 0 && w.holdsAnything(), "seed %d: an all-clear", seed)
				if seed%8 > 0 { // the whole command is slower
					continue
				}
				w.checkOtherCluster(t, seed, c.subject)
				w.checkAllClear(t, seed, pick(w, c.subject, c.subject, Subject{User: pick(w, "Jane", "jnae", "oidc:jane")}))
			}
			if !isExhaustive { // too few worlds to reach every state
				return
			}
			for state := range stateTexts {
				if state == LoginUnknown { // it needs a log without reads of credentials
					continue
				}
				require.NotZero(t, states[state], "no seed produced the state %s", state)
			}
		})
	}
	t.Run("scope", func(t *testing.T) {
		for seed := range uint64(need.Rounds(30, 100)) {
			newWorld(seed, func(sender) bool { return false }).checkScope(t, seed)
		}
	})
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
		if safe := newest.Operation == ledger.Revoke || newest.By == "ops" && newest.ImpersonatedBy != "jane"; safe && !w.mintedAsOpsAround(key, newest.At) && a.Hashed && !a.OutOfBand && !a.NotApplied {
			require.False(t, both.has(key), "seed %d: %v was replaced: %+v", seed, key, both[key])
		}
	}
}

// mintedAsOpsAround reports whether a history entry of ops can be the subject's, because a conflict hides an impersonator.
func (w *world) mintedAsOpsAround(key object, at time.Time) bool {
	return slices.ContainsFunc(w.events, func(e event.Event) bool {
		asOps := e.User.Username == "jane" && e.EffectiveUser() == "ops"
		return asOps && *e.ObjectRef == credentialRef(key.namespace, key.name, "mint") && attribution.CouldCommitAt(&e, at)
	})
}

// checkExpiredLog drops the start of the log. The view must still account for current passwords, if the rest shows which
// usernames the subject has.
func (w *world) checkExpiredLog(t *testing.T, seed uint64, subject Subject) {
	rest := slices.Clone(w.events[w.IntN(len(w.events)):])
	for _, e := range w.events {
		if e.Annotations[event.IssuedCredentialAnnotation] != "" {
			rest = append(rest, e)
		}
	}
	for _, s := range slices.Concat(senders, w.issued) {
		rest = append(rest, newEvent(s, w.now.Add(time.Hour), "get", secretRef("shop", "s0"), 403))
	}
	found := rowsOf(t, subject, rest, w.view())
	for key, a := range w.accounts {
		require.True(t, !a.exists || !a.stored.minted || found.has(key), "seed %d: %v is missing after the log expired", seed, key)
	}
}

// checkLogins requires the logins whose passwords the subject got from a switch or from its target.
func (w *world) checkLogins(t *testing.T, seed uint64, found result) {
	for namespace, target := range w.targets {
		for _, a := range target.logins {
			key := object{Password, namespace, a.Name}
			row := found[key]
			require.True(t, !a.stored.known || found.has(key), "seed %d: %v is missing", seed, key)
			if a.stored.known && !a.stored.viaLists && row.State != Concurrent {
				require.Equal(t, Rotate, row.Action, "seed %d: %+v", seed, row)
			}
			command, _ := (&Search{command: &cobra.Command{}}).rotation(&row)
			require.NotContains(t, command, "credentials mint", "seed %d", seed)
		}
	}
}

func (w *world) checkFootholds(t *testing.T, seed uint64, found result) {
	listed := map[[2]string]bool{}
	for key := range found {
		if key.kind == ServiceAccount || key.kind == Object {
			listed[[2]string{key.namespace, path.Base(key.name)}] = true
		}
	}
	require.Equal(t, w.footholds, listed, "seed %d", seed)
}

// checkOtherCluster exports the log together with the writes in another cluster.
func (w *world) checkOtherCluster(t *testing.T, seed uint64, subject Subject) {
	if len(w.elsewhere) == 0 {
		return
	}
	var records []string
	for cluster, events := range map[string][]event.Event{"prod": w.events, "staging": w.elsewhere} {
		for line := range strings.Lines(logOf(t, events...)) {
			records = append(records, fmt.Sprintf(`{"cluster":%q,"event":%s}`, cluster, strings.TrimSpace(line)))
		}
	}
	export := "[" + strings.Join(records, ",\n") + "]"
	_, err := run(export, nil, subject.argument())
	require.ErrorContains(t, err, "--cluster", "seed %d", seed)
	w.checkSecrets(t, seed, rowsIn(t, export, nil, subject.argument(), "--cluster=prod"))
}

func (w *world) holdsAnything() bool {
	holds := len(w.routes)+len(w.footholds) > 0
	for _, s := range w.secrets {
		holds = holds || s.exists && s.value.known
	}
	accounts := slices.Collect(maps.Values(w.accounts))
	for _, t := range w.targets {
		accounts = append(accounts, t.logins[:]...)
	}
	return holds || slices.ContainsFunc(accounts, func(a *modelAccount) bool { return a.stored.known || a.applied.known })
}

// checkAllClear asks about the subject, under a name that may be misspelled.
func (w *world) checkAllClear(t *testing.T, seed uint64, asked Subject) {
	out, err := run(logOf(t, w.events...), w.view(), asked.argument(), "--exit-code", "--until="+w.now.Add(time.Second).Format(time.RFC3339))
	require.False(t, strings.Contains(out, "Nothing to rotate") && w.holdsAnything(), "seed %d: %s", seed, out)
	if asked.User != "" && asked.User != "jane" {
		require.Error(t, err, "seed %d: %s", seed, asked.User)
	}
}
