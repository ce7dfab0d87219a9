// Package cozystackapi stands in for the credentials API and the controller of Cozystack 1.8, behind a sandbox's first
// kube-apiserver. Like them, it writes Secrets as its own ServiceAccounts and under new audit IDs, knows a Secret only
// through a template's status, and answers 409 while that status lags. It serves no reads.
package cozystackapi

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	_ "embed"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	namespace    = "cozy-system"
	apiPath      = "/apis/core.cozystack.io/v1alpha1"
	templatesAPI = "/apis/cozystack.io/v1alpha1"
	prefix       = "credentials.cozystack.io/"
	historyLimit = 10
)

//go:embed manifest.yaml
var manifest []byte

type object = map[string]any

type entry struct {
	Operation string      `json:"operation"`
	At        metav1.Time `json:"at"`
	By        string      `json:"by"`
}

type template struct {
	Metadata metav1.ObjectMeta
	Status   struct {
		SecretResourceVersion string
		History               []entry
	}
}

// A StandIn is the running API.
type StandIn struct {
	beforeWrite func(user string) string
	mutex       sync.Mutex

	t                          *testing.T
	cluster                    *sandbox.Sandbox
	api, controller, migration kubernetes.Interface
}

// Start serves the API until the test ends.
func Start(t *testing.T, cluster *sandbox.Sandbox) *StandIn {
	t.Helper()
	require.NoError(t, cluster.ApplyManifest(t.Context(), namespace, manifest))
	require.NoError(t, cluster.LayEngine(t.Context(), "CredentialTemplate", schema.GroupVersionResource{Group: "cozystack.io", Version: "v1alpha1", Resource: "credentialtemplates"}))
	s := &StandIn{t: t, cluster: cluster}
	s.api, s.controller, s.migration = s.clientOf("cozystack-api"), s.clientOf("cozystack-controller"), s.clientOf("cozystack-migration-hook")

	routes := http.NewServeMux()
	routes.HandleFunc("POST "+apiPath+"/namespaces/{namespace}/credentials/{name}/{operation}", s.operate)
	routes.HandleFunc("GET "+apiPath, func(w http.ResponseWriter, _ *http.Request) {
		resource := object{"name": "credentials", "namespaced": true, "kind": "Credential", "verbs": []string{"get"}}
		respond(w, http.StatusOK, object{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "core.cozystack.io/v1alpha1", "resources": []object{resource}})
	})
	certificate, key, err := cluster.ServingAuthority().Issue(sandbox.Identity{Name: "cozystack-api", Hosts: []string{"cozystack-api." + namespace + ".svc"}})
	require.NoError(t, err)
	pair, err := tls.X509KeyPair(certificate, key)
	require.NoError(t, err)
	server, proxies := httptest.NewUnstartedServer(routes), x509.NewCertPool()
	require.True(t, proxies.AppendCertsFromPEM(cluster.FrontProxyAuthority().PEM()))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: proxies, ClientAuth: tls.RequireAndVerifyClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)

	_, err = cluster.Apply(t.Context(), "", object{
		"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": object{"name": "v1alpha1.core.cozystack.io"},
		"spec": object{
			"group": "core.cozystack.io", "version": "v1alpha1", "groupPriorityMinimum": 1000, "versionPriority": 15, "caBundle": cluster.ServingAuthority().PEM(),
			"service": object{"namespace": namespace, "name": "cozystack-api", "port": server.Listener.Addr().(*net.TCPAddr).Port},
		},
	})
	require.NoError(t, err)
	wait.For(t, func() error { return s.api.Discovery().RESTClient().Get().AbsPath(apiPath).Do(t.Context()).Error() })
	return s
}

func (s *StandIn) clientOf(serviceAccount string) kubernetes.Interface {
	token, err := s.cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ServiceAccounts(namespace).
		CreateToken(s.t.Context(), serviceAccount, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(s.t, err)
	configuration := rest.AnonymousClientConfig(s.cluster.RESTConfig(sandbox.ClusterAdmin, 0))
	configuration.BearerToken, configuration.UserAgent = token.Status.Token, serviceAccount
	return kubernetes.NewForConfigOrDie(configuration)
}

// BeforeWrite sets a function that each request calls once it has read its template. It returns the name for the history.
func (s *StandIn) BeforeWrite(f func(user string) string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.beforeWrite = f
}

func (s *StandIn) operate(w http.ResponseWriter, r *http.Request) {
	var request struct{ Kind string }
	operation := map[string]string{"mint": "Mint", "revoke": "Revoke"}[r.PathValue("operation")]
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil || request.Kind != "CredentialRequest" || operation == "" {
		fail(w, http.StatusBadRequest)
		return
	}
	found, err := readTemplate(r.Context(), s.api, r.PathValue("namespace"), r.PathValue("name"))
	if err != nil {
		fail(w, http.StatusNotFound)
		return
	}
	s.mutex.Lock()
	beforeWrite, by := s.beforeWrite, r.Header.Get("X-Remote-User")
	s.mutex.Unlock()
	if beforeWrite != nil {
		by = beforeWrite(by)
	}
	secret := newSecret(found, operation, by)
	secret.ResourceVersion = found.Status.SecretResourceVersion
	if _, err := s.api.CoreV1().Secrets(secret.Namespace).Update(r.Context(), secret, metav1.UpdateOptions{}); err != nil {
		fail(w, http.StatusConflict)
		return
	}
	status := object{"username": secret.StringData["username"], "issuedAt": metav1.Now()}
	if operation == "Mint" {
		status["password"] = secret.StringData["password"]
	}
	respond(w, http.StatusCreated, object{"apiVersion": "core.cozystack.io/v1alpha1", "kind": "CredentialRequest", "status": status})
}

func respond(w http.ResponseWriter, code int, body object) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // the client has left
}

