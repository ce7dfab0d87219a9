package logfile

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
)

func TestDryRunsOnGKE(t *testing.T) {
	entry := func(second int, user, method, resource, labels string) string {
		return fmt.Sprintf(`{"insertId":"%d","operation":{"id":"7"},"timestamp":"2026-05-04T08:00:0%[1]dZ","labels":{%s"authorization.k8s.io/decision":"allow"},`+
			`"protoPayload":{"serviceName":"k8s.io","methodName":"%s","resourceName":"%s","status":{},"authenticationInfo":{"principalEmail":"%s"}}}`+"\n",
			second, labels, method, resource, user)
	}
	mint := func(second int) string {
		return entry(second, "sam", "io.cozystack.credentials.mint.create", "credentials.cozystack.io/v1alpha1/namespaces/shop/credentials/orders.app/mint", "")
	}
	write := func(second int, user, labels string) string {
		return entry(second, user, "io.k8s.core.v1.secrets.update", "core/v1/namespaces/shop/secrets/orders.app.account", labels)
	}
	const mintServer, dryRun = "system:serviceaccount:mintlog:mint", `"mintlog-account-secrets/dry-run":"true",`
	for name, c := range map[string]struct {
		log   string
		mints int
	}{
		"a mint":                                 {mint(1) + write(2, mintServer, ""), 1},
		"a dry run":                              {mint(1) + write(2, mintServer, dryRun), 0},
		"a dry run that was exported twice":      {mint(1) + mint(1) + write(2, mintServer, dryRun), 0},
		"a mint whose write is missing":          {mint(1), 1},
		"a mint with a user's dry-run write":     {mint(1) + write(2, "sam", dryRun), 1},
		"a mint with the audit ID of a dry run":  {mint(1) + write(2, mintServer, dryRun) + mint(3) + write(4, mintServer, ""), 2},
		"the same, without the write of the one": {mint(1) + write(2, mintServer, dryRun) + mint(3), 2},
		"a mint whose write was tried twice":     {mint(1) + write(2, mintServer, dryRun) + write(3, mintServer, ""), 1},
	} {
		t.Run(name, func(t *testing.T) {
			source := Source{Paths: []string{Stdin}, Stdin: strings.NewReader(c.log), Progress: io.Discard, Warn: t.Logf}
			_, err := source.Coverage(t.Context(), change.Query{}, time.Now())
			require.NoError(t, err)
			mints := 0
			require.NoError(t, source.Changes(t.Context(), change.Query{}, attribution.InNamespace("mintlog"), attribution.JoinOptions{}, func(c *attribution.Change) error {
				if c.Class.IsRequest() && c.Effect == attribution.EffectDone {
					mints++
				}
				return nil
			}))
			assert.Equal(t, c.mints, mints)
		})
	}
}
