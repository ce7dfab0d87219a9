//go:build cluster

package rotation

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

var updateGuides = flag.Bool("update", false, "write the real output into the manual")

const scheduleGuide guide = "rotate-on-a-schedule"

var (
	// varyingText matches times, counts, IDs, addresses and the names of pods.
	varyingText = regexp.MustCompile(`(orders|mintlog)(-[a-z0-9]+)*-[a-z0-9]{5}\b|\S*[0-9]\S*`)
	// omittedLines are those that depend on the machine's speed, and adopt's plan, which its steps repeat.
	omittedLines = regexp.MustCompile(`(?m)^ *(Waiting: |[0-9]+\. ).*\n`)
)

// TestGuideOutput compares the output that the guides show with that of real pods.
func TestGuideOutput(t *testing.T) {
	n := node.Start(t)
	n.ImportVictoriaLogs(t)
	n.Run(t, "kubectl apply -f deploy/examples/quickstart/victoria-logs.yaml")
	install(t, n, "--set", "mode=parts,victorialogs.url=http://victoria-logs.logs:9428")
	n.Apply(t, "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: orders, namespace: shop}\nspec: {instances: 1, storage: {size: 1Gi}}")
	n.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/orders")
	n.Run(t, strings.Replace(saveLogin, "orders-db", "orders-app", 1))
	n.Eventually(t, strings.Replace(psql, "-d orders", "-d app", 1)+"'CREATE TABLE writes (login text DEFAULT session_user)'")
	n.Apply(t, strings.NewReplacer("orders-db", "orders-app", "value: orders}", "value: app}").Replace(deployment))
	n.Run(t, "kubectl -n shop rollout status deploy/orders --timeout 3m")

	t.Run("adopt", func(t *testing.T) {
		adoptGuide.checkOutput(t, n.Run(t, adoptGuide.command(t, "adopt cluster/orders -n shop --every")+" --yes 2>&1"))
	})
	t.Run("switch", func(t *testing.T) {
		scheduleGuide.checkOutput(t, runCopy(t, n, "orders-rotation", "due", "1s"))
	})
	t.Run("doctor", func(t *testing.T) {
		doctor := installGuide.command(t, "doctor --nats auto") + " 2>/dev/null"
		installGuide.checkOutput(t, n.Eventually(t, "report=$("+doctor+`); echo "$report"; ! grep -E '^histories +SKIPPED' <<<$report`))
	})
}

// checkOutput compares a guide's only text block with real output.
func (g guide) checkOutput(t *testing.T, output string) {
	t.Helper()
	output = omittedLines.ReplaceAllString(output, "")
	blocks := g.blocks(t, "text")
	require.Len(t, blocks, 1)
	if *updateGuides {
		page := strings.Replace(g.text(t), blocks[0], output, 1)
		require.NoError(t, os.WriteFile(g.path(), []byte(page), 0o644))
		return
	}
	assert.Equal(t, stableLines(blocks[0]), stableLines(output))
}

func stableLines(output string) []string {
	var lines []string
	for line := range strings.Lines(varyingText.ReplaceAllString(output, "N")) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}
