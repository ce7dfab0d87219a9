package checker_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// A scenario is an export under construction, with the options to verify it.
type scenario struct {
	checker.VerifyOptions
	t     *testing.T
	chain *format.Sealer
	rows  []format.Row
}

// newScenario has three batches of two mints each. Rows 2, 5 and 8 are the seals.
func newScenario(t *testing.T) *scenario {
	s := &scenario{t: t, VerifyOptions: archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key)}), chain: &format.Sealer{Cluster: search.DefaultCluster, Since: archivetest.Yesterday}}
	for i := range 3 {
		s.seal(archivetest.Key, auditlog.Mints(archivetest.Yesterday, 2*i, 2*i+2)...)
	}
	return s
}

func (s *scenario) seal(key ed25519.PrivateKey, events ...event.Event) {
	var entries []format.Entry
	for _, e := range events {
		encoded, err := format.NewEntry(search.DefaultCluster, e.Identity(), attribution.Identities{}, &e)
		require.NoError(s.t, err)
		entries = append(entries, encoded)
	}
	s.chain.Key = key
	e, lines, err := s.chain.Seal(entries)
	require.NoError(s.t, err)
	s.chain.Since, s.chain.Heads = e.Since, e.Heads
	for _, line := range lines {
		var r format.Row
		require.NoError(s.t, json.Unmarshal(line, &r))
		s.rows = append(s.rows, r)
	}
}

func (s *scenario) loseStream() { s.chain = &format.Sealer{Cluster: search.DefaultCluster} }

func (s *scenario) record() {
	s.Heads, s.RecordedSince = s.Heads.Join(s.chain.Heads), archivetest.Yesterday
}

// withholdNextDay seals the first batches of two more days, as after a backlog. Only the second, which names the first, is stored.
func (s *scenario) withholdNextDay() {
	stored := len(s.rows)
	s.seal(archivetest.Key, auditlog.Mint(archivetest.Yesterday.Add(timing.Day/2), 10))
	s.rows = s.rows[:stored]
	s.seal(archivetest.Key, auditlog.Mint(archivetest.Yesterday.Add(-timing.Day), 11))
}

func (s *scenario) copyUnsigned(changes format.Row) {
	copied := maps.Clone(s.rows[3])
	copied[format.FieldBatch], copied[format.FieldEventID] = "", ""
	maps.DeleteFunc(copied, func(name, _ string) bool { return strings.HasPrefix(name, "class.") })
	maps.Copy(copied, changes)
	s.rows = append(s.rows, copied)
}

func (s *scenario) addField(name, value string) {
	for _, r := range s.rows {
		r[name] = value
	}
}

func (s *scenario) verify() (checker.Verdict, error) {
	return checker.VerifyExport(search.DefaultCluster, bytes.NewReader(format.MarshalLine(s.rows)), s.VerifyOptions)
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
			assert.Equal(t, c.want, archivetest.Findings(verdict))
		})
	}
}

