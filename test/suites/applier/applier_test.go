package applier

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	applied = v1alpha1.EngineApplied
	failed  = v1alpha1.EngineFailed
)

func TestApplier(t *testing.T) {
	onEachServer(t, func(t *testing.T, s *server) {
		a := newApplication(t, s)
		a.prepare(t, asAdministrator).Kill()
		t.Run("a mint and a revoke", a.testMintAndRevoke)
		t.Run("its own login", a.testOwnLogin)
		t.Run("a change with SQL", a.testChangeWithSQL)
		t.Run("an unreachable database", a.testUnreachable)
		a.color = "blue" // an account takes only twenty changes in a row without a pause
		t.Run("a kill at each step", a.testKills)
		a.color = "green"
		t.Run("a stalled second applier", a.testStalledApplier)
		if s.ca != "" {
			t.Run("a certificate for another name", a.testWrongCertificate)
		}
		if s.isPostgres() {
			t.Run("a repair that has to wait", a.testDelayedRepair)
			t.Run("a server that hides the salt", a.testHiddenSalt)
		}
		t.Run("a stored password that is no hash", a.testCleartext)
		t.Run("a missing Secret", a.testMissingSecret)
	})
}

// Only the watch can trigger this applier.
func (a *application) testMintAndRevoke(t *testing.T) {
	first := a.change(t, "mint")
	a.awaitStatus(t, v1alpha1.EnginePending, "deployment/"+a.name+"-applier")
	applier := a.startApplier(t, "--check-interval=1h")
	assert.Empty(t, a.awaitStatus(t, applied, "").Message)
	assert.True(t, a.works(t, first))
	second := a.mint(t)
	assert.False(t, a.works(t, first))
	a.change(t, "revoke")
	assert.Empty(t, a.awaitStatus(t, applied, "").Message)
	assert.False(t, a.works(t, second))

	plugin(t.Context(), "", "wait", a.credential(a.color), "--for=attributed").require(t, 0, "")
	credential, err := cluster().View(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: a.credential(a.color)})
	require.NoError(t, err)
	assert.Equal(t, sandbox.Jane, credential.Status.History[0].By)
	assert.Empty(t, credential.Status.Findings)
	assert.NoError(t, applier.Stop())
}

func (a *application) testOwnLogin(t *testing.T) {
	own, blue := a.loginIn(t, "-applier"), a.loginIn(t, "-db")
	hash := a.loginIn(t, "."+a.name+"-blue.account").password
	database, call := "", "CALL <name>_applier.set_password"
	refused := []string{"ALTER USER <name>_blue IDENTIFIED BY 'Another-password-1'", "SELECT * FROM <name>.t", "SELECT * FROM mysql.user", "DROP PROCEDURE <name>_applier.set_password"}
	if a.isPostgres() {
		database, call = a.name, "SELECT <name>_applier.set_password"
		refused = []string{"ALTER ROLE <name>_blue PASSWORD 'x'", "SET ROLE <name>_blue", "SET ROLE <old>", "TABLE t", "TABLE pg_authid", "DROP SCHEMA <name>_applier CASCADE"}
	}
	refused = append(refused, "CREATE USER another")
	try := func(statement string) error { return a.execute(t.Context(), own, database, a.expand(statement)) }
	require.NoError(t, try(call+"('<name>_blue', '"+hash+"')"))
	for _, statement := range refused {
		assert.Regexp(t, "denied|must be owner|must have", try(statement), statement)
	}
	for _, arguments := range []string{"'dba', '" + hash + "'", "'<name>_BLUE', '" + hash + "'", "NULL, '" + hash + "'", "'<name>_blue', 'cleartext'", "'<name>_blue', ''", "'<name>_blue', NULL"} {
		assert.ErrorContains(t, try(call+"("+arguments+")"), "only the hashes of its own logins")
	}
	assert.ErrorContains(t, a.try(t, blue, call+"('<name>_green', '"+hash+"')"), "denied", "the application may not call it")
	assert.True(t, a.works(t, blue))
}

