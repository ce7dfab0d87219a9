package install

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"
)

// A type check takes seconds, and the cross-compilation of "make release" minutes.
func TestReleasedProgramsTypeCheck(t *testing.T) {
	for pattern, system := range map[string]string{"...": "darwin", "cmd/mintlog-audit": "windows"} {
		t.Run(system, func(t *testing.T) {
			loaded, err := packages.Load(&packages.Config{
				Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedTypesSizes,
				Env:  append(os.Environ(), "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=0"),
			}, "../../../"+pattern)
			require.NoError(t, err)
			require.NotEmpty(t, loaded)
			packages.Visit(loaded, nil, func(p *packages.Package) { assert.Empty(t, p.Errors, p.PkgPath) })
		})
	}
}
