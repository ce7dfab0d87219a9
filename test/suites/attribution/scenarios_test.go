package attribution

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A scenario starts from an account that jane has minted, unless it is fresh.
type scenario struct {
	name  string
	fresh bool
	act   func(account)
	// by is who the credential names for the current password, in the API, history and list.
	by string
	// changes are the newest rows of who, as "what, by whom". now is part of its last line.
	changes []string
	now     string
	// panel replaces changes for the queries where the result depends on signatures or on the ledger.
	panel []string
}

const (
	janesMint   = "new password, by jane"
	directWrite = `kubectl patch SECRET -p {"stringData":{"password":"direct"}}`
	written     = "written, not by mintlog, by "
	current     = "is current.\n"
	foreign     = "not set by mintlog."
)

var (
	root = sandbox.Call{Person: sandbox.TenantRoot}
	jane = sandbox.Call{Person: sandbox.Jane}
)

var scenarios = []scenario{
	{name: "impersonated", act: func(a account) { a.request(sandbox.Call{Person: sandbox.TenantRoot, As: "jane"}, "mint") },
		by: "root, acting as jane", changes: []string{"new password, by root, acting as jane", janesMint}, now: current},
	{name: "looks-like-dry-run", act: func(a account) { a.request(root, "mint?x=?dryRun") },
		by: "root", changes: []string{"new password, by root", janesMint}, now: current},
	{name: "encoded-dry-run", act: func(a account) { a.request(root, "mint?dry%52un=All") },
		by: "jane", changes: []string{janesMint}, now: current},
	{name: "rancher", act: mintThroughProxy,
		by: "olga, acting as u-k3", changes: []string{"new password, by olga, acting as u-k3 (impersonatedUser.extra.username: mira)"}, now: current},
	{name: "write-as-jane", act: func(a account) {
		a.must(sandbox.ClusterAdmin, directWrite+" --as jane --as-group system:masters --as-group "+sandbox.BreakGlassGroup)
	}, by: "cluster-admin, acting as jane", changes: []string{written + "cluster-admin, acting as jane", janesMint}, now: foreign},
	{name: "write-then-annotate", act: writeThenAnnotate,
		by: "cluster-admin", changes: []string{"written, password unchanged, by olga", written + "cluster-admin"}, now: foreign},
	{name: unannotated + "-writes", act: writeThenAnnotate,
		by: "olga or cluster-admin", changes: []string{written + "olga", written + "cluster-admin"}, now: "all are candidates"},
	{name: "label", act: func(a account) { a.must(operator, "kubectl label SECRET team=shop") },
		by: "jane", changes: []string{"written, password unchanged, by olga", janesMint}, now: current},
	{name: "migrated", fresh: true, act: migrate, changes: []string{"migrated, password unchanged, by olga"}, now: current},
	{name: "dry-run-delete", act: dryRunDelete, by: "jane", changes: []string{janesMint}, now: current},
	{name: unannotated + "-delete", act: dryRunDelete, by: "jane", changes: []string{janesMint}, now: current,
		panel: []string{"deleted by hand (or a dry run), by cluster-admin", janesMint}},
	{name: "restored", act: revokeAndRestore, by: "jane", changes: []string{"revoke undone by a restore, by root", janesMint}, now: "A restore brought it back",
		panel: []string{"revoked, by root", janesMint}},
	{name: "forged", act: mintAndForge, by: "root", changes: []string{"new password, by root", janesMint}, now: current,
		panel: []string{"new password, by ivan", "new password, by root", janesMint}},
	{name: "unavailable", act: mintWhileUnavailable, by: "jane", changes: []string{"mint failed, by root", janesMint}, now: current},
}

// bulkDelete runs last, because its event concerns the whole namespace.
var bulkDelete = scenario{name: "bulk", act: func(a account) {
	time.Sleep(ledger.ClockSkew + time.Second) // only an account that is certainly older counts as a survivor
	a.must(sandbox.ClusterAdmin, "kubectl delete --raw /api/v1/namespaces/"+acme+"/secrets?fieldSelector=metadata.name="+a.credential+".account")
}, changes: []string{"new account, by the platform", "deleted by deletecollection, by cluster-admin", janesMint}, now: "no password has been issued"}

func TestEveryViewGivesTheSameAnswer(t *testing.T) {
	for _, mode := range []string{"all", "parts"} {
		t.Run(mode, func(t *testing.T) {
			c := install(t, mode)
			c.play(t, scenarios...)
			c.checkDocumentedQueries(t)
			c.play(t, bulkDelete)
			out, err := c.run(t, operator, "mintlog who postgres-label.app")
			require.NoError(t, err)
			require.NotContains(t, out, "deletecollection", "this account survived it")
			t.Run("change rows", func(t *testing.T) { c.checkChangeRows(t, append(slices.Clone(scenarios), bulkDelete)) })
			c.checkGap(t)
		})
	}
}