func (a *application) setPassword(t *testing.T, as login) {
	clause := " IDENTIFIED BY '"
	if a.isPostgres() {
		clause = " PASSWORD '"
	}
	a.root(t, "ALTER USER "+as.username+clause+as.password+"';")
}

func (a *application) testChangeWithSQL(t *testing.T) {
	const report = "held another password"
	var messages atomic.Int64
	p := startProxy(t, a.address, func(_ []byte, send func()) { messages.Add(1); send() })
	applier := a.startApplier(t, "--check-interval=100ms", "--address="+p.address)
	minted := a.mint(t)
	seen := messages.Load()
	wait.True(t, func() bool { return messages.Load() > seen+60 }, "several checks")
	assert.Empty(t, a.status(t).Message, "a healthy database")

	other := login{minted.username, "Another-password-1"}
	a.setPassword(t, other)
	a.awaitStatus(t, applied, report)
	assert.True(t, a.works(t, minted))
	assert.False(t, a.works(t, other))

	minted = a.mint(t)
	assert.Empty(t, a.status(t).Message, "the next password")
	applier.Kill()
	a.setPassword(t, other)
	a.startApplier(t, "--check-interval=1h")
	a.awaitStatus(t, applied, report)
	assert.True(t, a.works(t, minted))
	log, err := os.ReadFile(a.applierLog)
	require.NoError(t, err)
	assert.Equal(t, 2, strings.Count(string(log), report))
}

// After a restore, the server can show its salt just after it has refused the applier's login.
func (a *application) testDelayedRepair(t *testing.T) {
	a.startApplier(t, "--check-interval=100ms")
	minted := a.mint(t)
	a.root(t, "ALTER ROLE <name>_applier NOLOGIN;")
	a.awaitStatus(t, applied, "its last check failed")
	a.setPassword(t, login{minted.username, "Another-password-1"})
	a.awaitStatus(t, failed, "not permitted to log in")
	a.root(t, "ALTER ROLE <name>_applier LOGIN;")
	a.awaitStatus(t, applied, "held another password")
	assert.True(t, a.works(t, minted))
}

func (a *application) testUnreachable(t *testing.T) {
	p := startProxy(t, a.address, passOn)
	a.startApplier(t, "--check-interval=100ms", "--address="+p.address)
	before := a.mint(t)
	p.down.Store(true)
	a.awaitStatus(t, applied, "its last check failed")
	after := a.change(t, "mint")
	a.awaitStatus(t, failed, "logging in to "+p.address)
	assert.True(t, a.works(t, before))
	p.down.Store(false)
	assert.Empty(t, a.awaitStatus(t, applied, "").Message)
	assert.True(t, a.works(t, after))
	assert.False(t, a.works(t, before))
}

// testKills kills one applier after its first message to the database, the next after its second, and so on until one finishes.
func (a *application) testKills(t *testing.T) {
	healthy := a.startApplier(t)
	passwords := []login{a.mint(t)}
	healthy.Kill()
	working, kills := 0, int64(0)
	for ; ; kills++ {
		if working == len(passwords)-1 {
			passwords = append(passwords, a.change(t, "mint"))
		}
		started := make(chan *process.Process, 1)
		var messages atomic.Int64
		last := kills + 1
		p := startProxy(t, a.address, func(_ []byte, send func()) {
			if messages.Add(1) == last {
				kill(<-started)
			}
			send()
		})
		applier := a.startApplier(t, "--address="+p.address, "--tls=disable", "--check-interval=1h", "--accounts="+a.credential(a.color))
		started <- applier
		wait.True(t, func() bool { return !applier.Running() || a.status(t).State == applied })
		kill(applier)
		finished := a.status(t).State == applied
		previous := working
		wait.True(t, func() bool { // the last message may take effect between two logins
			working = slices.IndexFunc(passwords, func(l login) bool { return a.works(t, l) })
			return working >= 0
		})
		require.GreaterOrEqual(t, working, previous, "an older password has returned")
		if finished {
			break
		}
	}
	assert.Equal(t, len(passwords)-1, working)
	assert.Greater(t, kills, int64(6))
	t.Logf("%d kills", kills)
}

