//go:build cluster

package rotation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/release"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	gitOpsGuide guide = "install-with-gitops"

	shopApplication = `
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  project: default
  source: {repoURL: "file://%s/shop", path: .}
  destination: {server: "https://kubernetes.default.svc", namespace: shop}
  syncPolicy: {automated: {prune: true, selfHeal: true}}`

	signingKeys = "kubectl -n mintlog get configmap mintlog-seals -o jsonpath='{.data.public-keys}'"
)

// An argoSite is a cluster in which Argo CD deploys mintlog and a database with its client. Each Application has the
// repository of its name in the node's home directory.
type argoSite struct {
	*node.Node
	previous  release.Release
	active    string // the login in the client's Secret
	rotations int
}

// TestArgoCD follows the guides for Argo CD, with automated pruning and self-healing.
func TestArgoCD(t *testing.T) {
	s := newArgoSite(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"install " + s.previous.Version, s.install},
		{"upgrade", s.upgrade},
		{"adopt a database", s.adopt},
		{"rotate", s.rotate},
		{"heal a manual change", s.heal},
		{"move to parts", s.moveToParts},
		{"return to all", s.returnToAll},
		{"no query has failed", s.checkQueries},
	} {
		require.True(t, t.Run(step.name, step.run), "the remaining steps depend on %q", step.name)
	}
}

func newArgoSite(t *testing.T) *argoSite {
	t.Helper()
	need.SystemProgram(t, "redis-server", "redis-server")
	need.Command(t, "make test-cluster installs Argo CD, if micromamba is in PATH", "../../../../bin/argocd", "version", "--client")
	s := &argoSite{Node: node.Start(t), previous: release.Latest(), active: "blue"}
	s.Run(t, "bash test/suites/cluster/rotation/testdata/argocd.sh /var/log")
	installOperator(t, s.Node)
	s.ImportVictoriaLogs(t)
	s.Volume(t, "stream")
	s.Volume(t, "database")
	s.Run(t, "kubectl create namespace shop; kubectl apply -f deploy/examples/quickstart/victoria-logs.yaml")
	importWriter(t, s.Node)
	return s
}

// push commits a repository's files after a script has edited them.
func (s *argoSite) push(t *testing.T, repository, script string) {
	t.Helper()
	s.Run(t, fmt.Sprintf(`source=$PWD; git init -q ~/%s; cd ~/%[1]s
%s
git add --all; git -c user.name=test -c user.email=test@example.org commit -qm change`, repository, script))
}

func (s *argoSite) pushShop(t *testing.T, file, manifest string) {
	t.Helper()
	s.push(t, "shop", fmt.Sprintf("cat >%s <<'END'\n%s\nEND", file, manifest))
	s.awaitSynced(t, "shop")
}

// awaitSynced trusts only a status that Argo CD has computed on request, and so for the newest commit.
func (s *argoSite) awaitSynced(t *testing.T, application string) {
	t.Helper()
	s.Run(t, "application=application/"+application+`
		get() { kubectl -n argocd get $application -o jsonpath="$1"; }
		status() { get '{.status.sync.status} {.status.health.status} {.status.operationState.phase}'; }
		is_synced() { [ "$(status)" = "Synced Healthy Succeeded" ]; }
		while [ $SECONDS -lt 540 ]; do
			kubectl -n argocd annotate --overwrite $application argocd.argoproj.io/refresh=normal
			while [ -n "$(get '{.metadata.annotations.argocd\.argoproj\.io/refresh}')" ]; do sleep 1; done
			if is_synced; then exit; fi
			for _ in {1..10}; do sleep 3; if is_synced; then break; fi; done
		done
		status; get ' {.status.conditions} {.status.operationState.message} {.status.resources[?(@.status=="OutOfSync")]}'
		exit 1`)
}

