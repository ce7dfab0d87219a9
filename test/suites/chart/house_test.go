package chart

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
)

// cluster has no mintlog running in it: what a test lays stays as it laid it.
var cluster *sandbox.Sandbox

// root is the repository's root.
var root string

func TestMain(m *testing.M) {
	root = filepath.Dir(filepath.Dir(need.Program(need.Package, "helm")))
	need.Sandbox(need.Package)
	suite.Main(m, 0)
}

var sharedCluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	return sandbox.Start(ctx, sandbox.Options{Log: os.Stderr, Apiservers: 1, AuditPolicy: everyWrite()})
})

// useCluster comes first in each test that needs a server, and leaves that test to "make test-all".
func useCluster(t *testing.T) {
	t.Helper()
	need.Tools(t)
	cluster = sharedCluster()
}

// everyWrite is the audit policy that is shipped, with every write: what an admission policy found stands in its event.
func everyWrite() string {
	policy, err := os.ReadFile("../../../deploy/audit/policy.yaml")
	if err != nil {
		panic(err)
	}
	return strings.Replace(string(policy), "  - level: None\n", "  - {level: Metadata, omitStages: [RequestReceived], verbs: [create, update, patch, delete, deletecollection]}\n  - level: None\n", 1)
}

// Who asks, by the user that kube-apiserver takes him for. All but the cluster's admin and the migrator are in no group of note.
const (
	admin     = sandbox.ClusterAdmin // breaks the glass
	eve       = "eve"                // a namespace's admin
	migrator  = "migrator"           // and may take passwords over
	rob       = "rob"                // writes Roles and RoleBindings in a namespace, and has no right on Secrets
	mint      = "system:serviceaccount:mintlog:mint"
	accounts  = "system:serviceaccount:mintlog:accounts"
	projector = "system:serviceaccount:mintlog:projector"
	collector = "system:serviceaccount:kube-system:generic-garbage-collector"
	cleaner   = "system:serviceaccount:kube-system:namespace-controller"
)

func as(user string) *rest.Config {
	c := cluster.RESTConfig(sandbox.ClusterAdmin, 0)
	if user != admin {
		c.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: []string{"system:authenticated"}}
	}
	if user == migrator {
		c.Impersonate.Groups = append(c.Impersonate.Groups, sandbox.MigratorsGroup)
	}
	return c
}

// An answer of kube-apiserver.
type answer struct {
	code     int
	body     []byte
	warnings []string
	auditID  string // where one was given
}

func (a answer) String() string {
	var status struct{ Message string }
	_ = json.Unmarshal(a.body, &status)
	return fmt.Sprintf("%d %s", a.code, status.Message)
}

// contentTypes are the ways to change an object, by the words that the tables use.
var contentTypes = map[string]string{
	"merge": "application/merge-patch+json", "strategic": "application/strategic-merge-patch+json",
	"json": "application/json-patch+json", "apply": "application/apply-patch+yaml",
}

// send makes a request. How is merge, strategic, json, apply, put, post, delete or get.
func send(ctx context.Context, user, how, url, body string) (answer, error) {
	return sendWith(ctx, as(user), how, url, body)
}

func sendWith(ctx context.Context, c *rest.Config, how, url, body string) (answer, error) {
	client, err := rest.HTTPClientFor(c)
	if err != nil {
		return answer{}, err
	}
	method, kind := strings.ToUpper(how), "application/json"
	if patch, ok := contentTypes[how]; ok {
		method, kind = http.MethodPatch, patch
	}
	request, err := http.NewRequestWithContext(ctx, method, c.Host+url, bytes.NewReader([]byte(body)))
	if err != nil {
		return answer{}, err
	}
	request.Header.Set("Content-Type", kind)
	response, err := client.Do(request)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return answer{code: response.StatusCode, body: text, warnings: response.Header.Values("Warning")}, err
}

// must makes a request that has to succeed.
func must(t *testing.T, user, how, url, body string) answer {
	t.Helper()
	a, err := send(t.Context(), user, how, url, body)
	require.NoError(t, err)
	require.Less(t, a.code, 300, "%s %s as %s: %s", how, url, user, a)
	return a
}
