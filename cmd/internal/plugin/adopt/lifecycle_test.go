package adopt

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/mintlog/mintlog/internal/annotation"
)

func (w *world) actions() (actions []action) {
	p := w.plan()
	require.Empty(w.t, p.Obstacles)
	for _, step := range p.Steps {
		actions = append(actions, step.action)
	}
	return actions
}

func (w *world) notes() string { return strings.Join(w.plan().Notes, "\n") }

func (w *world) declaration() string {
	return w.find("AccountSet", "orders").GetAnnotations()[annotation.Rotations]
}

func adoptedWorld(t *testing.T) *world {
	w := newWorld(t)
	w.addClient("Deployment", "web", loginSpec)
	w.adopt()
	return w
}

func TestCopiedKeys(t *testing.T) {
	w := adoptedWorld(t)
	assert.Len(t, w.target.Data, len(w.source.Data))
	for key, want := range map[string]string{
		"user": "blue", "dbname": "app", "pgpass": "orders-rw:5432:app:blue:minted\n",
		"jdbc-uri": "jdbc:postgresql://orders-rw.shop:5432/app?password=minted&user=blue",
	} {
		assert.Equal(t, want, string(w.target.Data[key]))
	}
	for _, secret := range []string{"orders-app", "orders-db"} {
		t.Run("a Secret of 0.5.0 gets them for a client of "+secret, func(t *testing.T) {
			w := adoptedWorld(t)
			delete(w.target.Data, "jdbc-uri")
			assert.Empty(t, w.actions())
			w.addClient("CronJob", "java", onlyKey(secret, "jdbc-uri"))
			assert.Contains(t, w.actions(), copyKeys)
			w.mintServer.Pod.Containers[0].Image = "ghcr.io/mintlog/mintlog:0.5.0"
			assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), "upgrade mintlog first")
		})
	}
	t.Run("a switch recreated the Secret", func(t *testing.T) {
		w.target.Data = map[string][]byte{"username": []byte("blue"), "password": []byte("minted")}
		assert.Contains(t, w.actions(), copyKeys)
		w.source.Data["dsn"] = []byte("app|" + ownerPassword)
		assert.Contains(t, w.notes(), `the key "dsn" of secret/orders-app is not copied`)

		w.target.Namespace, w.target.Name = "shop", "orders-db"
		a := &Adopter{Request: w.request, typed: fake.NewClientset(w.target)}
		require.NoError(t, a.take(t.Context(), w.plan(), Step{action: copyKeys}))
		stored, err := a.typed.CoreV1().Secrets("shop").Get(t.Context(), "orders-db", metav1.GetOptions{})
		require.NoError(t, err)
		assert.Equal(t, adoptedWorld(t).target.Data, stored.Data)
	})
}

func TestSourceEdits(t *testing.T) {
	w := newWorld(t)
	w.roles["app"] = databaseRole{Login: true, ConnectionLimit: 40}
	controlledBy(w.addClient("Pod", "web-0", loginSpec), w.addClient("StatefulSet", "web", loginSpec))
	w.addClient("Deployment", "unrelated", "{}")
	assert.Contains(t, w.notes(), "under SET role")
	edits := w.plan().SourceEdits()
	require.Len(t, edits, 5)
	assert.Contains(t, edits[2], "connectionLimit: 40")
	assert.Equal(t, "  In statefulset/web: replace orders-app with orders-db", edits[4])
	w.adopt()
	assert.Equal(t, edits, w.plan().SourceEdits())
	patched := w.cluster.DeepCopy()
	w.merge(w.cluster, "spec:\n managed:\n  roles:\n"+edits[2]+"\n"+edits[3])
	assert.Equal(t, patched, w.cluster)
}

func TestUndeclaredLogins(t *testing.T) {
	actsAsOwner := []setting{{Name: "role", Value: "app"}}
	t.Run("a reapplied Cluster", func(t *testing.T) {
		w := adoptedWorld(t)
		w.roles["blue"] = databaseRole{MemberOf: []string{"app"}, Settings: actsAsOwner, Sessions: 3}
		w.merge(w.cluster, "{spec: {managed: {roles: [{name: auditor}]}}}")
		assert.Equal(t, []action{patch, awaitLogins, runTrial}, w.actions())
		assert.Contains(t, w.notes(), "the role blue exists and acts as app")
	})
	for name, c := range map[string]struct {
		role    databaseRole
		refused bool
	}{
		"a restored copy": {databaseRole{MemberOf: []string{"app"}, Settings: actsAsOwner}, false},
		"unknown clients": {databaseRole{MemberOf: []string{"app"}, Settings: actsAsOwner, Sessions: 1}, true},
		"only a member":   {databaseRole{MemberOf: []string{"app"}}, true},
		"not a member":    {databaseRole{Settings: actsAsOwner}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.roles["blue"] = c.role
			assert.Equal(t, c.refused, len(w.plan().Obstacles) > 0)
		})
	}
}

