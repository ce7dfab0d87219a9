package credential

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

func TestTruncatedCandidates(t *testing.T) {
	message := func(writers ...string) string {
		return viewAt(time.Hour, writtenByHand(writers...)).Status.Findings[0].Message
	}
	assert.NotContains(t, message("a", "b", "c", "d"), "earlier")
	assert.Contains(t, message("a", "b", "c", "d", "e"), `"d" and "e", and any earlier writer that "mintlog who" lists`)
}

func TestUndoneRevoke(t *testing.T) {
	for name, c := range map[string]struct {
		lost         ledger.Operation
		afterTheMint time.Duration
		undone       bool
	}{
		"the revoked password is current": {ledger.Revoke, time.Minute, true},
		"the mint server's clock is fast": {ledger.Revoke, -time.Second, true},
		"a later mint has replaced it":    {ledger.Revoke, -time.Minute, false},
		"a lost mint":                     {ledger.Mint, time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			finding := annotation.Uncommitted(c.lost, minted.Add(c.afterTheMint))
			want := finding.Message
			if c.undone {
				want += " The revoke was undone, so the old password is current again."
			}
			assert.Equal(t, want, viewAt(0, withHistory(history.History{Findings: []history.Finding{finding}})).Status.Findings[0].Message)
		})
	}
	t.Run("the restored Secret has no password", func(t *testing.T) {
		finding := annotation.Uncommitted(ledger.Revoke, minted.Add(time.Minute))
		for _, newest := range []ledger.Operation{ledger.Create, ledger.Revoke} {
			assert.Equal(t, finding.Message, annotation.ShownMessage(finding, ledger.Entry{Operation: newest, At: minted}))
		}
	})
	t.Run("the web UI looks for the same sentence", func(t *testing.T) {
		script, err := os.ReadFile("../page/static/words.js")
		require.NoError(t, err)
		assert.Contains(t, string(script), "endsWith('"+annotation.UndoneRevoke+"')")
	})
}

func TestFindingsUnderClockSkew(t *testing.T) {
	skewed := history.Finding{Type: history.FindingSkewed, Revision: 2, Message: history.SkewedMessage}
	uncommitted := func(afterOldest time.Duration) history.Finding {
		return history.Finding{Type: history.FindingUncommitted, Message: fmt.Sprintf(
			"The audit log reports that a Mint received at %s succeeded, and the ledger does not have it. %s",
			minted.Add(-time.Hour+afterOldest).Format(time.RFC3339Nano), history.UncommittedAdvice)}
	}
	newer, older, muchNewer := uncommitted(29*time.Second), uncommitted(28*time.Second), uncommitted(2*time.Hour)
	for name, c := range map[string]struct {
		forgotten    int64 // ledger entries that newer ones have displaced
		stored, want []history.Finding
	}{
		"requests of forgotten entries are not uncommitted": {2, []history.Finding{skewed, newer, older}, []history.Finding{skewed}},
		"each forgotten entry explains one request":         {1, []history.Finding{skewed, newer, older}, []history.Finding{skewed, newer}},
		"a complete ledger explains none":                   {0, []history.Finding{skewed, newer}, []history.Finding{skewed, newer}},
		"a much later request stays":                        {2, []history.Finding{skewed, muchNewer}, []history.Finding{skewed, muchNewer}},
		"without skew all stay":                             {2, []history.Finding{newer}, []history.Finding{newer}},
	} {
		t.Run(name, func(t *testing.T) {
			view := viewAt(0, func(s *corev1.Secret) {
				book, err := ledger.Parse(s.Annotations[ledger.Annotation])
				require.NoError(t, err)
				for i := range book.Entries {
					book.Entries[i].Revision += c.forgotten
				}
				s.Annotations[ledger.Annotation] = book.Encode()
				withHistory(history.History{Findings: c.stored})(s)
			})
			var got []history.Finding
			for _, f := range view.Status.Findings {
				got = append(got, history.Finding{Type: history.FindingType(f.Type), Revision: f.Revision, Message: f.Message})
			}
			assert.Equal(t, c.want, got)
		})
	}
	t.Run("a direct write is not denied", func(t *testing.T) {
		finding := viewAt(time.Hour, func(s *corev1.Secret) {
			s.Data["password"] = []byte("written directly")
			withHistory(history.History{Findings: []history.Finding{skewed}})(s)
		}).Status.Findings[0]
		assert.EqualValues(t, history.FindingOutOfBand, finding.Type)
		assert.NotContains(t, finding.Message, "has no write")
		assert.Contains(t, finding.Message, "clock")
	})
}
