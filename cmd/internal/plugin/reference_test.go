package plugin

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/reference"
)

func TestGeneratedCommandReference(t *testing.T) {
	reference.CheckSection(t, "docs/reference/commands.md", "kubectl-credentials", reference.Commands(newRoot(terminal{})))
}
