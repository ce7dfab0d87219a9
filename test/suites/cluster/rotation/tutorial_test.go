//go:build cluster

package rotation

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	tutorial      guide = "../tutorials/rotate-a-first-password"
	securityModel guide = "../explanation/security-model"
)

// TestTutorial runs the tutorial on a node that stands in for kind's, and compares the output that it shows.
func TestTutorial(t *testing.T) {
	n := node.Start(t)
	n.ImportMintlog(t)
	n.ImportVictoriaLogs(t)
	n.Volume(t, "state")
	importTutorialImage(t, n)

	page := followTutorial(t, n)
	if *updateGuides {
		require.NoError(t, os.WriteFile(tutorial.path(), []byte(page), 0o644))
	}

	t.Run("the writes of the three logins overlap", func(t *testing.T) {
		const query = `SELECT login, min(at) < lag(max(at)) OVER (ORDER BY min(at)) FROM visits GROUP BY login ORDER BY min(at)`
		overlaps := n.Run(t, "kubectl exec -n shop deployment/postgres -- psql orders -Atc '"+query+"'")
		assert.Equal(t, "app|\norders_blue|t\norders_green|t", overlaps)
	})
	t.Run("only the check of the revoke was refused", func(t *testing.T) {
		refusals := n.Run(t, "kubectl logs -n shop deployment/postgres | grep -o 'password authentication failed.*'")
		assert.Equal(t, `password authentication failed for user "orders_blue"`, refusals)
	})
	t.Run("the security model continues in this cluster", func(t *testing.T) {
		n.Run(t, securityModel.block(t, "sh", "tenant.yaml"))
		n.Eventually(t, "kubectl credentials mint orders.app --namespace tenant-demo --as jane --yes | wc -c")
	})
}

// importTutorialImage provides Debian's PostgreSQL under the name, and with the user, of the tutorial's image.
func importTutorialImage(t *testing.T, n *node.Node) {
	t.Helper()
	image := postgresImage(t)
	image.Name = n.Run(t, `awk '$1 == "image:" {print $2}' deploy/examples/quickstart/postgres.yaml`)
	image.Text["/etc/passwd"] = "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n"
	image.Files["/bin/sleep"] = "/bin/sleep"
	n.Import(t, image)
}

// followTutorial runs each block that needs no kind. It returns the page with the real output.
func followTutorial(t *testing.T, n *node.Node) string {
	t.Helper()
	page := tutorial.text(t)
	blocks := fencedBlock.FindAllStringSubmatch(page, -1)
	for i, block := range blocks {
		language, commands := block[2], "exec 2>&1\n"+block[3]
		if language != "sh" || strings.Contains(commands, "\nkind ") {
			continue
		}
		next := blocks[i+1]
		if next[2] != "text" {
			t.Log(n.Run(t, commands))
			continue
		}
		shown := next[3]
		output := awaitOutput(t, n, commands, shown)
		page = strings.Replace(page, next[0], "```text\n"+output+"\n```", 1)
	}
	return page
}

// awaitOutput repeats a command that only reads, until it prints what is shown. With -update, it waits for the names instead.
func awaitOutput(t *testing.T, n *node.Node, command, shown string) (output string) {
	t.Helper()
	defer func() { t.Log(output) }()
	wait.True(t, func() bool {
		printed := n.Run(t, "echo .\n"+command) // the dot keeps the indentation of the first line
		output = omittedLines.ReplaceAllString(strings.TrimPrefix(printed, ".\n"), "")
		if *updateGuides {
			return !strings.Contains(output, "not known yet")
		}
		return assert.ObjectsAreEqual(stableLines(shown), stableLines(output))
	}, "%s does not print what the tutorial shows", command)
	return output
}