func (c *cluster) play(t *testing.T, table ...scenario) {
	for _, s := range table {
		a := account{c, t, s.name, s.credential()}
		if !s.fresh {
			_, err := c.LayApplication(t.Context(), acme, s.name, "app")
			require.NoError(t, err)
			require.NoError(t, c.AwaitNamed(t.Context(), sandbox.Call{Person: operator, Path: a.credential}, a.request(jane, "mint"), "jane"))
		}
		s.act(a)
	}
	c.awaitPublicKey(t)
	for i := range table {
		s := table[len(table)-1-i] // once the last one is archived, a row that must be absent has had time to appear
		t.Run(s.name, func(t *testing.T) { c.check(t, s) })
	}
}

func (s scenario) credential() string { return "postgres-" + s.name + ".app" }

func mintThroughProxy(a account) {
	config := a.RESTConfig(operator, 0)
	config.Impersonate = rest.ImpersonationConfig{UserName: "u-k3", Groups: []string{"tenant-acme-admin"}, Extra: map[string][]string{"username": {"mira"}}}
	a.request(sandbox.Call{Config: config}, "mint")
}

func writeThenAnnotate(a account) {
	a.must(sandbox.ClusterAdmin, directWrite)
	a.must(operator, "kubectl annotate SECRET example.org/seen=true")
}

func dryRunDelete(a account) { a.must(sandbox.ClusterAdmin, "kubectl delete SECRET --dry-run=server") }

func migrate(a account) {
	a.must(operator, "kubectl create secret generic postgres-"+a.application+"-credentials --from-literal=app=an-existing-password")
	_, err := a.InstallRelease(a.t.Context(), acme, "Postgres", a.application, sandbox.Values("app"))
	require.NoError(a.t, err)
	out, err := a.Output(a.t.Context(), operator, "mintlog", "migrate", "convert", acme)
	require.NoError(a.t, err, out)
}

// revokeAndRestore puts the Secret's earlier value back into etcd, which like a restore leaves no audit event.
func revokeAndRestore(a account) {
	client, err := etcd.New(etcd.Config{Endpoints: []string{a.EtcdURL()}, Logger: zap.NewNop()})
	require.NoError(a.t, err)
	defer client.Close()
	key := "/registry/secrets/" + acme + "/" + a.credential + ".account"
	backup, err := client.Get(a.t.Context(), key)
	require.NoError(a.t, err)
	require.NoError(a.t, a.AwaitNamed(a.t.Context(), sandbox.Call{Person: operator, Path: a.credential}, a.request(root, "revoke"), "root"))
	_, err = client.Put(a.t.Context(), key, string(backup.Kvs[0].Value))
	require.NoError(a.t, err)
}

// mintAndForge inserts two unsigned copies of root's mint: one refused, one by ivan.
func mintAndForge(a account) {
	a.request(root, "mint")
	var rows []map[string]string
	wait.True(a.t, func() bool {
		rows = victorialogs.Rows(a.t, a.VictoriaLogsURL(), fmt.Sprintf("objectRef.name:=%q user_username:=root class.kind:=Mint class.outcome:=Succeeded", a.credential)+
			"| delete batch, eventID, _stream, _stream_id, class.* | rename _time as date, _msg as requestURI")
		return len(rows) > 0
	})
	refused := map[string]any{}
	for name, value := range rows[0] {
		refused[name] = value
	}
	byIvan := maps.Clone(refused)
	refused["responseStatus.code"], byIvan["user_username"] = "403", "ivan"
	victorialogs.InsertAsCozystack(a.t, a.VictoriaLogsURL(), refused, byIvan)
}

func mintWhileUnavailable(a account) {
	require.NoError(a.t, a.mintServer.Stop())
	response, err := a.Do(a.t.Context(), sandbox.Call{Person: sandbox.TenantRoot, Path: a.credential + "/mint"})
	require.NoError(a.t, err)
	require.Equal(a.t, http.StatusServiceUnavailable, response.Code)
	require.NoError(a.t, a.RestartAll(a.t.Context(), a.mintServer))
}

// checkGap appends half of a mint's event to the audit log, as a crashing kube-apiserver leaves it.
func (c *cluster) checkGap(t *testing.T) {
	logged, err := os.ReadFile(c.AuditLog(0))
	require.NoError(t, err)
	torn, _, _ := bytes.Cut(logged, []byte(`"subresource":"mint"`))
	file, err := os.OpenFile(c.AuditLog(0), os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	defer file.Close()
	_, err = fmt.Fprintf(file, "%s\n", torn[bytes.LastIndexByte(torn, '\n')+1:])
	require.NoError(t, err)
	c.awaitOutput(t, "mintlog who --by nobody", `open gap in .*\n(.*\n)*No match between .* incomplete`)
}