// lastSyncs requires that both Applications are Synced and Healthy, and returns when Argo CD last had to change them.
func (s *argoSite) lastSyncs(t *testing.T) (times []string) {
	t.Helper()
	for _, application := range []string{"mintlog", "shop"} {
		s.awaitSynced(t, application)
		times = append(times, s.Run(t, "kubectl -n argocd get application "+application+" -o jsonpath='{.status.operationState.startedAt}'"))
	}
	return times
}

func (s *argoSite) importRelease(t *testing.T, tag string, files map[string]string) {
	t.Helper()
	s.Import(t, node.Image{Name: imageRepository + ":" + tag, Entrypoint: []string{"/mintlog"}, User: "65532:65532", Files: files})
}

func (s *argoSite) requireImage(t *testing.T, tag string) {
	t.Helper()
	require.Equal(t, imageRepository+":"+tag, s.Run(t, "kubectl -n mintlog get pod mintlog-0 -o jsonpath='{.spec.containers[0].image}'"))
}

func (s *argoSite) install(t *testing.T) {
	s.importRelease(t, s.previous.Version, map[string]string{"/mintlog": s.previous.Program(t, "mintlog")})
	s.push(t, "mintlog", `mkdir -p deploy/chart; tar -xC deploy/chart -f "$source/test/suites/chart/testdata/mintlog-`+s.previous.Version+`.tgz"`)
	const values = `valuesObject:
        definitions: {postgres: true}
        victorialogs: {url: "http://victoria-logs.logs:9428"}`
	s.Apply(t, replace(t, gitOpsGuide.block(t, "yaml", "kind: Application"),
		"https://git.example.org/platform/mintlog.git", "file://"+s.Home+"/mintlog", "valuesObject:", values))
	s.awaitSynced(t, "mintlog")
	s.requireImage(t, s.previous.Version)
}

func (s *argoSite) upgrade(t *testing.T) {
	const identity = `kubectl -n mintlog get pvc/state-mintlog-0 secret/mintlog-ca -o jsonpath='{..uid} {..data.ca\.crt}'`
	before := s.Run(t, identity)
	current := strings.TrimPrefix(version.Number(), "v")
	s.importRelease(t, current, map[string]string{"/mintlog": "bin/mintlog", "/kubectl-credentials": "bin/kubectl-credentials"})
	s.push(t, "mintlog", `rm -r deploy/chart/mintlog; cp -R "$source/deploy/chart/mintlog" deploy/chart`)
	s.awaitSynced(t, "mintlog")
	s.requireImage(t, current)
	assert.Equal(t, before, s.Run(t, identity), "the volume and the CA must be kept")
}

// adopt takes the steps under "With GitOps".
func (s *argoSite) adopt(t *testing.T) {
	cluster := replace(t, ordersCluster, "instances: 2", "instances: 1")
	require.NoError(t, os.WriteFile(filepath.Join(s.Home, "cluster.yaml"), []byte(cluster), 0o600))
	s.Eventually(t, "kubectl apply -n shop --dry-run=server -f ~/cluster.yaml") // the operator's webhook
	s.push(t, "shop", "cp ~/cluster.yaml .")
	s.Apply(t, fmt.Sprintf(shopApplication, s.Home))
	s.awaitSynced(t, "shop")
	s.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/orders")
	s.Run(t, strings.Replace(saveLogin, "orders-db", "orders-app", 1))
	s.Eventually(t, queryApp+"'SELECT 1'")
	client := clientManifest("Deployment", "orders", "writer", fmt.Sprintf(fromKey, "uri"))
	s.pushShop(t, "client.yaml", client)

	_, err := s.Try(adoptOrders + "--yes")
	require.ErrorContains(t, err, "Argo CD manages cluster/orders")
	require.ErrorContains(t, err, "Argo CD manages deployment/orders")
	s.pushShop(t, "cluster.yaml", cluster+printedRoles(err.Error()))
	t.Log(s.Run(t, "kubectl credentials adopt cluster/orders -n shop --prepare --yes 2>&1"))
	s.pushShop(t, "client.yaml", replace(t, client, "orders-app", "orders-db"))
	t.Log(s.Run(t, adoptOrders+"--yes"))
	s.Run(t, `kubectl -n shop patch cronjob orders-rotation -p '{"spec": {"suspend": true}}'`) // only the test starts Jobs
}

