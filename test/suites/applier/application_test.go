package applier

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// An application has a database of its name with the table t, and its login in the Secret NAME-app.
type application struct {
	*server
	kube       kubernetes.Interface
	name       string
	color      string // of the login that a test changes
	old        login
	applierLog string
	secrets    []string // no output may contain them
}

var applications atomic.Int64

// newApplication's username needs quoting.
func newApplication(t *testing.T, s *server) *application {
	name := fmt.Sprint("shop", applications.Add(1))
	a := &application{server: s, kube: cluster().Kubernetes(sandbox.ClusterAdmin, 0), name: name, color: "green", applierLog: filepath.Join(t.TempDir(), "applier.log")}
	a.old = login{name + `'s "App" $body$`, "The-old-password-1"}
	a.secrets = []string{a.old.password, administrator.password}
	if s.isPostgres() {
		require.NoError(t, a.execute(t.Context(), administrator, "postgres", a.expand("CREATE ROLE <old> LOGIN PASSWORD '"+a.old.password+"'")))
		a.root(t, "CREATE DATABASE <name> OWNER <old>; REVOKE ALL ON DATABASE <name> FROM PUBLIC; GRANT CONNECT ON DATABASE <name> TO dba;")
	} else {
		a.root(t, "CREATE DATABASE <name>; CREATE USER <old> IDENTIFIED BY '"+a.old.password+"'; GRANT ALL ON <name>.* TO <old>;")
	}
	a.must(t, a.old, "CREATE TABLE t (a int)")
	data := map[string]string{"DB_USER": a.old.username, "DB_PASSWORD": a.old.password, "DB_NAME": name}
	_, err := a.kube.CoreV1().Secrets(tenant).Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name + "-app"}, StringData: data}, metav1.CreateOptions{})
	require.NoError(t, err)
	t.Cleanup(func() {
		log, _ := os.ReadFile(a.applierLog) // not every test starts an applier
		a.checkNoSecret(t, string(log))
		if t.Failed() {
			t.Log(string(log))
		}
	})
	return a
}

func (a *application) checkNoSecret(t *testing.T, output string) {
	t.Helper()
	assert.NotRegexp(t, `SCRAM-SHA-256\$\d|\$A\$005|\*[0-9A-F]{40}`, output)
	for _, secret := range a.secrets {
		assert.NotContains(t, output, secret)
	}
}

func (a *application) expand(statements string) string {
	old := "`" + a.old.username + "`"
	if a.isPostgres() {
		old = `"` + strings.ReplaceAll(a.old.username, `"`, `""`) + `"`
	}
	return strings.NewReplacer("<name>", a.name, "<old>", old).Replace(statements)
}

func (a *application) root(t *testing.T, statements string) {
	t.Helper()
	require.NoError(t, a.asRoot(t.Context(), a.expand(statements)))
}

func (a *application) try(t *testing.T, as login, statements string) error {
	return a.execute(t.Context(), as, a.name, a.expand(statements))
}

func (a *application) must(t *testing.T, as login, statements string) {
	t.Helper()
	require.NoError(t, a.try(t, as, statements))
}

// works fails the test for any other error than a wrong password.
func (a *application) works(t *testing.T, as login) bool {
	t.Helper()
	err := a.try(t, as, "SELECT 1")
	if err != nil {
		require.Regexp(t, "28P01|Error 1045", err.Error())
	}
	return err == nil
}

func (a *application) loginIn(t *testing.T, suffix string) login {
	t.Helper()
	secret, err := a.kube.CoreV1().Secrets(tenant).Get(t.Context(), a.name+suffix, metav1.GetOptions{})
	require.NoError(t, err)
	found := consumer.Data(secret.Data).Login()
	a.secrets = append(a.secrets, found.Password)
	return login{found.Username, found.Password}
}

func (a *application) credential(color string) string { return a.name + "." + a.name + "-" + color }

// A run is a finished command of the plugin.
type run struct {
	out, messages string
	code          int
}

func plugin(ctx context.Context, input string, arguments ...string) run {
	var out, messages strings.Builder
	command := cluster().Command(ctx, sandbox.ClusterAdmin, "kubectl-credentials", append(arguments, "--namespace="+tenant)...)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), &out, &messages
	if err := command.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		return run{messages: err.Error(), code: -1}
	}
	return run{out.String(), messages.String(), command.ProcessState.ExitCode()}
}

func (r run) require(t *testing.T, code int, message string) run {
	t.Helper()
	require.Equal(t, code, r.code, r.messages)
	require.Contains(t, r.messages, message)
	return r
}

