package distinct

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDraw(t *testing.T) {
	for first, isKept := range map[string]bool{"xBluEx": false, "xeulbx": false, "x81u3x": false, "x3u78x": false, "xblxuex": true} {
		t.Run(first, func(t *testing.T) {
			draws := []string{first, "second"}
			password, err := Draw("blue", func() (next string, _ error) {
				next, draws = draws[0], draws[1:]
				return next, nil
			})
			require.NoError(t, err)
			assert.Equal(t, isKept, password == first)
		})
	}
}
