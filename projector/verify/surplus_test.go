package verify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// The history has a finding or a writer that the archive lacks.
func TestSurplusAroundTheWatermark(t *testing.T) {
	// written archives an old mint and a batch from after the watermark, and dates the Secret's last write from the watermark.
	written := func(w *world, afterWatermark time.Duration) {
		now := time.Now().Add(2 * time.Hour) // by the clock of world.verify
		watermark := now.Add(-110 * time.Second).Truncate(time.Second).Add(200 * time.Millisecond)
		other := unrelated(0)
		other[0] = auditlog.At(other[0], now.Add(-12*time.Second))
		w.archive(w.projectedMint(0), write(2, projectorUser), other)
		w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: watermark.Add(afterWatermark).Truncate(time.Second)}}}
		w.record.HasGaps, w.record.Probing.RequiredFrom = true, watermark
	}
	t.Run("a write after it does not confirm an invented finding about an old mint", func(t *testing.T) {
		w := newWorld(t)
		written(w, 90*time.Second)
		w.shown.Findings = []history.Finding{{Type: history.FindingConflict, Revision: 1, Message: "by ivan"}}
		assert.Equal(t, "Tampered account:differs", summary(w.verify()))
	})
	t.Run("a write time in the future excuses nothing", func(t *testing.T) {
		w := newWorld(t)
		written(w, 24*time.Hour)
		w.writeDirectly(1)
		w.shown.Writers = []string{"ivan"}
		assert.Equal(t, "Tampered account:differs", summary(w.verify()))
	})
	t.Run("a direct write in the same second is in transit", func(t *testing.T) {
		w := newWorld(t)
		written(w, 300*time.Millisecond)
		w.writeDirectly(1)
		w.shown.Writers = []string{"root"}
		assert.Equal(t, "Intact", summary(w.verify()))
	})
}
