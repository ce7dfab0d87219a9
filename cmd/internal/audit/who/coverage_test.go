package who

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestOutOfBandPassword(t *testing.T) {
	mint := auditlog.Mint(night.Add(-3*time.Hour), 0)
	minted := mint.RequestReceivedTimestamp
	write := func(after time.Duration) []event.Event {
		return []event.Event{auditlog.Write(mint, after, "root", "patch")}
	}
	for name, c := range map[string]struct {
		archived  []event.Event
		writtenAt time.Time
		isCovered bool
	}{
		"no write":                        {},
		"only its own commit":             {archived: []event.Event{auditlog.Commit(mint, time.Millisecond)}},
		"a write before the mint":         {archived: write(-time.Minute)},
		"a refused write":                 {archived: []event.Event{auditlog.Refused(write(time.Hour)[0])}},
		"a write before the range":        {archived: write(time.Hour), isCovered: true},
		"a write with mintlog's identity": {archived: []event.Event{auditlog.Commit(mint, time.Hour)}, isCovered: true},
		"a lost write in the range":       {writtenAt: night.Add(-10 * time.Minute)},
		"a lost write before the range":   {writtenAt: minted.Add(time.Hour), isCovered: true},
	} {
		t.Run(name, func(t *testing.T) {
			var notes strings.Builder
			s := &Search{Options: &Options{Output: "json", Strict: true}, Source: loggedEvents{events: c.archived, end: night}, Out: io.Discard, Progress: &notes, Now: night}
			a := &audit.Account{OutOfBand: true, WrittenAt: c.writtenAt, Entries: []audit.Entry{{Entry: coverage.Entry{At: minted}}}}
			a.Namespace, a.Name = mint.Account()
			s.accounts.listed = []*audit.Account{a}
			err := s.Answer(t.Context(), change.Query{Start: night.Add(-time.Hour)})
			assert.Equal(t, c.isCovered, err == nil, notes.String())
			assert.Equal(t, c.isCovered, strings.Contains(notes.String(), "Nothing"))
			assert.Equal(t, !c.isCovered, strings.Contains(notes.String(), "the archive lacks that write"))
		})
	}
}

func TestAllowAccepted(t *testing.T) {
	s := &Search{Options: &Options{Strict: true}}
	c := coverage.Coverage{Missing: []coverage.Span{{Cause: coverage.AcceptedGap}}}
	assert.Error(t, s.enforceStrict(c))
	s.AllowAccepted = true
	assert.NoError(t, s.enforceStrict(c))
	c.Exclude(coverage.Span{Cause: coverage.NoProbe})
	assert.Error(t, s.enforceStrict(c))
}

func TestFollowReportsEachOutageOnce(t *testing.T) {
	var notes strings.Builder
	s := &Search{Progress: &notes}
	for outage := range 2 {
		ended := night.Add(time.Duration(outage+1) * time.Hour)
		for poll, until := range []time.Time{{}, {}, ended, ended} {
			from := night.Add(time.Duration(4*outage+poll) * time.Minute) // it moves with the range
			s.reportNews(coverage.Coverage{Missing: []coverage.Span{{Cause: coverage.NoProbe, From: from, Until: until}}})
		}
	}
	assert.Equal(t, 4, strings.Count(notes.String(), "Not covered"), "the start and the extent of each:\n%s", &notes)
}
