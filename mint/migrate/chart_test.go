package migrate

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestChartVersionsAreOrderedAsSemanticVersions(t *testing.T) {
	for _, c := range []struct {
		deployed, named string
		reached, before bool
	}{
		{"0.12.0+64c0a0d", "0.12.0", true, false},
		{"0.12.1", "v0.12", true, false},
		{"0.9.0", "0.12.0", false, true},
		{"0.12.0-rc.1", "0.12.0", false, true},
		{"0.0.0+aaa", "0.0.0+aaa", true, false},
		{"0.0.0+bbb", "0.0.0+aaa", false, false},
		{"", "0.12.0", false, false},
		{"0.12.0", "", false, false},
	} {
		reached, before := compareVersions(c.deployed, c.named)
		assert.Equal(t, []bool{c.reached, c.before}, []bool{reached, before}, "%q against %q", c.deployed, c.named)
	}
}
