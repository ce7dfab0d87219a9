package archive

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

var (
	otherKey  = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{42}, ed25519.SeedSize))
	yesterday = time.Now().UTC().Truncate(oneDay).Add(-12 * time.Hour)
)

func publicKeys(keys ...ed25519.PrivateKey) (public []ed25519.PublicKey) {
	for _, key := range keys {
		public = append(public, key.Public().(ed25519.PublicKey))
	}
	return public
}

// findings lists the kinds of differences and doubts in a verdict. A fatal doubt ends with "!".
func findings(v Verdict) string {
	var all []string
	for _, d := range v.Differences {
		all = append(all, string(d.Fault))
	}
	for _, d := range v.Doubts {
		all = append(all, string(d.Reason)+map[bool]string{true: "!"}[d.Fatal])
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

// A scenario is an export under construction, with the options to verify it.
type scenario struct {
	VerifyOptions
	t     *testing.T
	chain *chain
	rows  []row
}

// newScenario has three batches of two mints each. Rows 2, 5 and 8 are the seals.
func newScenario(t *testing.T) *scenario {
	s := &scenario{t: t, VerifyOptions: later(VerifyOptions{Keys: publicKeys(testKey)}), chain: &chain{cluster: DefaultCluster, since: yesterday}}
	for i := range 3 {
		s.seal(testKey, auditlog.Mints(yesterday, 2*i, 2*i+2)...)
	}
	return s
}

func (s *scenario) seal(key ed25519.PrivateKey, events ...event.Event) {
	var entries []entry
	for _, e := range events {
		encoded, err := newEntry(DefaultCluster, e.Identity(), attribution.Identities{}, &e)
		require.NoError(s.t, err)
		entries = append(entries, encoded)
	}
	s.chain.key = key
	e, lines, err := s.chain.seal(entries)
	require.NoError(s.t, err)
	s.chain.since, s.chain.heads = e.Since, e.Heads
	for _, line := range lines {
		var r row
		require.NoError(s.t, json.Unmarshal(line, &r))
		s.rows = append(s.rows, r)
	}
}

func (s *scenario) loseStream() { s.chain = &chain{cluster: DefaultCluster} }
func (s *scenario) record()     { s.Heads, s.RecordedSince = s.Heads.Join(s.chain.heads), yesterday }

// withholdNextDay seals the first batches of two more days, as after a backlog. Only the second, which names the first, is stored.
func (s *scenario) withholdNextDay() {
	stored := len(s.rows)
	s.seal(testKey, auditlog.Mint(yesterday.Add(oneDay/2), 10))
	s.rows = s.rows[:stored]
	s.seal(testKey, auditlog.Mint(yesterday.Add(-oneDay), 11))
}

func (s *scenario) copyUnsigned(changes row) {
	copied := maps.Clone(s.rows[3])
	copied[fieldBatch], copied[fieldEventID] = "", ""
	maps.DeleteFunc(copied, func(name, _ string) bool { return strings.HasPrefix(name, "class.") })
	maps.Copy(copied, changes)
	s.rows = append(s.rows, copied)
}

func (s *scenario) addField(name, value string) {
	for _, r := range s.rows {
		r[name] = value
	}
}

func (s *scenario) verify() (Verdict, error) {
	return VerifyExport(DefaultCluster, bytes.NewReader(marshal(s.rows)), s.VerifyOptions)
}

type verdictCase struct {
	name, want string
	change     func(*scenario)
}

func checkVerdicts(t *testing.T, cases []verdictCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newScenario(t)
			c.change(s)
			verdict, err := s.verify()
			require.NoError(t, err)
			assert.Equal(t, c.want, findings(verdict))
		})
	}
}