const asAdministrator = "--admin-user=dba"

func (a *application) adopt(t *testing.T, flags ...string) run {
	arguments := []string{"adopt", "secret/" + a.name + "-app", "--address=" + a.address, "--yes", "--timeout=3m"}
	r := plugin(t.Context(), administrator.password+"\n", slices.Concat(arguments, a.tlsFlags(), flags)...)
	a.checkNoSecret(t, r.messages)
	return r
}

// prepare runs adopt --prepare, and starts the applier once that has created its Deployment.
func (a *application) prepare(t *testing.T, flags ...string) *process.Process {
	t.Helper()
	finished := make(chan run, 1)
	go func() { finished <- a.adopt(t, append(flags, "--prepare")...) }()
	wait.True(t, func() bool {
		_, err := a.kube.AppsV1().Deployments(tenant).Get(t.Context(), a.name+"-applier", metav1.GetOptions{})
		return err == nil || len(finished) > 0
	})
	if len(finished) > 0 {
		require.FailNow(t, "adopt has ended early", (<-finished).messages)
	}
	applier := a.startApplier(t, "--check-interval=300ms")
	(<-finished).require(t, 0, "holds a login")
	a.loginIn(t, "-applier")
	return applier
}

// startApplier runs the Deployment's command. A flag replaces the one of the same name.
func (a *application) startApplier(t *testing.T, flags ...string) *process.Process {
	t.Helper()
	deployment, err := a.kube.AppsV1().Deployments(tenant).Get(t.Context(), a.name+"-applier", metav1.GetOptions{})
	require.NoError(t, err)
	pod := deployment.Spec.Template.Spec
	arguments := pod.Containers[0].Args
	for _, flag := range flags {
		name, _, _ := strings.Cut(flag, "=")
		arguments = append(slices.DeleteFunc(arguments, func(argument string) bool { return strings.HasPrefix(argument, name+"=") }), flag)
	}
	arguments = append(arguments, "--metrics-address=", "--kubeconfig="+a.kubeconfig(t, pod.ServiceAccountName))
	applier, err := process.Start(t.Context(), process.Options{Name: "the applier", Path: cluster().Binary(), Arguments: arguments, LogFile: a.applierLog})
	require.NoError(t, err)
	t.Cleanup(func() { kill(applier) })
	return applier
}

// kill spares a process that has ended, whose ID may have been reused.
func kill(p *process.Process) {
	if p.Running() {
		p.Kill()
	}
}

func (a *application) kubeconfig(t *testing.T, serviceAccount string) string {
	token, err := a.kube.CoreV1().ServiceAccounts(tenant).CreateToken(t.Context(), serviceAccount, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	config, err := clientcmd.LoadFromFile(cluster().Kubeconfig(sandbox.Jane, 0))
	require.NoError(t, err)
	for name := range config.AuthInfos {
		config.AuthInfos[name] = &clientcmdapi.AuthInfo{Token: token.Status.Token}
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, clientcmd.WriteToFile(*config, path))
	return path
}

// change mints or revokes, and returns once the credential shows that.
func (a *application) change(t *testing.T, verb string) login {
	t.Helper()
	minted, err := cluster().Mint(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: a.credential(a.color) + "/" + verb})
	require.NoError(t, err)
	wait.Equal(t, minted.Revision, func() int64 { return a.status(t).Revision })
	if minted.Password != "" {
		a.secrets = append(a.secrets, minted.Password)
	}
	return login{minted.Username, minted.Password}
}

func (a *application) status(t *testing.T) *v1alpha1.EngineStatus {
	t.Helper()
	credential, err := cluster().View(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: a.credential(a.color)})
	require.NoError(t, err)
	a.checkNoSecret(t, credential.Status.Engine.Message)
	return credential.Status.Engine
}

func (a *application) awaitStatus(t *testing.T, state, message string) *v1alpha1.EngineStatus {
	t.Helper()
	var status *v1alpha1.EngineStatus
	wait.For(t, func() error {
		if status = a.status(t); status.State != state || !strings.Contains(status.Message, message) {
			return fmt.Errorf("the status is %+v", status)
		}
		return nil
	})
	return status
}

// mint returns a password that is applied.
func (a *application) mint(t *testing.T) login {
	t.Helper()
	minted := a.change(t, "mint")
	a.awaitStatus(t, v1alpha1.EngineApplied, "")
	require.True(t, a.works(t, minted))
	return minted
}
