package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// requestResponse records bodies wherever kube-apiserver has them.
const requestResponse = `
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
  - level: RequestResponse
`

func TestAPasswordIsInNoFileOfAnyServer(t *testing.T) {
	t.Parallel()
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, AuditPolicy: requestResponse, Verbosity: 8})
	_, err := s.Serve(t.Context(), "--log-level=debug-3")
	require.NoError(t, err)
	h := house{s}
	credential := h.application(t, "secret")
	var passwords []string
	for _, c := range []call{{Person: sandbox.Jane}, {Person: sandbox.Jane}, {Person: sandbox.TenantRoot, As: "jane"}} {
		c.Path = credential + "/mint"
		passwords = append(passwords, h.minted(t, c).Password)
	}
	h.refused(t, 409, "", call{Person: sandbox.Jane, Path: credential + "/mint", Body: `{"spec": {"preconditions": {"revision": 1}}}`})
	h.awaitBy(t, credential, "jane", "root")
	newest := h.ledger(t, credential).Newest().AuditID
	h.awaitArchived(t, credential, func(events []event.Event) error {
		for _, e := range events {
			if e.AuditID == newest && e.Stage == event.ResponseComplete {
				return nil
			}
		}
		return assert.AnError
	})
	// The search finds what is there: a stored form in etcd's files, and an audit id in VictoriaLogs.
	for where, what := range map[string]string{"etcd": string(h.secret(t, credential).Data["password"]), "archived.json": newest} {
		found, err := h.Holding(t.Context(), what)
		require.NoError(t, err)
		assert.Contains(t, strings.Join(found, "\n"), filepath.Join(h.Directory(), where))
	}
	found, err := h.Holding(t.Context(), passwords...)
	require.NoError(t, err)
	assert.Empty(t, found)
}
