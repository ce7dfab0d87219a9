package exposure

import (
	"compress/gzip"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

// TestWorkingWeekFitsOnOneScreen reads a real kube-apiserver's log of kubectl and Helm. See testdata/workdays.sh.
func TestWorkingWeekFitsOnOneScreen(t *testing.T) {
	need.Extended(t)
	file, err := os.Open("testdata/workdays.log.gz")
	require.NoError(t, err)
	defer file.Close()
	text, err := gzip.NewReader(file)
	require.NoError(t, err)
	twoDays, err := io.ReadAll(text)
	require.NoError(t, err)
	log := string(twoDays)
	for _, mark := range []string{"a", "b"} { // the same work on other objects fills the week
		log += strings.NewReplacer(`"auditID":"`, `"auditID":"`+mark, "flags-", "flags-"+mark, "migrate-", "migrate-"+mark, "shell-", "shell-"+mark).Replace(string(twoDays))
	}
	out, err := offline(t, log, "jane")
	require.NoError(t, err)
	assert.LessOrEqual(t, strings.Count(out, "\n"), 24, out)
	assert.Regexp(t, `(?s)\AROTATE\n.*secret/web-session .*Helm release web .*\nCHECK\n.* objects .*all Helm releases`, out)

	wide, err := offline(t, log, "jane", "-o=wide")
	require.NoError(t, err)
	for _, object := range []string{"configmaps/flags-2", "deployments.apps/web", "jobs.batch/migrate-2", "pod/shell-b2"} {
		assert.Contains(t, wide, object)
	}

	out, err = offline(t, log, "cluster-admin")
	require.NoError(t, err)
	assert.Contains(t, out, "switch orders.blue orders.green --to-secret orders-db -n tenant-acme --leaked orders.blue\n")
	assert.NotContains(t, out, "credentials mint")
}
