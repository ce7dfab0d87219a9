package main

import (
	"testing"

	"github.com/mintlog/mintlog/test/framework/reference"
)

func TestGeneratedCommandReference(t *testing.T) {
	reference.CheckSection(t, "docs/reference/commands.md", "mintlog", reference.Commands(command()))
}
