package engines_test

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A database is a real server, and the kind whose accounts it has.
type database struct {
	listeningEngine
	kind, driver string
}

// openRotationSandbox serves the kinds Postgres and MariaDB without an engine status, so that only the server decides.
func openRotationSandbox(t *testing.T) *sandbox.Sandbox {
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	_, err := s.RunAll(t.Context())
	require.NoError(t, err)
	for _, name := range []string{"postgres", "mariadb", "valkey"} {
		(&conformance{sandbox: s}).install(t, "../../../deploy/definitions/"+name+".yaml")
	}
	return s
}

type credentials struct{ username, password string }

// A rotating application has two logins and a target Secret. Loops stand in for the database's operator and the Deployment
// controller. Its Deployment has no pods, so a client is a connection that Kubernetes cannot see.
type rotating struct {
	database
	sandbox     *sandbox.Sandbox
	kube        kubernetes.Interface
	name        string
	blue, green string
	applied     sync.Map    // the stored password that the operator has applied, by username
	rollingOut  atomic.Bool // keeps a rollout from completing
}

var rotations atomic.Int64

func newRotating(t *testing.T, s *sandbox.Sandbox, d database) *rotating {
	t.Helper()
	n := rotations.Add(1)
	r := &rotating{database: d, sandbox: s, kube: s.Kubernetes(sandbox.ClusterAdmin, 0), name: fmt.Sprint("r", n), blue: fmt.Sprint("blue", n), green: fmt.Sprint("green", n)}
	_, err := s.ApplyAccountSet(t.Context(), tenant, d.kind, r.name, r.blue, r.green)
	require.NoError(t, err)
	r.deploy(t, object{"name": "app", "image": "app", "envFrom": []any{object{"secretRef": object{"name": r.name}}}})
	var loop sync.WaitGroup
	loop.Go(func() {
		for ticks := time.Tick(250 * time.Millisecond); t.Context().Err() == nil; <-ticks {
			r.reconcile(t)
		}
	})
	t.Cleanup(loop.Wait)
	return r
}

func (r *rotating) deploy(t *testing.T, containers ...any) {
	labels := object{"app": r.name}
	_, err := r.sandbox.Apply(t.Context(), tenant, object{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": object{"name": r.name}, "spec": object{
		"replicas": int64(0), "selector": object{"matchLabels": labels},
		"template": object{"metadata": object{"labels": labels}, "spec": object{"containers": containers}},
	}})
	require.NoError(t, err)
}

// reconcile is one pass of both loops. It is repeated, so it ignores the errors of Kubernetes.
func (r *rotating) reconcile(t *testing.T) {
	ctx := context.WithoutCancel(t.Context())
	for _, username := range []string{r.blue, r.green} {
		account, err := r.kube.CoreV1().Secrets(tenant).Get(ctx, r.name+"."+username+".account", metav1.GetOptions{})
		if err != nil {
			continue
		}
		stored := string(account.Data["password"])
		if last, _ := r.applied.Load(username); last != stored && assert.NoError(t, r.Apply(ctx, username, stored)) {
			r.applied.Store(username, stored)
		}
	}
	if r.rollingOut.Load() {
		return
	}
	deployments := r.kube.AppsV1().Deployments(tenant)
	if d, err := deployments.Get(ctx, r.name, metav1.GetOptions{}); err == nil && d.Status.ObservedGeneration != d.Generation {
		status := fmt.Appendf(nil, `{"status": {"observedGeneration": %d}}`, d.Generation)
		_, _ = deployments.Patch(ctx, r.name, types.MergePatchType, status, metav1.PatchOptions{}, "status")
	}
}

// awaitOperator returns once the server has the current password of both logins.
func (r *rotating) awaitOperator(t *testing.T) {
	for _, username := range []string{r.blue, r.green} {
		wait.True(t, func() bool {
			applied, _ := r.applied.Load(username)
			return applied == string(r.secret(t, r.name+"."+username+".account").Data["password"])
		})
	}
}

func (r *rotating) mintBlue(t *testing.T) credentials {
	mint := startPlugin(t, r.sandbox, "", "mint", r.name+"."+r.blue, "--yes").requireExit(t, 0)
	r.awaitOperator(t)
	return credentials{r.blue, strings.TrimSpace(mint.stdout.String())}
}

func (r *rotating) secret(t *testing.T, name string) *corev1.Secret {
	secret, err := r.kube.CoreV1().Secrets(tenant).Get(t.Context(), name, metav1.GetOptions{})
	require.NoError(t, err)
	return secret
}

func (r *rotating) createTarget(t *testing.T, labels, data map[string]string) {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: r.name, Labels: labels}, StringData: data}
	_, err := r.kube.CoreV1().Secrets(tenant).Create(t.Context(), secret, metav1.CreateOptions{FieldManager: "kubectl-create"})
	require.NoError(t, err)
}

func (r *rotating) target(t *testing.T) credentials {
	login, err := r.readTarget(t.Context())
	require.NoError(t, err)
	return login
}

func (r *rotating) readTarget(ctx context.Context) (credentials, error) {
	secret, err := r.kube.CoreV1().Secrets(tenant).Get(ctx, r.name, metav1.GetOptions{})
	return credentials{string(secret.Data["username"]), string(secret.Data["password"])}, err
}

// startSwitch checks logins against the server itself, unless a flag names another address.
func (r *rotating) startSwitch(t *testing.T, flags ...string) *pluginRun {
	arguments := []string{"switch", r.name + "." + r.blue, r.name + "." + r.green, "--to-secret=" + r.name, "--timeout=2m",
		"--address=" + r.Address(), "--tls=disable", "--login-backoff=100ms"}
	return startPlugin(t, r.sandbox, "", append(arguments, flags...)...)
}

func (r *rotating) restartFlag() string { return "--restart=deploy/" + r.name }

// open prepares a client whose application is "reports".
func (d database) open(t *testing.T, address string, login credentials) *sql.DB {
	t.Helper()
	source := fmt.Sprintf("postgresql://%s@%s/postgres?application_name=reports&default_query_exec_mode=simple_protocol", url.UserPassword(login.username, login.password), address)
	if d.driver == "mysql" {
		source = (&mysql.Config{User: login.username, Passwd: login.password, Net: "tcp", Addr: address, AllowNativePasswords: true}).FormatDSN()
	}
	client, err := sql.Open(d.driver, source)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, client.Close()) })
	return client
}

// connect returns a client that has run a query and stays connected.
func (d database) connect(t *testing.T, address string, login credentials) *sql.DB {
	t.Helper()
	client := d.open(t, address, login)
	_, err := client.ExecContext(t.Context(), "SELECT 1")
	require.NoError(t, err)
	return client
}
