package targetref

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]struct{ canonical, flags string }{
		"db":        {"db", "--to-secret db"},
		"shop/db":   {"db", "--to-secret db"},
		"apps/db":   {"apps/db", "--to-secret db --target-namespace apps"},
		"shop/db@1": {"shop/db@1", "--to-secret db --target-namespace shop --target-context TARGET_CONTEXT"},
	} {
		t.Run(text, func(t *testing.T) {
			ref := Parse(text, "shop")
			assert.Equal(t, want.canonical, ref.String())
			assert.Equal(t, want.flags, strings.Join(ref.Flags(), " "))
			assert.Equal(t, want.canonical != "db", strings.Contains(ref.Describe(), "in namespace"))
		})
	}
}
