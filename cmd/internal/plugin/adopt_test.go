package plugin

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/plugin/adopt"
)

func TestAdoptArguments(t *testing.T) {
	for line, want := range map[string]string{
		"orders --every 30d":                                                "cluster/NAME",
		"cluster/a cluster/b --every 30d":                                   "cluster/NAME",
		"cluster/orders":                                                    "--every is required",
		"cluster/orders --prepare --time-zone UTC":                          "create no CronJob",
		"cluster/orders --every 30":                                         "--every must be",
		"cluster/orders --every 5m":                                         "--every must be",
		"cluster/orders --every 30d --disable-old-login":                    "separate step",
		"cluster/orders --every 30d --logins a,a":                           "--logins must be",
		"cluster/orders --every 30d --logins a":                             "--logins must be",
		"cluster/orders --every 30d --logins a,B":                           "--logins must be",
		"cluster/orders --every 30d --to-secret a.account":                  "--to-secret must be",
		"cluster/orders --every 30d --address db":                           "--address is only for secret/NAME",
		"secret/orders --every 30d":                                         "--address is required",
		"secret/orders --every 30d --address db:x":                          "--address must be",
		"secret/orders --every 30d --address db --engine redis":             "--engine must be postgresql, mysql or mariadb",
		"secret/a.b --every 30d --address db":                               "--name must",
		"secret/orders --every 30d --address db --tls off":                  "--tls must be",
		"secret/orders --every 30d --address db --print-sql --dry-run":      "cannot be used with --dry-run",
		"secret/orders --every 30d --address db --print-sql --admin-user a": "cannot be used with --admin-user",
		"cluster/orders --every 30d -o yaml":                                "requires --dry-run",
		"cluster/orders --every 30d --dry-run=client":                       "--dry-run must be",
	} {
		t.Run(line, func(t *testing.T) {
			result := newServer(t).command(t, strings.Fields("adopt "+line)...)
			assert.Equal(t, exitUsage, result.code)
			assert.Contains(t, result.err, want)
		})
	}
}

func TestAdoptWithoutManifests(t *testing.T) {
	var printed strings.Builder
	err := printManifests(terminal{out: &printed, err: &printed}, &adopt.Plan{})
	assert.ErrorContains(t, err, "no manifests")
	assert.Empty(t, printed.String())
}

func TestAdoptReadsTheClusterOfItsNamespace(t *testing.T) {
	s := newServer(t)
	s.command(t, "adopt", "cluster/orders", "--every=30d", "--namespace=shop")
	require.NotEmpty(t, s.requests())
	assert.Equal(t, "/apis/postgresql.cnpg.io/v1/namespaces/shop/clusters/orders", s.requests()[0].path)
}

func TestAdoptListsEveryRefusal(t *testing.T) {
	var said []string
	err := preflightFailure(&client{}, []error{errors.New("first\nsecond"), adopt.ErrForbidden}, func(line string) { said = append(said, line) })
	assert.Equal(t, []string{"Refused: first; second", "Refused: " + adopt.ErrForbidden.Error()}, said)
	assert.Equal(t, exitRefused, err.(*failure).code)
}

func TestAdoptOutcome(t *testing.T) {
	for want, request := range map[string]adopt.Request{
		"The old login is disabled.":     {DisableOldLogin: true},
		"secret/orders-db holds a login": {Prepare: true, Secret: "orders-db"},
	} {
		a := &adoption{adoptFlags: &adoptFlags{request: request}}
		assert.Contains(t, a.outcome(nil), want)
	}
}
