package admin

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/doctor"
	"github.com/mintlog/mintlog/test/framework/commandline"
)

const emptyKubeconfig = `
apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
contexts: [{name: c, context: {cluster: c}}]
current-context: c
`

// TestADoctorWithoutAClusterEndsWithEveryCheckAndAnError has every check fail or say why it did not look, each by itself.
func TestADoctorWithoutAClusterEndsWithEveryCheckAndAnError(t *testing.T) {
	c := program()
	var out, progress bytes.Buffer
	c.SetOut(&out)
	c.SetErr(&progress)
	c.SetArgs([]string{"doctor", "-o=json", "--kubeconfig=" + commandline.FileWith(t, emptyKubeconfig), "--victorialogs=http://127.0.0.1:1", "--nats=nats://127.0.0.1:1"})
	require.ErrorIs(t, c.ExecuteContext(t.Context()), errSick)
	var printed struct {
		Verdict doctor.Verdict
		Checks  []doctor.Result
	}
	require.NoError(t, json.Unmarshal(out.Bytes(), &printed))
	assert.Equal(t, doctor.Fail, printed.Verdict)
	require.Len(t, printed.Checks, 19)
	for _, check := range printed.Checks {
		assert.NotEqual(t, doctor.OK, check.Verdict, check.Check)
		assert.NotEmpty(t, check.Findings, check.Check)
		for _, f := range check.Findings {
			assert.NotEmpty(t, f.Mend, "%s: %s", check.Check, f.Seen)
		}
		assert.Contains(t, progress.String(), checkLabel(check)+": ")
	}
}

func TestResultsArePrintedWithWhatToMend(t *testing.T) {
	results := []doctor.Result{
		{Check: "pods", Verdict: doctor.OK, Findings: []doctor.Finding{{Verdict: doctor.OK, Seen: "it answers"}}},
		{Check: "grants", Verdict: doctor.Fail, Findings: []doctor.Finding{{Verdict: doctor.Fail, Seen: "none for \x1b[2J", Mend: "see the log"}, {Verdict: doctor.OK, Seen: "others"}}},
	}
	var out bytes.Buffer
	require.NoError(t, printResults(&out, 0, results))
	assert.Equal(t, `CHECK    VERDICT   SEEN
pods     OK        it answers
grants   FAIL      none for \x1b[2J
                     fix: see the log
         OK        others
`, out.String())
}

func TestOnATerminalResultsAreFoldedToItsWidth(t *testing.T) {
	long := strings.Repeat("seven letters ", 20)
	var out bytes.Buffer
	require.NoError(t, printResults(&out, 80, []doctor.Result{
		{Check: "front-proxy", Verdict: doctor.Fail, Findings: []doctor.Finding{{Verdict: doctor.Fail, Seen: long, Mend: long}, {Verdict: doctor.OK, Seen: strings.Repeat("x", 100)}}},
	}))
	for line := range strings.Lines(out.String()) {
		if !strings.Contains(line, "xxx") {
			assert.LessOrEqual(t, len(line), 81, line)
		}
	}
	assert.Equal(t, 40, strings.Count(out.String(), "seven"))
	assert.Contains(t, out.String(), "\nfront-proxy   FAIL      seven letters seven")
	assert.Contains(t, out.String(), "\n                          fix: seven")
	assert.Contains(t, out.String(), "OK        "+strings.Repeat("x", 100)+"\n", "a word is whole")
}

func TestDoctorSkippedCheck(t *testing.T) {
	run := func(arguments ...string) string {
		var out bytes.Buffer
		c := doctorCommand()
		c.SilenceUsage, c.SilenceErrors = true, true
		c.SetOut(&out)
		c.SetErr(&out)
		c.SetArgs(append(arguments, "--timeout=1s", "--kubeconfig="+commandline.FileWith(t, emptyKubeconfig)))
		require.ErrorIs(t, c.Execute(), errSick)
		return out.String()
	}
	text := run()
	assert.Contains(t, text, "] stream: SKIPPED after")
	assert.Regexp(t, `\nstream +SKIPPED +not checked: --nats`, text)
	assert.NotRegexp(t, `OK +not checked|enrolments`, text)
	asJSON := run("-o=json")
	assert.Regexp(t, `"check": "stream",\s+"verdict": "OK",[^]]+"skipped": true[^]]+],\s+"seconds": [\d.]+,\s+"skipped": true`, asJSON)
	assert.Contains(t, asJSON, `"check": "enrolments"`)
}
