package main

import (
	"io"
	"strings"
	"testing"

	"github.com/mintlog/mintlog/test/compat/surface"
)

func TestReleasedCommandsAndFlagsAreAccepted(t *testing.T) {
	surface.CheckCommands(t, "mintlog-audit", command, func(path []string, flag, value string) bool {
		root := command()
		root.SetArgs(append(path, flag+"="+value))
		root.SetIn(strings.NewReader(""))
		root.SetOut(io.Discard)
		root.SetErr(io.Discard)
		// Without a log most commands fail, but not because of this flag.
		err := root.Execute()
		return err == nil || !strings.Contains(err.Error(), flag)
	})
}
