package install

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/need"
)

func TestMain(m *testing.M) {
	need.SystemProgram(need.Package, "git", "git")
	m.Run()
}