func TestVerifyDoesNotAccuseAnHonestArchive(t *testing.T) {
	next, decision := auditlog.Mint(yesterday, 10), "annotations."+event.DecisionAnnotation
	checkVerdicts(t, []verdictCase{
		{"untouched", "", func(*scenario) {}},
		{"signed twice", "", func(s *scenario) { s.loseStream(); s.seal(testKey, auditlog.Mints(yesterday, 1, 5)...) }},
		{"export starts within a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[1:] }},
		{"export starts after a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[3:] }},
		{"export starts at --since", "PartialDay", func(s *scenario) { s.rows, s.Kept = s.rows[3:], yesterday.Add(2*time.Millisecond) }},
		{"export ends within a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[:7] }},
		{"row in transit", "Pending", func(s *scenario) { s.rows, s.Now = slices.Delete(s.rows, 6, 7), time.Now() }},
		{"batch in transit", "Pending", func(s *scenario) { s.rows, s.Now = slices.Delete(s.rows, 3, 6), time.Now() }},
		{"first batch of a day in transit", "Pending", func(s *scenario) { s.withholdNextDay(); s.Now = time.Now() }},
		{"just installed", "Pending", func(s *scenario) { s.rows, s.Keys, s.RecordedSince = nil, nil, s.Now }},
		{"first key not recorded yet", "Pending", func(s *scenario) { s.Keys, s.RecordedSince, s.Now = nil, yesterday, time.Now() }},
		{"new key not recorded yet", "Pending", func(s *scenario) { s.seal(otherKey, next); s.Now = time.Now() }},
		{"new key not given", "UnknownKey!", func(s *scenario) { s.seal(otherKey, next); s.record() }},
		{"wrong key", "NothingSigned! UnknownKey!", func(s *scenario) { s.Keys = publicKeys(otherKey) }},
		{"reinstalled without the record", "EarlierKey", func(s *scenario) { s.loseStream(); s.seal(otherKey, next); s.Keys = publicKeys(otherKey) }},
		{"revoked key with a successor", "", func(s *scenario) { s.seal(otherKey, next); s.Keys, s.Revoked = publicKeys(otherKey), s.Keys }},
		{"revoked key with recorded heads", "", func(s *scenario) { s.record(); s.Revoked = s.Keys }},
		{"rolled back to 0.1.0", "Unsigned", func(s *scenario) { s.rows = append(s.rows, toRow("", &next)) }},
		{"proxy adds a field", "AddedField", func(s *scenario) { s.addField("env", "prod") }},
		{"shipper copies", "", func(s *scenario) { s.copyUnsigned(nil) }},
		{"shipper truncates the time", "", func(s *scenario) { s.copyUnsigned(row{fieldReceived: yesterday.Format(time.RFC3339)}) }},
		{"shipper renames the decision", "", func(s *scenario) {
			s.copyUnsigned(row{decision: "", "annotations." + event.DedottedDecisionAnnotation: "allow"})
		}},
		{"shipper drops the user", "Unsigned", func(s *scenario) { s.copyUnsigned(row{fieldUser: ""}) }},
		{"audit ID reused", "Unsigned", func(s *scenario) {
			at := yesterday.Add(time.Second / 2).Format(time.RFC3339Nano)
			s.copyUnsigned(row{fieldUser: "ivan", fieldTime: at, fieldReceived: at, fieldStaged: at})
		}},
	})
}

func TestVerifyDetectsForgeries(t *testing.T) {
	byIvan := auditlog.Mint(yesterday, 2)
	byIvan.User.Username = "ivan"
	checkVerdicts(t, []verdictCase{
		{"other user", "Contradicting", func(s *scenario) { s.copyUnsigned(row{fieldUser: "ivan"}) }},
		{"other code", "Contradicting", func(s *scenario) { s.copyUnsigned(row{fieldCode: "403"}) }},
		{"made a dry run", "Contradicting", func(s *scenario) { s.copyUnsigned(row{fieldMessage: "/mint?dryRun=All"}) }},
		{"other person", "Contradicting", func(s *scenario) { s.copyUnsigned(row{"user_extra.username": `["ivan"]`}) }},
		{"annotated as a dry run", "Contradicting", func(s *scenario) { s.copyUnsigned(row{"annotations." + event.DryRunAnnotation: "true"}) }},
		{"other classification", "Inserted", func(s *scenario) { s.copyUnsigned(row{attribution.FieldKind: "Revoke"}) }},
		{"unreadable for Go but not for the panel", "Unsigned", func(s *scenario) { s.copyUnsigned(row{fieldUser: "ivan", fieldStaged: ""}) }},
		{"invented in Cozystack's group", "Unsigned", func(s *scenario) { s.copyUnsigned(row{fieldAuditID: "new", "objectRef.apiGroup": "core.cozystack.io"}) }},
		{"disguised as 0.1.0", "Contradicting", func(s *scenario) { s.rows = append(s.rows, toRow("", &byIvan)) }},
		{"disguised as a new key", "Contradicting Pending", func(s *scenario) { s.seal(otherKey, byIvan); s.Now = time.Now() }},
		{"row's stream labels", "Altered", func(s *scenario) { s.rows[3]["_stream"] = `{log_source="audit_log"}` }},
		{"seal's stream labels", "Altered", func(s *scenario) { s.rows[5]["_stream"] = `{}` }},
		{"impersonation disguised as a proxy's field", "Altered", func(s *scenario) { s.addField(fieldEffective, "ivan") }},
		{"classification disguised as a proxy's field", "Altered", func(s *scenario) { s.addField(attribution.FieldKind, "Housekeeping") }},
		{"start removed despite --since", "Removed", func(s *scenario) { s.rows, s.Kept = s.rows[3:], yesterday.Truncate(oneDay) }},
		{"batch removed", "Removed", func(s *scenario) { s.rows = slices.Delete(s.rows, 3, 6) }},
		{"recorded row removed at once", "Removed", func(s *scenario) { s.record(); s.rows, s.Now = slices.Delete(s.rows, 6, 7), time.Now() }},
		{"day removed", "Removed", func(s *scenario) { s.withholdNextDay() }},
		{"recorded day removed at once", "Removed", func(s *scenario) { s.withholdNextDay(); s.record(); s.Now = time.Now() }},
		{"everything removed", "NothingSigned! Removed", func(s *scenario) { s.record(); s.rows = nil }},
		{"appended with a revoked key", "RevokedKey!", func(s *scenario) { s.record(); s.seal(testKey, auditlog.Mint(yesterday, 10)); s.Revoked = s.Keys }},
	})
}

func TestMissingRow(t *testing.T) {
	const missing = 4 // the second row of its batch
	// verify reads an export that lacks the row, and lacks its seal from a pass on.
	verify := func(t *testing.T, sealPasses int) (Difference, *scenario) {
		s := newScenario(t)
		verdict, err := VerifyExportFunc(DefaultCluster, func() (io.ReadCloser, error) {
			rows := slices.Clone(s.rows)
			rows[missing] = row{}
			if sealPasses--; sealPasses < 0 {
				rows[missing+1] = row{}
			}
			return io.NopCloser(bytes.NewReader(marshal(rows))), nil
		}, s.VerifyOptions)
		require.NoError(t, err)
		require.Equal(t, "Removed", findings(verdict))
		require.Len(t, verdict.Differences, 1)
		return verdict.Differences[0], s
	}
	t.Run("has the time and namespace that its seal lists", func(t *testing.T) {
		difference, s := verify(t, math.MaxInt)
		at, err := readTime(s.rows[missing], fieldTime)
		require.NoError(t, err)
		assert.Equal(t, Difference{Fault: Removed, Namespace: "tenant-acme", First: at, Last: at, Rows: 1}, difference)
	})
	t.Run("is reported although its seal disappears during the verification", func(t *testing.T) {
		difference, s := verify(t, 3)
		at, err := readTime(s.rows[missing-1], fieldTime)
		require.NoError(t, err)
		assert.Equal(t, Difference{Fault: Removed, First: at, Last: at, Rows: 1}, difference)
	})
}

func TestSealOfANewerFormatIsAnError(t *testing.T) {
	verify := func(key ed25519.PrivateKey) (Verdict, error) {
		s := newScenario(t)
		r, _ := (&Seal{Version: sealVersion + 1, Cluster: DefaultCluster}).row(key, yesterday)
		s.rows = append(s.rows, r)
		return s.verify()
	}
	_, err := verify(testKey)
	assert.ErrorIs(t, err, ErrNewerFormat)
	verdict, err := verify(otherKey)
	require.NoError(t, err, "only a trusted key can stop the verification")
	assert.Equal(t, "Inserted", findings(verdict))
}

func TestQueriesTellSignedRowsFromForgedOnes(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	a, keys, list := v.archive(), publicKeys(testKey), mints(0, pageSize+50)
	require.NoError(t, a.Import(t.Context(), testKey, slices.Collect(slices.Chunk(list, 2))...))
	forged := list[7]
	forged.User.Username = "olga"
	require.NoError(t, a.Import(t.Context(), otherKey, []event.Event{forged}))
	original := victorialogs.Rows(t, v.URL, exactly(fieldAuditID, list[50].AuditID))[0] // at the end of the first page
	for _, batch := range []string{"", original[fieldBatch], strings.Repeat(`"`, 20_000)} {
		victorialogs.InsertUnsignedCopy(t, v.URL, original, row{fieldUser: "ivan", fieldBatch: batch})
	}
	counts := map[string]int{}
	require.NoError(t, a.records(t.Context(), Query{}, keys, func(r row, signed bool) error {
		counts[fmt.Sprint(r[fieldUser], " ", signed)]++
		return nil
	}))
	assert.Equal(t, map[string]int{"jane true": len(list), "ivan false": 3, "olga false": 1}, counts)
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(query(t, a.WithKeys(keys), Query{})))
	verdict, err := a.Verify(t.Context(), later(VerifyOptions{Keys: keys}))
	require.NoError(t, err)
	assert.Equal(t, "Contradicting EarlierKey Inserted", findings(verdict))
}
