package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestErasedByBackup(t *testing.T) {
	backup := insertedBatches{"whole": {"2", []string{"a"}}, "partial": {"1", []string{"b"}}, "expired": {"2", []string{"e"}}}
	inserted := insertedBatches{"whole": {"2", []string{"a"}}, "partial": {"3", []string{"b", "c"}}, "later": {"2", []string{"d"}}}
	assert.Equal(t, map[string]bool{"b": true, "c": true, "d": true}, inserted.erasedBy(backup))
	assert.Len(t, inserted.erasedBy(nil), 4)
}
