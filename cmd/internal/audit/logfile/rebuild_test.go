package logfile

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
)

func TestRebuiltDecision(t *testing.T) {
	for name, c := range map[string]struct{ column, cell, decision string }{
		"a list":              {"protoPayload.authorizationInfo", `[{"granted":false},{"Granted":true}]`, "allow"},
		"a flattened list":    {"protoPayload.authorizationInfo.0.granted", "TRUE", "allow"},
		"a refusal":           {"protoPayload.authorizationInfo", `[{"granted":false,"resource":"true"}]`, ""},
		"a field of the body": {"protoPayload.request.granted", "true", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, events := scanText(t, csvOf([][]string{
				{"insertId", "timestamp", "protoPayload.methodName", "protoPayload.resourceName", "protoPayload.authenticationInfo.principalEmail", c.column},
				{"1", "2026-05-04T08:00:00Z", "io.k8s.core.v1.secrets.get", "core/v1/namespaces/shop/secrets/db", "jane", c.cell},
			}, ','))
			require.Len(t, events, 1)
			assert.Equal(t, c.decision, events[0].Decision())
		})
	}
}

func TestRebuiltPerson(t *testing.T) {
	for column, source := range map[string]string{
		"user.extra.username": "user.extra.username", "USER_EXTRA_USERNAME_0": "user.extra.username",
		"user_extra_session_name": "user.extra.sessionName", "user.extra.example.org/username": "",
	} {
		t.Run(column, func(t *testing.T) {
			rows := carrierRows("kubectl")
			_, events := scanText(t, csvOf([][]string{append(rows[0], column), append(rows[1], "ada")}, ','))
			require.Len(t, events, 1)
			assert.Equal(t, source, attribution.ActorOf(&events[0]).PersonSource)
		})
	}
}