var anyHash = regexp.MustCompile(`SCRAM-SHA-256\$|\$A\$005\$|\*[0-9A-F]{40}`)

// testStalledApplier delays the statement with one password until a second applier has seen the next.
func (a *application) testStalledApplier(t *testing.T) {
	first := a.startApplier(t)
	a.mint(t)
	first.Kill()
	older := a.change(t, "mint")
	stalled, release := make(chan struct{}), make(chan struct{})
	var once sync.Once
	p := startProxy(t, a.address, func(message []byte, send func()) {
		if anyHash.Match(message) {
			once.Do(func() { close(stalled) })
			<-release
		}
		send()
	})
	began := time.Now()
	slow := a.startApplier(t, "--address="+p.address, "--tls=disable", "--accounts="+a.credential(a.color))
	<-stalled
	slow.Kill() // it cannot correct itself, and its session stays open
	newer := a.change(t, "mint")
	a.startApplier(t, "--check-interval=1h", "--accounts="+a.credential(a.color))
	wait.True(t, func() bool { return a.status(t).State != v1alpha1.EnginePending })
	if message := a.status(t).Message; time.Since(began) < 30*time.Second { // after that, the server ends the stalled session
		assert.Contains(t, message, "taking the applier's lock")
	}
	close(release)
	a.awaitStatus(t, applied, "")
	assert.True(t, a.works(t, newer))
	assert.False(t, a.works(t, older))
}

func (a *application) testWrongCertificate(t *testing.T) {
	minted := a.change(t, "mint")
	a.startApplier(t, "--tls-name=another.example")
	a.awaitStatus(t, failed, "x509: certificate is valid for")
	assert.False(t, a.works(t, minted))
}

// testHiddenSalt leaves green with the pg_hba method "password".
func (a *application) testHiddenSalt(t *testing.T) {
	applier := a.startApplier(t, "--check-interval=100ms")
	minted := a.mint(t)
	a.root(t, `COPY (SELECT) TO PROGRAM 'cat >/dev/null; sed -i "1i host all <name>_green all password" pg_hba.conf'; SELECT pg_reload_conf();`)
	a.awaitStatus(t, applied, "does not show which password")
	applier.Kill()
	wait.For(t, func() error { // it collides with the applier's last statement
		return a.asRoot(t.Context(), "ALTER ROLE "+minted.username+" PASSWORD 'another'")
	})
	a.startApplier(t)
	wait.True(t, func() bool { return a.works(t, minted) })
	assert.NotContains(t, a.status(t).Message, "held another password")
}

func (a *application) testCleartext(t *testing.T) {
	a.startApplier(t, "--check-interval=1h")
	minted, cleartext := a.mint(t), "Written-directly-1"
	a.secrets = append(a.secrets, cleartext)
	patch := []byte(`{"stringData": {"password": "` + cleartext + `"}}`)
	_, err := a.kube.CoreV1().Secrets(tenant).Patch(t.Context(), a.credential(a.color)+".account", types.MergePatchType, patch, metav1.PatchOptions{})
	require.NoError(t, err)
	wait.True(t, func() bool {
		log, _ := os.ReadFile(a.applierLog)
		return strings.Contains(string(log), "the stored password must have the format")
	})
	assert.True(t, a.works(t, minted))
	a.mint(t)
}

func (a *application) testMissingSecret(t *testing.T) {
	var messages atomic.Int64
	p := startProxy(t, a.address, func(_ []byte, send func()) { messages.Add(1); send() })
	a.startApplier(t, "--check-interval=100ms", "--address="+p.address)
	minted := a.mint(t)
	require.NoError(t, a.kube.CoreV1().Secrets(tenant).Delete(t.Context(), a.credential(a.color)+".account", metav1.DeleteOptions{}))
	seen := messages.Load()
	wait.True(t, func() bool { return messages.Load() > seen+60 }, "several checks")
	assert.True(t, a.works(t, minted))
}
