package rotation

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// A namespace serves Switch from memory, so that a model can copy it. It must be used within synctest. Its objects are
// replaced, never changed. test/suites/plugin has the real servers.
type namespace struct {
	t           *testing.T
	version     int
	accounts    map[string]account
	secrets     map[string]*corev1.Secret
	deployments map[string]deployment
	pods        []runningPod
	reverts     bool   // a tool removes each restart annotation at once
	engineState string // Applied if empty

	afterWrite func(path string)
	output     string // of the last run
}

type account struct {
	revision             int64
	origin, targetSecret string
	at                   time.Time
}

// A deployment has one pod, which reads one key, or all if key is empty.
type deployment struct {
	secret, key string
	annotations map[string]string
	throughAPI  bool   // its spec has no reference
	fixedUser   string // the value of its variable PGUSER
	configMap   string // a source of variables; see serveConfigMap
}

type runningPod struct {
	*corev1.Pod
	owner   string
	version int
	login   [2]string
}

func passwordFor(credential string, revision int64) string {
	return fmt.Sprintf("password-of-%s-%03d", credential, revision)
}

func secretData(username, password string) map[string][]byte {
	return map[string][]byte{
		"username": []byte(username), "user": []byte(username), "password": []byte(password), "dbname": []byte("blue"),
		"uri":      fmt.Appendf(nil, "postgresql://%s:%s@db/blue", username, password),
		"jdbc-uri": fmt.Appendf(nil, "jdbc:postgresql://db/blue?password=%s&user=%s", password, username),
		"pgpass":   fmt.Appendf(nil, "db:5432:blue:%s:%s\n", username, password),
	}
}

// newNamespace has two databases that were each switched to green, and the Secret of an owner that mintlog does not manage.
func newNamespace(t *testing.T) *namespace {
	n := &namespace{t: t, accounts: map[string]account{}, secrets: map[string]*corev1.Secret{}, deployments: map[string]deployment{}}
	n.edit("owner", func(s *corev1.Secret) { s.Data = secretData("app", "owner") })
	for _, name := range []string{"orders", "billing"} {
		n.accounts[name+".blue"] = account{revision: 2, origin: v1alpha1.OriginMinted, at: time.Now()}
		n.accounts[name+".green"] = account{revision: 1, origin: v1alpha1.OriginNotIssued, at: time.Now()}
		n.edit(name+"-db", func(s *corev1.Secret) { s.Data = secretData("blue", passwordFor(name+".blue", 2)) })
		n.deploy(name, deployment{secret: name + "-db", key: "jdbc-uri"})
		require.NoError(t, n.run(t.Context(), scheduled(name)))
	}
	return n
}

// scheduled is a due run of the CronJob that adopt creates.
func scheduled(name string, changes ...func(*Options)) Options {
	o := Options{Namespace: "shop", Credentials: [2]string{name + ".blue", name + ".green"}, Secret: name + "-db",
		Restart: []Workload{{"deployment", name}}, StrictPods: true, IfOlder: time.Nanosecond}
	for _, change := range changes {
		change(&o)
	}
	return o
}

func (n *namespace) run(ctx context.Context, o Options) error {
	time.Sleep(time.Second)
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	n.output, o.Progress = "", func(line string) { n.output += line + "\n" }
	return Switch(ctx, configFor(n), o)
}

func configFor(server http.RoundTripper) *rest.Config {
	return &rest.Config{Host: "http://127.0.0.1", Transport: server, QPS: -1, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
}

func (n *namespace) clone() *namespace {
	c := *n
	c.accounts, c.secrets, c.deployments, c.pods = maps.Clone(n.accounts), maps.Clone(n.secrets), maps.Clone(n.deployments), slices.Clone(n.pods)
	return &c
}

func (n *namespace) edit(name string, change func(*corev1.Secret)) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if old := n.secrets[name]; old != nil {
		secret = old.DeepCopy()
	}
	change(secret)
	n.version++
	secret.Name, secret.ResourceVersion = name, strconv.Itoa(n.version)
	secret.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: fieldManager, Time: new(metav1.Now()), FieldsV1: metav1.NewFieldsV1(`{"f:password":{}}`)}}
	n.secrets[name] = secret
}

func (d deployment) template() corev1.PodTemplateSpec {
	secret := corev1.LocalObjectReference{Name: d.secret}
	c := corev1.Container{EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: secret}}}}
	if d.key != "" {
		c = corev1.Container{Env: []corev1.EnvVar{{ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: secret, Key: d.key}}}}}
	}
	if d.throughAPI {
		c = corev1.Container{}
	}
	if d.configMap != "" {
		c.EnvFrom = slices.Insert(c.EnvFrom, 0, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: d.configMap}}})
	}
	if d.fixedUser != "" {
		c.Env = append(c.Env, corev1.EnvVar{Name: "PGUSER", Value: d.fixedUser})
	}
	return corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Annotations: d.annotations}, Spec: corev1.PodSpec{Containers: []corev1.Container{c}}}
}

func (n *namespace) remove(owner string) {
	n.version++
	delete(n.deployments, owner)
	n.pods = slices.DeleteFunc(n.pods, func(p runningPod) bool { return p.owner == owner })
}

func (n *namespace) deploy(name string, d deployment) {
	n.remove(name)
	n.deployments[name] = d
	n.startPod("Deployment", name, d)
}

