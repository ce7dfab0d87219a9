//go:build cluster

package rotation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// TestClientOutsideKubernetes runs the example CronJob while psql on the node holds a connection with a copy of the login.
func TestClientOutsideKubernetes(t *testing.T) {
	n := node.Start(t)
	followGuide(t, n)
	n.Run(t, saveLogin)
	n.Run(t, "exec >/dev/null 2>&1; export PGAPPNAME=vm-reports\n"+psql+"'SELECT 1' -f <(until [ -e ~/moved ]; do sleep 1; done) &")
	n.Eventually(t, psql+`"SELECT application_name FROM pg_stat_activity" | grep vm-reports`)

	n.Run(t, `sed 's/--if-older=30d/--if-older=1s\n                - --timeout=90s/; s/backoffLimit: 3/backoffLimit: 0/' deploy/examples/rotation/cronjob.yaml | kubectl apply -n shop -f -
		kubectl -n shop create job --from cronjob/orders-rotation blocked`)
	exitCode := n.Eventually(t, "kubectl -n shop get pods -l job-name=blocked -o jsonpath='{..terminated.exitCode}' | grep .")
	log := n.Run(t, "kubectl -n shop logs --tail=-1 -l job-name=blocked")
	t.Log(log)
	require.Equal(t, "7", exitCode)
	assert.Regexp(t, `timed out after 1m30s: orders.orders-blue has a connection from \d+\.\d+\.\d+\.\d+ \(application "vm-reports"\)`, log)
	assert.Equal(t, "orders_blue", n.Run(t, psql+"'SELECT session_user'"), "the client keeps its login")

	n.Run(t, "touch ~/moved; cp ~/login ~/old-login")
	n.Run(t, saveLogin)
	n.Run(t, "exec >/dev/null 2>&1; export PGAPPNAME=vm-reports\n"+psql+"'SELECT pg_sleep(600)' &")
	n.Run(t, "kubectl apply -n shop -f deploy/examples/rotation/cronjob.yaml")
	log = runJob(t, n, "resumed")
	n.Run(t, "cp ~/old-login ~/login")
	t.Log(log)
	assert.Contains(t, log, "The database shows no connection of orders.orders-blue.")
	assert.NotContains(t, log, "Minted")
	_, err := n.Try(psql + "'SELECT 1'")
	assert.ErrorContains(t, err, "password authentication failed")

	n.Run(t, "kubectl -n shop delete deploy/orders --cascade=foreground")
	assert.Equal(t, "ok", strings.TrimSpace(n.Run(t, "sort -u "+results+"/attempts")))
}