func TestVerifyDoesNotAccuseAnHonestArchive(t *testing.T) {
	next, decision := auditlog.Mint(archivetest.Yesterday, 10), "annotations."+event.DecisionAnnotation
	checkVerdicts(t, []verdictCase{
		{"untouched", "", func(*scenario) {}},
		{"signed twice", "", func(s *scenario) {
			s.loseStream()
			s.seal(archivetest.Key, auditlog.Mints(archivetest.Yesterday, 1, 5)...)
		}},
		{"export starts within a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[1:] }},
		{"export starts after a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[3:] }},
		{"export starts at --since", "PartialDay", func(s *scenario) { s.rows, s.Kept = s.rows[3:], archivetest.Yesterday.Add(2*time.Millisecond) }},
		{"export ends within a batch", "PartialDay", func(s *scenario) { s.rows = s.rows[:7] }},
		{"row in transit", "Pending", func(s *scenario) { s.rows, s.Now = slices.Delete(s.rows, 6, 7), time.Now() }},
		{"batch in transit", "Pending", func(s *scenario) { s.rows, s.Now = slices.Delete(s.rows, 3, 6), time.Now() }},
		{"first batch of a day in transit", "Pending", func(s *scenario) { s.withholdNextDay(); s.Now = time.Now() }},
		{"just installed", "Pending", func(s *scenario) { s.rows, s.Keys, s.RecordedSince = nil, nil, s.Now }},
		{"first key not recorded yet", "Pending", func(s *scenario) { s.Keys, s.RecordedSince, s.Now = nil, archivetest.Yesterday, time.Now() }},
		{"new key not recorded yet", "Pending", func(s *scenario) { s.seal(archivetest.OtherKey, next); s.Now = time.Now() }},
		{"new key not given", "UnknownKey!", func(s *scenario) { s.seal(archivetest.OtherKey, next); s.record() }},
		{"wrong key", "NothingSigned! UnknownKey!", func(s *scenario) { s.Keys = archivetest.PublicKeys(archivetest.OtherKey) }},
		{"reinstalled without the record", "EarlierKey", func(s *scenario) {
			s.loseStream()
			s.seal(archivetest.OtherKey, next)
			s.Keys = archivetest.PublicKeys(archivetest.OtherKey)
		}},
		{"revoked key with a successor", "", func(s *scenario) {
			s.seal(archivetest.OtherKey, next)
			s.Keys, s.Revoked = archivetest.PublicKeys(archivetest.OtherKey), s.Keys
		}},
		{"revoked key with recorded heads", "", func(s *scenario) { s.record(); s.Revoked = s.Keys }},
		{"rolled back to 0.1.0", "Unsigned", func(s *scenario) { s.rows = append(s.rows, format.ToRow("", &next)) }},
		{"proxy adds a field", "AddedField", func(s *scenario) { s.addField("env", "prod") }},
		{"shipper copies", "", func(s *scenario) { s.copyUnsigned(nil) }},
		{"shipper truncates the time", "", func(s *scenario) {
			s.copyUnsigned(format.Row{format.FieldReceived: archivetest.Yesterday.Format(time.RFC3339)})
		}},
		{"shipper renames the decision", "", func(s *scenario) {
			s.copyUnsigned(format.Row{decision: "", "annotations." + event.DedottedDecisionAnnotation: "allow"})
		}},
		{"shipper drops the user", "Unsigned", func(s *scenario) { s.copyUnsigned(format.Row{format.FieldUser: ""}) }},
		{"audit ID reused", "Unsigned", func(s *scenario) {
			at := archivetest.Yesterday.Add(time.Second / 2).Format(time.RFC3339Nano)
			s.copyUnsigned(format.Row{format.FieldUser: "ivan", format.FieldTime: at, format.FieldReceived: at, format.FieldStaged: at})
		}},
	})
}

func TestVerifyDetectsForgeries(t *testing.T) {
	byIvan := auditlog.Mint(archivetest.Yesterday, 2)
	byIvan.User.Username = "ivan"
	checkVerdicts(t, []verdictCase{
		{"other user", "Contradicting", func(s *scenario) { s.copyUnsigned(format.Row{format.FieldUser: "ivan"}) }},
		{"other code", "Contradicting", func(s *scenario) { s.copyUnsigned(format.Row{format.FieldCode: "403"}) }},
		{"made a dry run", "Contradicting", func(s *scenario) { s.copyUnsigned(format.Row{format.FieldMessage: "/mint?dryRun=All"}) }},
		{"other person", "Contradicting", func(s *scenario) { s.copyUnsigned(format.Row{"user_extra.username": `["ivan"]`}) }},
		{"annotated as a dry run", "Contradicting", func(s *scenario) { s.copyUnsigned(format.Row{"annotations." + event.DryRunAnnotation: "true"}) }},
		{"other classification", "Inserted", func(s *scenario) { s.copyUnsigned(format.Row{attribution.FieldKind: "Revoke"}) }},
		{"unreadable for Go but not for the panel", "Unsigned", func(s *scenario) { s.copyUnsigned(format.Row{format.FieldUser: "ivan", format.FieldStaged: ""}) }},
		{"invented in Cozystack's group", "Unsigned", func(s *scenario) {
			s.copyUnsigned(format.Row{format.FieldAuditID: "new", "objectRef.apiGroup": "core.cozystack.io"})
		}},
		{"disguised as 0.1.0", "Contradicting", func(s *scenario) { s.rows = append(s.rows, format.ToRow("", &byIvan)) }},
		{"disguised as a new key", "Contradicting Pending", func(s *scenario) { s.seal(archivetest.OtherKey, byIvan); s.Now = time.Now() }},
		{"row's stream labels", "Altered", func(s *scenario) { s.rows[3]["_stream"] = `{log_source="audit_log"}` }},
		{"seal's stream labels", "Altered", func(s *scenario) { s.rows[5]["_stream"] = `{}` }},
		{"impersonation disguised as a proxy's field", "Altered", func(s *scenario) { s.addField(format.FieldEffective, "ivan") }},
		{"classification disguised as a proxy's field", "Altered", func(s *scenario) { s.addField(attribution.FieldKind, "Housekeeping") }},
		{"start removed despite --since", "Removed", func(s *scenario) { s.rows, s.Kept = s.rows[3:], archivetest.Yesterday.Truncate(timing.Day) }},
		{"batch removed", "Removed", func(s *scenario) { s.rows = slices.Delete(s.rows, 3, 6) }},
		{"recorded row removed at once", "Removed", func(s *scenario) { s.record(); s.rows, s.Now = slices.Delete(s.rows, 6, 7), time.Now() }},
		{"day removed", "Removed", func(s *scenario) { s.withholdNextDay() }},
		{"recorded day removed at once", "Removed", func(s *scenario) { s.withholdNextDay(); s.record(); s.Now = time.Now() }},
		{"everything removed", "NothingSigned! Removed", func(s *scenario) { s.record(); s.rows = nil }},
		{"appended with a revoked key", "RevokedKey!", func(s *scenario) {
			s.record()
			s.seal(archivetest.Key, auditlog.Mint(archivetest.Yesterday, 10))
			s.Revoked = s.Keys
		}},
	})
}

func TestMissingRow(t *testing.T) {
	const missing = 4 // the second row of its batch
	// verify reads an export that lacks the row, and lacks its seal from a pass on.
	verify := func(t *testing.T, sealPasses int) (checker.Difference, *scenario) {
		s := newScenario(t)
		verdict, err := checker.VerifyExportFunc(search.DefaultCluster, func() (io.ReadCloser, error) {
			rows := slices.Clone(s.rows)
			rows[missing] = format.Row{}
			if sealPasses--; sealPasses < 0 {
				rows[missing+1] = format.Row{}
			}
			return io.NopCloser(bytes.NewReader(format.MarshalLine(rows))), nil
		}, s.VerifyOptions)
		require.NoError(t, err)
		require.Equal(t, "Removed", archivetest.Findings(verdict))
		require.Len(t, verdict.Differences, 1)
		return verdict.Differences[0], s
	}
	t.Run("has the time and namespace that its seal lists", func(t *testing.T) {
		difference, s := verify(t, math.MaxInt)
		at, err := format.ReadTime(s.rows[missing], format.FieldTime)
		require.NoError(t, err)
		assert.Equal(t, checker.Difference{Fault: checker.Removed, Namespace: "tenant-acme", First: at, Last: at, Rows: 1}, difference)
	})
	t.Run("is reported although its seal disappears during the verification", func(t *testing.T) {
		difference, s := verify(t, 3)
		at, err := format.ReadTime(s.rows[missing-1], format.FieldTime)
		require.NoError(t, err)
		assert.Equal(t, checker.Difference{Fault: checker.Removed, First: at, Last: at, Rows: 1}, difference)
	})
}

func TestSealOfANewerFormatIsAnError(t *testing.T) {
	verify := func(key ed25519.PrivateKey) (checker.Verdict, error) {
		s := newScenario(t)
		r, _ := format.SealRow(&format.Seal{Version: format.Version + 1, Cluster: search.DefaultCluster}, key, archivetest.Yesterday)
		s.rows = append(s.rows, r)
		return s.verify()
	}
	_, err := verify(archivetest.Key)
	assert.ErrorIs(t, err, format.ErrNewerFormat)
	verdict, err := verify(archivetest.OtherKey)
	require.NoError(t, err, "only a trusted key can stop the verification")
	assert.Equal(t, "Inserted", archivetest.Findings(verdict))
}

func TestFieldsThatPlaceASeal(t *testing.T) {
	for _, field := range []string{format.FieldSeries, format.FieldNumber} {
		t.Run(field, func(t *testing.T) {
			s := newScenario(t)
			s.rows[5][field] = "7"
			verdict, err := s.verify()
			require.NoError(t, err)
			require.Len(t, verdict.Differences, 1)
			assert.Equal(t, checker.Altered, verdict.Differences[0].Fault)
		})
	}
}

func TestSkippedRowsOfAnExport(t *testing.T) {
	for name, c := range map[string]struct {
		changes format.Row
		want    string
	}{
		"an event without a log source": {format.Row{"log_source": ""}, "Unsigned"},
		"nor a cluster":                 {format.Row{"log_source": "", format.FieldCluster: ""}, "Unsigned"},
		"an event of another cluster":   {format.Row{format.FieldCluster: "other"}, ""},
		"a change row":                  {format.Row{"log_source": "mintlog_change"}, ""},
		"a gap row":                     {format.Row{"log_source": format.GapSource}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			s.copyUnsigned(c.changes)
			verdict, err := s.verify()
			require.NoError(t, err)
			assert.Equal(t, 1, verdict.Skipped)
			assert.Equal(t, c.want, archivetest.Findings(verdict))
		})
	}
}
