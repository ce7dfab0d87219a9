package chart

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSourcesWithoutNodeAccess(t *testing.T) {
	for _, mode := range []string{"all", "parts"} {
		for source, argument := range map[string]string{
			"disabled": "- --no-audit-log\n",
			"cloudwatch,ingest.cloudwatch.cluster=shop": "cluster=shop\n",
		} {
			values := "mode=" + mode + ",ingest.source=" + source
			t.Run(values, func(t *testing.T) {
				manifest := string(render(t, "--set", values))
				assert.Contains(t, manifest, argument)
				assert.NotRegexp(t, `hostPath|DaemonSet|runAsUser: 0|"operator":"Exists"}\]}|DAC_OVERRIDE|9443|--audit-log`, manifest)
				_, err := tryRender(t, "--set", values+",mint.attribution=strict")
				assert.ErrorContains(t, err, "files")
			})
		}
	}
	t.Run("cloudwatch requires a cluster", func(t *testing.T) {
		_, err := tryRender(t, "--set", "ingest.source=cloudwatch")
		assert.ErrorContains(t, err, "requires ingest.cloudwatch.cluster")
	})
	t.Run("cloudwatch raises only the default deadline", func(t *testing.T) {
		const values = "mode=parts,victorialogs.url=http://logs,ingest.source=cloudwatch,ingest.cloudwatch.cluster=shop"
		assert.Equal(t, 3, strings.Count(string(render(t, "--set", values)), "--attribution-deadline=30m"))
		assert.Equal(t, 3, strings.Count(string(render(t, "--set", values+",mint.attributionDeadline=1h")), "--attribution-deadline=1h"))
	})
	t.Run("the default reads the log", func(t *testing.T) {
		assert.NotContains(t, string(render(t)), "--no-audit-log")
	})
}
