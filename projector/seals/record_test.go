package seals

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
)

func TestNewerOrDamagedConfigMapIsNotOverwritten(t *testing.T) {
	record := func(key, value string) error {
		return (&Recorder{}).record(t.Context(), &corev1.ConfigMap{Data: map[string]string{key: value}})
	}
	assert.ErrorIs(t, record(versionKey, "2"), archive.ErrNewerFormat)
	assert.ErrorContains(t, record(headsKey, "{"), "is invalid")
}

func TestOpenGapsOverlapTheRange(t *testing.T) {
	hour := func(h int) time.Time { return time.Date(2026, 3, 1, h, 0, 0, 0, time.UTC) }
	early, late, closed := gap.Gap{Until: hour(2)}, gap.Gap{From: hour(6), Until: hour(8)}, gap.Gap{Until: hour(9), ClosedAt: hour(10)}
	r := &Record{Gaps: []gap.Gap{early, late, closed}}
	assert.Equal(t, []gap.Gap{early, late}, r.OpenGaps(time.Time{}, time.Time{}))
	assert.Equal(t, []gap.Gap{late}, r.OpenGaps(hour(3), hour(6)), "a request is logged after it is received")
	assert.Empty(t, r.OpenGaps(hour(3), hour(5)))
}
