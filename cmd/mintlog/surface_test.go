package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/mintlog/mintlog/test/compat/surface"
)

func TestReleasedCommandsAndFlagsAreAccepted(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	t.Setenv("MINTLOG_VICTORIALOGS", "")
	surface.CheckCommands(t, "mintlog", command, func(path []string, flag, value string) bool {
		if slices.Equal(path, []string{"enroll"}) {
			path = append(path, "--accounts=orders.app") // which --output requires
		}
		// Without a cluster most commands fail, but not because of this flag.
		err := run(t, append(path, flag+"="+value)...)
		return err == nil || !strings.Contains(err.Error(), flag)
	})
}
