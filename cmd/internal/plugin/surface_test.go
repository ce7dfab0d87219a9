package plugin

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/test/compat/surface"
)

func TestReleasedCommandsAndFlagsAreAccepted(t *testing.T) {
	silent := terminal{in: strings.NewReader(""), out: io.Discard, err: io.Discard, now: time.Now}
	root := func() *cobra.Command { return newRoot(silent) }
	// complaint is what a command says without a cluster, with the flag's value blanked out.
	complaint := func(path []string, flag, value string) string {
		arguments := []string{path[0], flag + "=" + value, "--kubeconfig=/no/such/file"}
		switch path[0] {
		case "list":
		case "adopt":
			arguments = append(arguments, "cluster/orders", "--every=30d", "--dry-run")
		default:
			arguments = append(arguments, "postgres-orders.app")
		}
		var stderr strings.Builder
		recording := silent
		recording.err = &stderr
		run(t.Context(), arguments, recording)
		return strings.ReplaceAll(stderr.String(), value, "")
	}
	surface.CheckCommands(t, "kubectl-credentials", root, func(path []string, flag, value string) bool {
		return complaint(path, flag, value) != strings.ReplaceAll(complaint(path, flag, "no-such-value"), value, "")
	})
	surface.Check(t, "alias", func(item string) bool {
		_, rest, err := root().Find(strings.Fields(item)[1:])
		return err == nil && len(rest) == 0
	})
	surface.Check(t, "exit", func(item string) bool {
		return strings.Contains(exitCodes, "\n  "+strings.Fields(item)[1]+"  ")
	})
}
