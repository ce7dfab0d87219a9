package chart

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSourcesWithoutNodeAccess(t *testing.T) {
	for _, mode := range []string{"all", "parts"} {
		for source, argument := range map[string]string{
			"disabled": "- --no-audit-log\n",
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
	t.Run("the default reads the log", func(t *testing.T) {
		assert.NotContains(t, string(render(t)), "--no-audit-log")
	})
}
