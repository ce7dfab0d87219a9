package managed

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/doctor"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// An installation is "mintlog all" on a cluster of its own, whose audit source can be changed.
type installation struct {
	*sandbox.Sandbox
	environment []string
	mintlog     *process.Process
	starts      int
}

func newInstallation(t *testing.T, auditPolicy string) *installation {
	return &installation{Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 1, AuditPolicy: auditPolicy, NoControllerManager: true})}
}

// deploy replaces the process by one with these flags for its audit source.
func (i *installation) deploy(t *testing.T, flags ...string) {
	t.Helper()
	i.stop(t)
	arguments := slices.DeleteFunc(i.AllArguments(), func(a string) bool { return strings.HasPrefix(a, "--audit-log=") })
	client, err := rest.HTTPClientFor(rest.AnonymousClientConfig(i.RESTConfig(sandbox.ClusterAdmin, 0)))
	require.NoError(t, err)
	i.starts++
	i.mintlog, err = i.RunWith(t.Context(), process.Options{
		Name: fmt.Sprint("mintlog-", i.starts), Path: i.Binary(), Arguments: append(arguments, flags...), Environment: i.environment,
		Ready: process.Answers(client, "https://"+i.MintAddress()+"/readyz"),
	})
	require.NoError(t, err)
	require.NoError(t, i.LayAPI(t.Context()))
}

func (i *installation) stop(t *testing.T) {
	t.Helper()
	if i.mintlog != nil {
		require.NoError(t, i.mintlog.Stop())
		i.mintlog = nil
	}
}

// addAccounts creates the credentials postgres-orders.USER.
func (i *installation) addAccounts(t *testing.T, users ...string) {
	t.Helper()
	require.NoError(t, i.LayKind(t.Context()))
	_, err := i.LayApplication(t.Context(), sandbox.TenantAcme, "orders", users...)
	require.NoError(t, err)
}

func (i *installation) mint(t *testing.T, user string) {
	t.Helper()
	credential := "postgres-orders." + user
	require.NoError(t, i.AwaitServed(t.Context(), sandbox.TenantAcme, []string{credential}))
	_, err := i.Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: credential + "/mint"})
	require.NoError(t, err)
}

// state returns the attribution and the user of an account's newest operation, and the types of its findings.
func (i *installation) state(t *testing.T, user string) string {
	c, err := i.View(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: "postgres-orders." + user})
	if err != nil {
		return err.Error()
	}
	words := []string{c.Status.History[0].Attribution, c.Status.History[0].By}
	for _, f := range c.Status.Findings {
		words = append(words, f.Type, f.By)
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

func (i *installation) awaitState(t *testing.T, user, want string) {
	t.Helper()
	wait.Equal(t, want, func() string { return i.state(t, user) })
}

// awaitOutput repeats a command of the administrator until it exits with a status and prints every text.
func (i *installation) awaitOutput(t *testing.T, line string, status int, texts ...string) (output string) {
	t.Helper()
	words := strings.Fields(line)
	wait.For(t, func() error {
		command := i.Command(t.Context(), sandbox.ClusterAdmin, words[0], words[1:]...)
		printed, _ := command.CombinedOutput()
		output = string(printed)
		lacksText := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) })
		if code := command.ProcessState.ExitCode(); code != status || lacksText {
			return fmt.Errorf("%s must exit %d with %q, and exited %d with:\n%s", line, status, texts, code, output)
		}
		return nil
	})
	return output
}

// metric returns the value of a series, or -1 if there is none.
func (i *installation) metric(series string) float64 {
	response, err := http.Get("http://" + i.MetricsAddress() + "/metrics")
	if err != nil {
		return -1
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body) // a part of it lacks the series at worst
	_, rest, _ := strings.Cut(string(text), "\n"+series+" ")
	line, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(line, 64)
	if err != nil {
		return -1
	}
	return value
}

// awaitMetrics waits for each line, which has a series and its value.
func (i *installation) awaitMetrics(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		series, _, _ := strings.Cut(line, " ")
		wait.Equal(t, line, func() string { return fmt.Sprint(series, " ", i.metric(series)) })
	}
}

// awaitDoctor waits until some checks have exactly one problem together, which has a text.
func (i *installation) awaitDoctor(t *testing.T, text string, checks ...string) {
	t.Helper()
	wait.For(t, func() error {
		output, _ := i.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", "doctor", "-o=json", "--wait=1s", "--metrics=http://"+i.MetricsAddress()+"/metrics")
		var report struct{ Checks []doctor.Result }
		if err := json.Unmarshal([]byte(output), &report); err != nil {
			return err
		}
		var problems []string
		for _, result := range report.Checks {
			for _, f := range result.Findings {
				if f.Verdict != doctor.OK && slices.Contains(checks, result.Check) {
					problems = append(problems, fmt.Sprintf("%s %s; %s", f.Verdict, f.Seen, f.Mend))
				}
			}
		}
		if len(problems) != 1 || !strings.Contains(problems[0], text) {
			return fmt.Errorf("doctor must report only %q, and reports %q", text, problems)
		}
		return nil
	})
}
