package verify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// The projector has recorded a direct write that the archiver has not sealed, so the watermark stays before it.
func TestUnsealedDirectWrite(t *testing.T) {
	for name, c := range map[string]struct{ writtenAgo, otherAgo time.Duration }{
		"60 s ago, with a later batch":     {60 * time.Second, 30 * time.Second},
		"100 s ago, without a later batch": {100 * time.Second, 105 * time.Second},
		"100 s ago, with a later batch":    {100 * time.Second, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), time.Now().Add(2*time.Hour) // by the clock of world.verify
			other := unrelated(0)
			other[0] = auditlog.At(other[0], now.Add(-c.otherAgo))
			w.archive(w.projectedMint(0), other)
			w.writeDirectly(1)
			w.shown.Writers = []string{"root"}
			w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: now.Add(-c.writtenAgo)}}}
			w.record.HasGaps, w.record.Probing.RequiredFrom = true, now.Add(-110*time.Second)
			assert.Equal(t, "Intact", summary(w.verify()))
		})
	}
}
