package format

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestNewestBatches(t *testing.T) {
	const second, fourth, fifth, sixth = "2026-03-02/a", "2026-03-04/b", "2026-03-05/c", "2026-03-06/d"
	all := Heads{second: {Number: 2}, fourth: {Number: 4}, fifth: {Number: 5}, sixth: {Number: 6}}
	type batches = map[string]int
	for name, c := range map[string]struct {
		heads Heads
		day   int
		want  batches
	}{
		"on the newest day":         {all, 6, batches{fifth: 5, sixth: 6}},
		"on the day before":         {all, 5, batches{fifth: 5, sixth: 6}},
		"two days before":           {all, 4, batches{fourth: 4, fifth: 5, sixth: 6}},
		"on a day without a series": {all, 3, batches{second: 2, fourth: 4, fifth: 5, sixth: 6}},
		"before all series":         {all, 1, batches{"2026-03-01/none": 0, second: 2, fourth: 4, fifth: 5, sixth: 6}},
		"before the only series":    {Heads{sixth: {Number: 6}}, 1, batches{sixth: 6}},
		"without a series":          {nil, 1, batches{}},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, NewestBatches(c.heads, time.Date(2026, 3, c.day, 0, 0, 0, 0, time.UTC)))
		})
	}
}
