package plugin

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestMintTreatsAnAccountWithoutASecretAsInUse(t *testing.T) {
	timeout := seedingTimeout
	seedingTimeout = 0
	t.Cleanup(func() { seedingTimeout = timeout })
	s := holding(t, "")
	s.answers["GET "+app] = refuses(apierrors.NewNotFound(v1alpha1.Resource("credentials"), "postgres-orders.app"))

	for flag, code := range map[string]int{"--dry-run=none": exitUsage, "--if-origin=NotIssued": exitConflict} {
		r := s.command(t, "mint", "postgres-orders.app", flag)
		assert.Equal(t, code, r.code, r.err)
		assert.Contains(t, r.err, "predates mintlog")
	}
	require.Empty(t, s.mints())

	r := s.onTerminal(t, terminal{in: strings.NewReader("y\n"), interactive: true}, "mint", "postgres-orders.app")
	require.Equal(t, exitOK, r.code, r.err)
	assert.Contains(t, s.mints()[0].body, `{"preconditions":{"revision":0}}`)
}

func TestIfOriginNotIssuedKeepsADirectlyWrittenPassword(t *testing.T) {
	s := holding(t, "NotIssued", "OutOfBand")
	assert.Equal(t, exitConflict, s.command(t, "mint", "postgres-orders.app", "--if-origin=NotIssued").code)
	assert.Empty(t, s.mints())
}

func TestIfOriginCombinesWithIfRevision(t *testing.T) {
	s := holding(t, "Minted")
	require.Equal(t, exitOK, s.command(t, "mint", "postgres-orders.app", "--if-origin=Minted", "--if-revision=6").code)
	assert.Contains(t, s.mints()[0].body, `{"id":"id-6","revision":6,"uid":"uid-1"}`)
}

func TestSuggestedCommandsKeepContextAndKubeconfig(t *testing.T) {
	resource, name := v1alpha1.Resource("credentials"), "postgres-orders.app"
	f := func(response http.HandlerFunc, args ...string) {
		t.Helper()
		s := newServer(t)
		s.answers["GET "+app], s.answers["POST "+app+"/mint"], s.answers["POST "+app+"/revoke"] = response, response, response
		s.login(t)
		kubeconfig := os.Getenv("KUBECONFIG")
		r := s.onTerminal(t, terminal{in: strings.NewReader(""), errWidth: 40}, append(args, name, "--context=c", "--kubeconfig="+kubeconfig)...)
		assert.Contains(t, r.err, "kubectl ")
		for line := range strings.Lines(r.err) {
			if strings.Contains(line, "kubectl ") {
				assert.Contains(t, line, " --context c --kubeconfig "+kubeconfig+"\n", args)
			}
		}
	}
	for _, response := range []http.HandlerFunc{
		sends(201, minted()), nil, refuses(apierrors.NewNotFound(resource, name)), refuses(apierrors.NewServiceUnavailable("no")),
		refuses(apierrors.NewConflict(resource, name, errors.New("id"))), refuses(apierrors.NewForbidden(resource, name, errors.New("no rule"))),
	} {
		f(response, "mint", "--yes")
		f(response, "revoke", "--yes")
	}
	f(refuses(apierrors.NewNotFound(resource, name)), "history")
	f(sends(200, credential()), "wait", "--for=attributed", "--timeout=10ms")
}

func TestSwitchRejectsInvalidFlagsBeforeAnyRequest(t *testing.T) {
	s := newServer(t)
	const valid = "o.a o.b --to-secret=s "
	for args, want := range map[string]string{
		"o.a --to-secret=s":                       "two credential names",
		"o.a o.b":                                 "--to-secret is required",
		"o.a o.a --to-secret=s":                   "must be different",
		"o.a p.b --to-secret=s":                   "same application",
		"o.a o.b --to-secret=S/":                  "not a valid Secret name",
		"o.a o.b --to-secret=o.a.account":         "account Secret",
		valid + "--idle=o.c":                      "must be o.a or o.b",
		valid + "--restart=orders":                "deployment/NAME",
		valid + "--restart=":                      "must not be empty",
		valid + "--if-older=":                     "--if-older",
		valid + "--settle=1h":                     "shorter than --timeout",
		valid + "--dry-run=client":                "--dry-run",
		valid + "--tls=disable":                   "requires --address",
		valid + "--uri=db:5432":                   "SCHEME://HOST",
		valid + "--uri=x://u:hunter2@db":          "without a username",
		valid + "--uri=x://db --uri-key=password": "URI key",
	} {
		r := s.command(t, strings.Fields("switch "+args)...)
		assert.Equal(t, exitUsage, r.code, args)
		assert.Contains(t, r.err, want, args)
		assert.NotContains(t, r.err, "hunter2")
	}
	assert.Empty(t, s.requests())
}