func fail(w http.ResponseWriter, code int) {
	respond(w, code, object{"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code, "message": http.StatusText(code)})
}

func readTemplate(ctx context.Context, client kubernetes.Interface, namespace, name string) (*template, error) {
	body, err := client.Discovery().RESTClient().Get().AbsPath(templatesAPI).Namespace(namespace).Resource("credentialtemplates").Name(name).DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var found template
	return &found, json.Unmarshal(body, &found)
}

// newSecret returns the whole account Secret after an operation.
func newSecret(of *template, operation, by string) *corev1.Secret {
	now := metav1.Now()
	history := append([]entry{{operation, now, by}}, of.Status.History...)
	encoded, _ := json.Marshal(history[:min(len(history), historyLimit)]) // strings and times
	origin := map[string]string{"Create": "NotIssued", "Migrate": "Migrated", "Mint": "Minted", "Revoke": "Revoked"}[operation]
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: of.Metadata.Namespace, Name: of.Metadata.Name + ".account", Labels: map[string]string{prefix + "account": "true"},
			Annotations: map[string]string{
				prefix + "origin": origin, prefix + "at": now.UTC().Format(time.RFC3339), prefix + "by": by, prefix + "history": string(encoded), prefix + "format": "plaintext",
			},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "cozystack.io/v1alpha1", Kind: "CredentialTemplate", Name: of.Metadata.Name, UID: of.Metadata.UID}},
		},
		Type: corev1.SecretTypeBasicAuth, StringData: map[string]string{"username": "app", "password": rand.Text()},
	}
}

func (s *StandIn) declare(tenant, credential string) *template {
	_, err := s.cluster.Apply(s.t.Context(), tenant, object{
		"apiVersion": "cozystack.io/v1alpha1", "kind": "CredentialTemplate", "metadata": object{"name": credential},
		"spec": object{"username": "app", "format": object{"name": "plaintext"}},
	})
	require.NoError(s.t, err)
	declared, err := readTemplate(s.t.Context(), s.controller, tenant, credential)
	require.NoError(s.t, err)
	return declared
}

// Seed declares a new account, whose Secret the controller creates.
func (s *StandIn) Seed(tenant, credential string) {
	secret := newSecret(s.declare(tenant, credential), "Create", "system:serviceaccount:cozy-system:cozystack-controller")
	_, err := s.controller.CoreV1().Secrets(tenant).Create(s.t.Context(), secret, metav1.CreateOptions{})
	require.NoError(s.t, err)
	s.Mirror(tenant, credential)
}

// Migrate converts an existing account: the migration creates its Secret without an owner, and the controller adopts it.
func (s *StandIn) Migrate(tenant, credential string) {
	secret := newSecret(s.declare(tenant, credential), "Migrate", "system:serviceaccount:cozy-system:cozystack-migration-hook")
	unowned := secret.DeepCopy()
	unowned.OwnerReferences = nil
	_, err := s.migration.CoreV1().Secrets(tenant).Create(s.t.Context(), unowned, metav1.CreateOptions{})
	require.NoError(s.t, err)
	_, err = s.controller.CoreV1().Secrets(tenant).Update(s.t.Context(), secret, metav1.UpdateOptions{})
	require.NoError(s.t, err)
	s.Mirror(tenant, credential)
}

// Mirror has the controller copy the record of a Secret to its template. Until then, further requests get 409.
func (s *StandIn) Mirror(tenant, credential string) {
	secret, err := s.controller.CoreV1().Secrets(tenant).Get(s.t.Context(), credential+".account", metav1.GetOptions{})
	require.NoError(s.t, err)
	patch := fmt.Appendf(nil, `{"status": {"secretResourceVersion": %q, "history": %s}}`, secret.ResourceVersion, secret.Annotations[prefix+"history"])
	require.NoError(s.t, s.controller.Discovery().RESTClient().Patch(types.MergePatchType).AbsPath(templatesAPI).
		Namespace(tenant).Resource("credentialtemplates").Name(credential).Body(patch).Do(s.t.Context()).Error())
}