var queryApp = strings.Replace(psql, "-d orders", "-d app", 1)

// rotate runs the CronJob. It must end the old password, and give Argo CD nothing to revert.
func (s *argoSite) rotate(t *testing.T) {
	before := s.lastSyncs(t)
	s.Run(t, saveLogin)
	require.Equal(t, s.active, s.Run(t, queryApp+"'SELECT session_user'"))
	s.rotations++
	t.Log(runCopy(t, s.Node, "orders-rotation", fmt.Sprint("rotation-", s.rotations), "1s"))
	_, err := s.Try(queryApp + "'SELECT 1'")
	require.ErrorContains(t, err, "password authentication failed")
	s.active = map[string]string{"blue": "green", "green": "blue"}[s.active]
	s.Run(t, "kubectl credentials -n shop wait --for attributed orders."+s.active)
	assert.Equal(t, rotationJob, s.Run(t, "kubectl -n shop get credential orders."+s.active+" -o jsonpath='{.status.history[0].by}'"))
	assert.Equal(t, before, s.lastSyncs(t), "Argo CD has synced")
}

// heal has Argo CD apply the client's manifest again, which must not restart it.
func (s *argoSite) heal(t *testing.T) {
	const template = "kubectl -n shop get deploy/orders -o jsonpath='{.spec.template}'"
	before := s.Run(t, template)
	s.Run(t, `kubectl -n shop annotate deploy/orders argocd.argoproj.io/tracking-id-
		kubectl -n shop wait deploy/orders --for jsonpath='{.metadata.annotations.argocd\.argoproj\.io/tracking-id}' --timeout 5m`)
	s.awaitSynced(t, "shop")
	assert.Equal(t, before, s.Run(t, template))
	s.rotate(t)
}

// changeMode merges values into the Application. The signing key and the archive must survive.
func (s *argoSite) changeMode(t *testing.T, values string) {
	t.Helper()
	object, err := yaml.YAMLToJSON([]byte(values))
	require.NoError(t, err)
	keys := s.Eventually(t, signingKeys+" | grep .")
	s.Run(t, `kubectl -n argocd patch application mintlog --type merge -p '{"spec": {"source": {"helm": {"valuesObject": `+string(object)+`}}}}'`)
	s.awaitSynced(t, "mintlog")
	s.Run(t, gitOpsGuide.command(t, "mintlog enroll --existing --add"))
	s.Eventually(t, "kubectl -n shop get credential orders.blue orders.green")
	s.rotate(t)
	s.Eventually(t, "mintlog doctor")
	s.Eventually(t, "mintlog verify")
	assert.Equal(t, keys, s.Run(t, signingKeys))
}

func (s *argoSite) moveToParts(t *testing.T) {
	s.changeMode(t, gitOpsGuide.block(t, "yaml", "mode: parts"))
	s.Run(t, "kubectl -n mintlog get deployment/mintlog-mint")
}

func (s *argoSite) returnToAll(t *testing.T) {
	s.changeMode(t, "mode: all")
	assert.Empty(t, s.Run(t, "kubectl -n mintlog get deployments -o name"))
	s.Run(t, "kubectl -n mintlog get secret/mintlog-archive-key")
}

func (s *argoSite) checkQueries(t *testing.T) {
	assert.Equal(t, "ok", s.Run(t, "sort -u "+clientAttempts))
	assert.Equal(t, "3", s.Run(t, superuser+"'SELECT count(DISTINCT login) FROM writes'"))
	t.Logf("%s queries across %d rotations", s.Run(t, "wc -l <"+clientAttempts), s.rotations)
}