func TestDefaultDatabaseNote(t *testing.T) {
	with := func(variable string) string { return strings.Replace(loginSpec, "env: [", "env: ["+variable+",", 1) }
	for podSpec, noted := range map[string]bool{
		loginSpec:                              true,
		with("{name: PGHOST, value: app-rw}"):  true,
		with("{name: PGDATABASE, value: app}"): false,
		with("{name: URL, value: 'jdbc:postgresql://orders-rw/app'}"):                 false,
		with("{name: D, valueFrom: {secretKeyRef: {name: orders-app, key: dbname}}}"): false,
		"{containers: [{name: c, envFrom: [{secretRef: {name: orders-app}}]}]}":       false,
		onlyKey("orders-app", "uri"):                                                  false,
		onlyKey("orders-app", "short-uri"):                                            true,
		onlyKey("orders-app", "host"):                                                 false,
	} {
		w := newWorld(t)
		w.source.Data["short-uri"] = []byte("postgresql://app:" + ownerPassword + "@orders-rw")
		w.addClient("Deployment", "web", podSpec)
		assert.Equal(t, noted, strings.Contains(w.notes(), "PGDATABASE=app"), podSpec)
		w.merge(w.cluster, "{spec: {bootstrap: {initdb: {database: orders}}}}")
		assert.NotContains(t, w.notes(), "PGDATABASE")
	}
}

func TestUnseenClients(t *testing.T) {
	mark := map[string]string{"reflector.v1.k8s.emberstack.com/reflection-allowed": "true"}
	for name, arrange := range map[string]func(*world){
		"no client": func(w *world) { w.merge(w.find("Deployment", "web"), "{spec: null}") },
		"copies":    func(w *world) { w.target.Annotations["kubed.appscode.com/sync"] = "" },
	} {
		t.Run(name, func(t *testing.T) {
			w := adoptedWorld(t)
			assert.Empty(t, w.notes())
			assert.JSONEq(t, `[{"credentials": ["orders.blue", "orders.green"], "secret": "orders-db", "every": "30d"}]`, w.declaration())
			arrange(w)
			assert.Contains(t, w.notes(), "cannot be seen")
			w.adopt()
			assert.Contains(t, w.declaration(), `"keepsPrevious":true`)
			assert.NotEqual(t, "auto", w.plan().scheduled("--restart="))
		})
	}
	t.Run("copies of the owner's Secret", func(t *testing.T) {
		w := adoptedWorld(t)
		w.source.Annotations = mark
		assert.Contains(t, w.notes(), "secret/orders-app is copied")
	})
}

func TestEditedCronJob(t *testing.T) {
	w := adoptedWorld(t)
	timing := func() string {
		w.adopt()
		return text(w.plan().cronJob(), "spec", "schedule") + " " + text(w.plan().cronJob(), "spec", "timeZone")
	}
	w.merge(w.plan().cronJob(), `{spec: {schedule: "0 14 * * *", timeZone: Asia/Tokyo}}`)
	assert.Empty(t, w.actions())
	w.request.Every = "2d"
	assert.Equal(t, "0 14 * * * Asia/Tokyo", timing())
	w.request.Schedule, w.request.TimeZone = "17 3 * * *", "Europe/Berlin"
	assert.Equal(t, "17 3 * * * Europe/Berlin", timing())
	w.request.Schedule, w.request.TimeZone = "", ""
	assert.Empty(t, w.actions())

	w.merge(w.plan().cronJob(), "{spec: {jobTemplate: {spec: {template: {spec: {nodeName: other}}}}}}")
	assert.Equal(t, []action{runTrial}, w.actions())
	assert.Error(t, w.plan().checkFinished())
}

func TestOmitOptionalSteps(t *testing.T) {
	for name, c := range map[string]struct {
		arrange func(*world)
		omitted bool
	}{
		"deployed from Git": {func(*world) {}, true},
		"adopted by 0.5.0": {func(w *world) {
			cronJob := w.plan().cronJob()
			w.merge(cronJob, strings.Replace(string(w.json(cronJob.Object)), `=30d"`, `=30d","--uri=postgresql://orders-rw.shop:5432/app"`, 1))
		}, true},
		"another period": {func(w *world) { w.request.Every = "10d" }, false},
		"a failed trial": {func(w *world) { w.plan().cronJob().SetAnnotations(map[string]string{verifiedAnnotation: ""}) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := adoptedWorld(t)
			w.plan().cronJob().SetAnnotations(nil)
			w.find("AccountSet", "orders").SetAnnotations(nil)
			c.arrange(w)
			p := w.plan()
			p.OmitOptionalSteps()
			assert.Equal(t, c.omitted, len(p.Steps) == 0)
			assert.Equal(t, c.omitted, len(p.Warnings) == 2)
		})
	}
}
