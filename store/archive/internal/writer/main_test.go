package writer

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/suite"
)

// Most tests wait for VictoriaLogs to show or store rows, so more of them run at once than there are cores.
func TestMain(m *testing.M) { suite.Main(m, 4) }
