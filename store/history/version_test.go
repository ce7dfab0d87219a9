package history

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNewerFormatIsNotMisread(t *testing.T) {
	_, err := Parse(`{"version":3,"writers":["anna"]}`)
	assert.ErrorIs(t, err, ErrNewerFormat)
}
