package e2e

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// unchanged runs what must not write the account Secret of a credential.
func unchanged(t *testing.T, credential string, attempt func()) {
	t.Helper()
	before := shared.secret(t, credential).ResourceVersion
	attempt()
	assert.Equal(t, before, shared.secret(t, credential).ResourceVersion, "the account Secret was written")
}

// rawMint asks for a mint as jane over HTTP/1.1, with a query and headers as they stand, and returns the code of the answer.
func rawMint(t *testing.T, credential, query, headers string) int {
	t.Helper()
	config := shared.RESTConfig(sandbox.Jane, 0)
	tlsConfig, err := rest.TLSConfigFor(config)
	require.NoError(t, err)
	tlsConfig.NextProtos = []string{"http/1.1"}
	host := strings.TrimPrefix(config.Host, "https://")
	connection, err := tls.Dial("tcp", host, tlsConfig)
	require.NoError(t, err)
	defer connection.Close()
	require.NoError(t, connection.SetDeadline(time.Now().Add(time.Minute)))
	_, err = fmt.Fprintf(connection, "POST /apis/credentials.cozystack.io/v1alpha1/namespaces/%s/credentials/%s/mint%s HTTP/1.1\r\nHost: %s\r\n"+
		"Content-Type: application/json\r\nContent-Length: 2\r\n%s\r\n{}", acme, credential, query, host, headers)
	require.NoError(t, err)
	for reader := bufio.NewReader(connection); ; {
		response, err := http.ReadResponse(reader, nil)
		require.NoError(t, err)
		if response.StatusCode != http.StatusContinue { // which kube-apiserver sends on its own
			return response.StatusCode
		}
	}
}

func TestWhatWouldEscapeTheLogIsRefusedBeforeAnyWrite(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "escape")
	f := func(name, query, headers string, want int) {
		t.Helper()
		unchanged(t, credential, func() { assert.Equal(t, want, rawMint(t, credential, query, headers), name) })
	}
	f("the audit id stripped on the way", "", "Connection: Audit-ID\r\nAudit-ID: "+uuid.NewString()+"\r\n", 400)
	f("an upgrade", "", "Connection: upgrade\r\nUpgrade: x\r\n", 400)
	f("an Expect header", "", "Expect: 100-continue\r\n", 417)
	f("a 100 KB query", "?pad="+strings.Repeat("x", 100<<10), "", 414)
	f("an audit id that is no UUID", "", "Audit-ID: x\r\n", 400)
	f("an answer without the password", "", "Accept: application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io\r\n", 406)
	assert.Equal(t, 201, rawMint(t, credential, "", ""), "the same request without any of these")
}

func TestWhoComesStraightToTheMintServerIsNobody(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "straight")
	token, err := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ServiceAccounts(acme).CreateToken(t.Context(), acme, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	foreign, key, err := shared.FrontProxyAuthority().Issue(sandbox.Identity{Name: "somebody-else"})
	require.NoError(t, err)
	for name, change := range map[string]func(*rest.Config){
		"a cluster client certificate": func(*rest.Config) {},
		"a bearer token":               func(c *rest.Config) { c.CertData, c.KeyData, c.BearerToken = nil, nil, token.Status.Token },
		"nothing":                      func(c *rest.Config) { c.CertData, c.KeyData = nil, nil },
		"a certificate of the front proxy's CA under another name": func(c *rest.Config) { c.CertData, c.KeyData = foreign, key },
	} {
		config := shared.RESTConfig(sandbox.ClusterAdmin, 0)
		config.Host, config.ServerName = "https://"+shared.MintAddress(), sandbox.ServiceName+"."+sandbox.Namespace+".svc"
		change(config)
		unchanged(t, credential, func() {
			for _, path := range []string{credential + "/mint", credential} {
				answer, err := shared.Do(t.Context(), call{Config: config, Path: path})
				require.NoError(t, err, name)
				assert.Equal(t, http.StatusUnauthorized, answer.Code, "%s: %s", name, answer)
			}
		})
	}
}

func TestBadBodiesAreRefusedWithTheFieldNamed(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "bodies")
	f := func(code int, body, names string) {
		t.Helper()
		unchanged(t, credential, func() {
			shared.refused(t, code, names, call{Person: sandbox.Jane, Path: credential + "/mint", Body: body})
		})
	}
	f(400, `{"apiVersion": "credentials.cozystack.io/v1alpha1", "kind": "CredentialRevoke"}`, "CredentialRevoke")
	f(400, `{"spec": {"preconditions": {"revison": 1}}}`, "revison")
	f(400, `{"spec": {"preconditions": {"revision": 1, "revision": 2}}}`, "revision")
	f(422, `{"spec": {"preconditions": {"revision": -1}}}`, "spec.preconditions.revision")
	f(422, `{"metadata": {"name": "postgres-other.app"}}`, "metadata.name")
	f(409, `{"spec": {"preconditions": {"revision": 7}}}`, "revision")
	f(409, `{"spec": {"preconditions": {"id": "x"}}}`, "id")
	f(409, `{"spec": {"preconditions": {"uid": "x"}}}`, "uid")
	f(409, `{"spec": {"preconditions": {"resourceVersion": "1"}}}`, "resourceVersion")
}

func TestADryRunChecksEverythingWritesNothingAndReturnsNoPassword(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "dry")
	unchanged(t, credential, func() {
		dry := call{Person: sandbox.Jane, Path: credential + "/mint?dryRun=All"}
		minted := shared.minted(t, dry)
		assert.Equal(t, "app", minted.Username)
		assert.True(t, minted.Password == "" && minted.ID == "")
		dry.Body = `{"spec": {"preconditions": {"revision": 7}}}`
		shared.refused(t, http.StatusConflict, "", dry)
		shared.refused(t, http.StatusForbidden, "", call{Person: sandbox.Ivan, Path: credential + "/mint?dryRun=All"})
		shared.refused(t, http.StatusNotFound, "", call{Person: sandbox.Jane, Path: credential + "x/mint?dryRun=All"})
	})
}

func TestTheAnswerOfAMintIsNotStored(t *testing.T) {
	t.Parallel()
	answer, err := shared.Do(t.Context(), call{Person: sandbox.Jane, Path: shared.application(t, "nostore") + "/mint"})
	require.NoError(t, err)
	require.Equal(t, http.StatusCreated, answer.Code, "%s", answer)
	assert.Contains(t, strings.Join(answer.Header.Values("Cache-Control"), ", "), "no-store")
}
