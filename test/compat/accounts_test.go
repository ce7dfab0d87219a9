package compat_test

import (
	"regexp"
	"testing"

	"github.com/nats-io/nats-server/v2/conf"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/compat/surface"
)

// publishPermissions returns the subjects on which each user of an accounts.conf may publish.
func publishPermissions(t *testing.T, file string) map[string][]string {
	parsed, err := conf.Parse(regexp.MustCompile(`@(\w+)@`).ReplaceAllString(string(readFile(t, file)), "$1"))
	require.NoError(t, err)
	type user struct {
		NKey        string
		Permissions struct{ Publish struct{ Allow []string } }
	}
	allowed := map[string][]string{}
	for _, u := range parse[map[string]struct{ Users []user }](t, encode(t, parsed["accounts"]))["MINTLOG"].Users {
		allowed[u.NKey] = u.Permissions.Publish.Allow
	}
	require.NotEmpty(t, allowed["INGEST"])
	return allowed
}

func TestAccountsFileKeepsEveryReleasedPermission(t *testing.T) {
	current := publishPermissions(t, repository+"deploy/nats/accounts.conf")
	for _, file := range surface.Files(t, "accounts.conf") {
		for user, subjects := range publishPermissions(t, file) {
			for _, subject := range subjects {
				needed := []string{subject}
				if subject == "mintlog.v1.>" { // would now include the archiver's signed batches; 0.1.0 used only these
					needed = []string{"mintlog.v1.events.>", "mintlog.v1.intents.>", "mintlog.v1.attempts.>"}
				}
				assert.Subset(t, current[user], needed, "%s in %s", user, file)
			}
		}
	}
}