func (n *namespace) startPod(kind, owner string, d deployment) {
	n.version++
	pod := &corev1.Pod{ObjectMeta: d.template().ObjectMeta, Spec: d.template().Spec}
	pod.Name, pod.UID, pod.CreationTimestamp = fmt.Sprint(owner, "-", n.version), types.UID(strconv.Itoa(n.version)), metav1.Now()
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: kind, Name: owner, Controller: new(true)}}
	data := n.secrets[d.secret].Data
	login := [2]string{string(data["user"]), string(data["password"])}
	if d.key == "jdbc-uri" {
		uri, err := url.Parse(string(data[d.key]))
		require.NoError(n.t, err)
		login = [2]string{uri.Query().Get("user"), uri.Query().Get("password")}
	}
	n.pods = append(n.pods, runningPod{pod, owner, n.version, login})
}

func (n *namespace) works(database string, login [2]string) bool {
	credential := database + "." + login[0]
	return login == [2]string{"app", "owner"} || login[1] == passwordFor(credential, n.accounts[credential].revision)
}

// lockedOut returns the workloads that cannot log in. A workload's name starts with that of its database.
func (n *namespace) lockedOut() (owners []string) {
	for _, p := range n.pods {
		if database, _, _ := strings.Cut(p.owner, "-"); !n.works(database, p.login) {
			owners = append(owners, p.owner)
		}
	}
	return owners
}

func (n *namespace) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	_, path, _ := strings.Cut(r.URL.Path, "/namespaces/shop/")
	if strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews") { // as for a CronJob, no other Secret may be read
		return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody}, nil
	}
	resource, name, _ := strings.Cut(path, "/")
	writes := r.Method != http.MethodGet && !r.URL.Query().Has("dryRun")
	body := map[string]func(*http.Request, string, bool) any{
		"secrets": n.serveSecret, "pods": n.servePods, "deployments": n.serveDeployment, "credentials": n.serveCredential,
		"configmaps": serveConfigMap,
	}[resource](r, name, writes)
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", "application/json")
	if code, failed := body.(int); failed {
		response.WriteHeader(code)
		return response.Result(), nil
	}
	err := json.NewEncoder(response).Encode(body)
	if writes && n.afterWrite != nil {
		n.afterWrite(path)
	}
	return response.Result(), err
}

func (n *namespace) serveSecret(r *http.Request, name string, writes bool) any {
	if r.Method != http.MethodPost && n.secrets[name] == nil {
		return http.StatusNotFound
	}
	if r.Method == http.MethodGet {
		return n.secrets[name]
	}
	var sent corev1.Secret
	require.NoError(n.t, json.NewDecoder(r.Body).Decode(&sent))
	if old := n.secrets[sent.Name]; old != nil && old.ResourceVersion != sent.ResourceVersion {
		return http.StatusConflict
	}
	if !writes {
		return sent
	}
	n.edit(sent.Name, func(s *corev1.Secret) { *s = sent })
	return n.secrets[sent.Name]
}

// serveConfigMap returns the name of a ConfigMap as its value of DB_USER.
func serveConfigMap(_ *http.Request, name string, _ bool) any {
	if name == "forbidden" {
		return http.StatusForbidden
	}
	return corev1.ConfigMap{Data: map[string]string{"DB_USER": name}}
}

func (n *namespace) servePods(r *http.Request, _ string, _ bool) any {
	version, err := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	if err != nil {
		version = n.version
	}
	list := corev1.PodList{ListMeta: metav1.ListMeta{ResourceVersion: strconv.Itoa(version)}}
	for _, p := range n.pods {
		if p.version <= version {
			list.Items = append(list.Items, *p.Pod)
		}
	}
	return list
}

func (n *namespace) serveDeployment(r *http.Request, name string, writes bool) any {
	d, found := n.deployments[name]
	if !found {
		return http.StatusNotFound
	}
	d.annotations = maps.Clone(d.annotations)
	object := appsv1.Deployment{TypeMeta: metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"}, Spec: appsv1.DeploymentSpec{Template: d.template()}}
	if writes && !n.reverts {
		require.NoError(n.t, json.NewDecoder(r.Body).Decode(&object))
		d.annotations = object.Spec.Template.Annotations
		n.deploy(name, d)
	}
	return object
}

func (n *namespace) serveCredential(_ *http.Request, path string, writes bool) any {
	name, verb, _ := strings.Cut(path, "/")
	_, username, _ := strings.Cut(name, ".")
	a := n.accounts[name]
	if writes {
		a.revision, a.at, a.origin = a.revision+1, time.Now(), map[string]string{"mint": v1alpha1.OriginMinted, "revoke": v1alpha1.OriginRevoked}[verb]
		n.accounts[name] = a
		n.version++
	}
	id, at := fmt.Sprintf("%s-%03d", name, a.revision), metav1.NewMicroTime(a.at)
	if verb != "" {
		return v1alpha1.CredentialMint{Status: v1alpha1.MintStatus{Username: username, Password: passwordFor(name, a.revision), ID: id, Revision: a.revision, At: at}}
	}
	if a.revision == 0 { // it has no account Secret
		return http.StatusNotFound
	}
	return v1alpha1.Credential{
		TypeMeta: metav1.TypeMeta{Kind: v1alpha1.CredentialKind}, ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)},
		Spec: v1alpha1.CredentialSpec{Application: v1alpha1.ApplicationReference{Kind: "Postgres"}, Format: "scram-sha-256", TargetSecret: a.targetSecret},
		Status: v1alpha1.CredentialStatus{
			Password: v1alpha1.PasswordStatus{Origin: a.origin, Revision: a.revision}, Engine: &v1alpha1.EngineStatus{State: cmp.Or(n.engineState, v1alpha1.EngineApplied)},
			History: []v1alpha1.Operation{{ID: id, Revision: a.revision, At: at}},
		},
	}
}
