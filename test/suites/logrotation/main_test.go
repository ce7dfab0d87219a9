package logrotation

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/need"
)

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	m.Run()
}
