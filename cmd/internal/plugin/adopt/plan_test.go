package adopt

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
)

func pick[T any](random *rand.Rand, options ...T) T { return options[random.IntN(len(options))] }

// generatePodSpec reads a whole login from the Secret, in any of the ways that can be moved.
func generatePodSpec(random *rand.Rand, secret string) string {
	keys := pick(random, []string{"username", "password"}, []string{"password", "user", "host"}, []string{"uri"}, []string{"jdbc-uri", "pgpass"}, []string{"fqdn-uri", "port", "dbname"})
	env, volumes := []string{"{name: OTHER, valueFrom: {secretKeyRef: {name: other, key: pgpass}}}"}, []string{"{name: other, secret: {secretName: other}}"}
	var mounts []string
	for _, key := range keys {
		items := fmt.Sprintf("items: [{key: %s, path: file}]", key)
		switch random.IntN(3) {
		case 0:
			env = append(env, fmt.Sprintf("{name: V, valueFrom: {secretKeyRef: {name: %s, key: %s}}}", secret, key))
			continue
		case 1:
			volumes = append(volumes, fmt.Sprintf("{name: %s, secret: {secretName: %s, %s}}", key, secret, items))
		case 2:
			volumes = append(volumes, fmt.Sprintf("{name: %s, projected: {sources: [{configMap: {name: c}}, {secret: {name: %s, %s}}]}}", key, secret, items))
		}
		mounts = append(mounts, "{name: "+key+"}")
	}
	return fmt.Sprintf("{%s: [{name: first}, {name: main, env: [%s], volumeMounts: [%s]}], volumes: [%s]}",
		pick(random, "containers", "initContainers"), strings.Join(env, ","), strings.Join(mounts, ","), strings.Join(volumes, ","))
}

// However often a run is killed, no client is pointed at a key or login that is not ready, and the end state is the same.
func TestGeneratedAdoptions(t *testing.T) {
	movedKey := regexp.MustCompile(`"key":"([\w-]+)","name":"orders-db"|"key":"([\w-]+)","path":"file"}\],"(?:name|secretName)":"orders-db"`)
	for seed := range uint64(60) {
		random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t)
		managed := pick(random, "null", "{services: {}}", "{roles: []}", "{roles: [{name: auditor}]}")
		w.merge(w.cluster, "{spec: {managed: "+managed+"}}")
		users := pick(random, "", "null", "{reports: {}}", "{blue: {}}")
		if users != "" {
			w.add("{kind: AccountSet, metadata: {name: orders}, spec: {kind: Postgres, users: " + users + "}}")
		}
		enrolled := pick(random, "no", "whole", "billing.blue", "orders.blue.account, orders.green")
		if enrolled == "whole" {
			w.add("{kind: RoleBinding, metadata: {name: any}, roleRef: {kind: ClusterRole, name: mintlog-mint}}")
		} else if enrolled != "no" {
			w.add(`{kind: Role, metadata: {name: mintlog-named-mint}, rules: [{apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [` + enrolled + `.account]}]}`)
		}
		var restartable []string
		var clients []*object
		unrelated := map[*object]string{}
		for i := range random.IntN(5) {
			kind, secret := pick(random, "Deployment", "StatefulSet", "DaemonSet", "CronJob"), pick(random, "orders-app", "orders-app", "billing-app")
			o := w.addClient(kind, fmt.Sprint("client-", i), generatePodSpec(random, secret))
			if secret != "orders-app" {
				unrelated[o] = string(w.json(o.Object))
				continue
			}
			if clients = append(clients, o); kind != "CronJob" {
				restartable = append(restartable, describe(o))
			}
		}

		for runs := 0; ; runs++ {
			p := w.plan()
			require.Empty(t, slices.Concat(p.Obstacles, p.Managed), "seed %d", seed)
			if len(p.Steps) == 0 {
				break
			}
			require.Less(t, runs, 100, "seed %d does not finish", seed)
			manifests, err := p.Manifests()
			require.NoError(t, err)
			require.NotContains(t, manifests+string(w.json(p.Steps)), ownerPassword)
			for _, step := range p.Steps[:1+random.IntN(len(p.Steps))] {
				w.take(p, step)
				for _, c := range clients {
					for _, match := range movedKey.FindAllStringSubmatch(string(w.json(c.Object)), -1) {
						require.Contains(t, w.target.Data, match[1]+match[2], "seed %d", seed)
						require.NotEmpty(t, w.roles["blue"].Settings, "seed %d", seed)
						require.NotEmpty(t, w.roles["green"].Settings, "seed %d", seed)
					}
				}
			}
		}

		for _, c := range clients {
			assert.NotContains(t, string(w.json(c.Object)), "orders-app", "seed %d", seed)
			assert.Regexp(t, movedKey, string(w.json(c.Object)), "seed %d", seed)
		}
		for o, before := range unrelated {
			assert.Equal(t, before, string(w.json(o.Object)), "seed %d", seed)
		}
		var role rbacv1.Role
		require.NoError(t, convert(w.find("Role", "orders-rotation").Object, &role))
		var named []string
		for _, rule := range role.Rules {
			for _, name := range rule.ResourceNames {
				if rule.APIGroups[0] == "apps" {
					named = append(named, strings.TrimSuffix(rule.Resources[0], "s")+"/"+name)
				}
			}
		}
		assert.ElementsMatch(t, restartable, named, "seed %d", seed)
		assert.Equal(t, len(clients) > 0, strings.Contains(string(w.json(w.find("CronJob", "orders-rotation").Object)), "--restart="), "seed %d", seed)
		assert.Equal(t, strings.Contains(managed, "auditor"), strings.Contains(string(w.json(w.cluster.Object)), "auditor"), "seed %d", seed)
		assert.Equal(t, strings.Contains(users, "reports"), strings.Contains(string(w.json(w.find("AccountSet", "orders").Object)), "reports"), "seed %d", seed)
		if enrolled == "whole" {
			assert.Nil(t, w.find("Role", "mintlog-named-mint"), "seed %d", seed)
			continue
		}
		granted := string(w.json(w.find("Role", "mintlog-named-projector").Object))
		assert.Contains(t, granted, `"orders.blue.account","orders.green.account"`, "seed %d", seed)
		assert.Equal(t, enrolled == "billing.blue", strings.Contains(granted, "billing.blue.account"), "seed %d", seed)
	}
}

func onlyKey(secret, key string) string {
	return fmt.Sprintf("{containers: [{name: c, env: [{name: V, valueFrom: {secretKeyRef: {name: %s, key: %s}}}]}]}", secret, key)
}

func TestObstacles(t *testing.T) {
	deployment := func(podSpec, fields string) func(*world) {
		return func(w *world) { w.merge(w.addClient("Deployment", "web", podSpec), fields) }
	}
	withKey := func(key string) string { return strings.Replace(loginSpec, "key: username", "key: "+key, 1) }
	inCluster := func(spec string) func(*world) { return func(w *world) { w.merge(w.cluster, "{spec: "+spec+"}") } }
	client := func(kind, fields string) func(*world) {
		return func(w *world) { w.merge(w.addClient(kind, "web", loginSpec), fields) }
	}
	withDSN := func(podSpec string) func(*world) {
		return func(w *world) {
			w.source.Data["dsn"] = []byte("app|" + ownerPassword + "@orders-rw/app")
			w.addClient("Deployment", "web", podSpec)
		}
	}
	pooler := func(cluster string) func(*world) {
		return func(w *world) {
			w.poolers = []*object{w.parse("{kind: Pooler, metadata: {name: pool}, spec: {cluster: {name: " + cluster + "}, pgbouncer: {pg_hba: [host all app 10.0.0.0/8 md5]}}}")}
		}
	}
	declaring := func(value string) func(*world) {
		return func(w *world) {
			w.add("{kind: AccountSet, metadata: {name: orders, annotations: {mintlog.github.io/rotations: '" + value + "'}}, spec: {kind: Postgres}}")
		}
	}
	movedSpec := strings.ReplaceAll(loginSpec, "orders-app", "orders-db")
	const items = "{key: username, path: login/name}, {key: password, path: login/secret}"
	mounting := func(items string, subPaths ...string) func(*world) {
		return func(w *world) {
			w.source.Data = map[string][]byte{"username": []byte("app"), "password": []byte(ownerPassword)}
			mounts := "{name: v, subPath: " + strings.Join(subPaths, "}, {name: v, subPath: ") + "}"
			w.addClient("Deployment", "web", "{containers: [{name: c, volumeMounts: ["+mounts+"]}], volumes: [{name: v, secret: {secretName: orders-app, items: ["+items+"]}}]}")
		}
	}
	for name, c := range map[string]struct {
		arrange func(*world)
		want    string // empty if there is no obstacle
	}{
		"jdbc-uri":          {deployment(onlyKey("orders-app", "jdbc-uri"), "{}"), ""},
		"a fixed username":  {deployment(withKey("host"), "{}"), "must read both username and password"},
		"envFrom":           {deployment("{containers: [{name: c, envFrom: [{secretRef: {name: orders-app}}]}]}", "{}"), ""},
		"a whole volume":    {deployment("{volumes: [{name: v, secret: {secretName: orders-app}}]}", "{}"), ""},
		"paused":            {client("Deployment", "{spec: {paused: true}}"), "it is paused"},
		"OnDelete":          {client("DaemonSet", "{spec: {updateStrategy: {type: OnDelete}}}"), "RollingUpdate"},
		"a partition":       {client("StatefulSet", "{spec: {updateStrategy: {rollingUpdate: {partition: 1}}}}"), "RollingUpdate"},
		"an operator":       {client("StatefulSet", "{metadata: {ownerReferences: [{kind: Keycloak, name: sso, uid: x, controller: true}]}}"), "the Keycloak sso"},
		"a bare pod":        {client("Pod", "{}"), "cannot move pod/web"},
		"a Job":             {client("Job", "{}"), "cannot move job/web"},
		"a ReplicaSet":      {client("ReplicaSet", "{}"), "cannot move replicaset/web"},
		"a PodTemplate":     {client("PodTemplate", "{}"), "cannot move podtemplate/web"},
		"a finished pod":    {client("Pod", "{status: {phase: Succeeded}}"), ""},
		"a finished Job":    {client("Job", `{status: {conditions: [{type: Failed, status: "True"}]}}`), ""},
		"the Cluster's Job": {func(w *world) { controlledBy(w.addClient("Job", "initdb", loginSpec), w.cluster) }, ""},
		"a CronJob's Job": {func(w *world) {
			controlledBy(w.addClient("Pod", "run", loginSpec), controlledBy(w.addClient("Job", "run", loginSpec), w.addClient("CronJob", "nightly", loginSpec)))
		}, ""},
		"an injected sidecar": {func(w *world) {
			controlledBy(w.addClient("Pod", "web-0", loginSpec), w.addClient("StatefulSet", "web", "{}"))
		}, "the template of statefulset/web does not"},
		"a moved pod that cannot restart": {func(w *world) { w.addClient("Pod", "web", movedSpec) }, "a rotation cannot restart it"},
		"a moved pod that reloads": {func(w *world) {
			w.addClient("Pod", "web", movedSpec).SetAnnotations(map[string]string{"mintlog.github.io/keeps-no-login": "other, orders-db"})
		}, ""},
		"envFrom of a plain Secret": {func(w *world) {
			w.source.Data = map[string][]byte{"username": []byte("app"), "password": []byte(ownerPassword)}
			w.addClient("Deployment", "web", "{containers: [{name: c, envFrom: [{secretRef: {name: orders-app}}]}]}")
		}, ""},
		"an unknown format that nobody reads": {withDSN(loginSpec), ""},
		"an unknown format":                   {withDSN(onlyKey("orders-app", "dsn")), `it reads the key "dsn"`},
		"an unknown format in envFrom":        {withDSN("{containers: [{name: c, envFrom: [{secretRef: {name: orders-app}}]}]}"), `it reads the key "dsn"`},
		"a Pooler's pg_hba":                   {pooler("orders"), "pooler/pool names app, and would not apply to the new logins: write app,blue,green"},
		"another Cluster's Pooler":            {pooler("billing"), ""},
		"an invalid declaration":              {declaring("30d"), "must be a JSON list"},
		"logins of another Secret":            {declaring(`[{"credentials": ["orders.red", "orders.green"], "secret": "other", "every": "1d"}]`), "to secret/other"},
		"a controller's Secret": {func(w *world) {
			w.target = &corev1.Secret{}
			w.target.OwnerReferences = controlledBy(&object{}, w.cluster).GetOwnerReferences()
		}, "a controller writes"},
		"an ephemeral container": {func(w *world) {
			w.addClient("Pod", "web", strings.Replace(loginSpec, "containers", "ephemeralContainers", 1))
		}, "cannot move pod/web"},
		"only the password's file":    {mounting("", "password"), "must read both username and password"},
		"only the password's item":    {mounting(items, "login/secret"), "must read both username and password"},
		"both files":                  {mounting("", "username", "password"), ""},
		"the directory of both items": {mounting(items, "login"), ""},
		"a moved client of an added key": {func(w *world) {
			w.adopt()
			w.target.Data["sslmode"] = []byte("require")
			w.addClient("Deployment", "web", onlyKey("orders-db", "sslmode"))
		}, ""},
		"the Secret of a managed owner": {func(w *world) {
			inCluster("{managed: {roles: [{name: app, login: true, passwordSecret: {name: app-password}}]}}")(w)
			w.addClient("CronJob", "nightly", onlyKey("app-password", "password"))
		}, "cronjob/nightly references secret/app-password"},
		"a second target": {func(w *world) {
			w.adopt()
			w.request.Secret, w.request.Prepare, w.target = "other", true, nil
		}, "run again with --to-secret=orders-db"},
		"an undeclared role":     {func(w *world) { w.roles["green"] = databaseRole{} }, "the role green exists"},
		"another managed role":   {inCluster("{managed: {roles: [{name: blue, login: true, inRoles: [app], passwordSecret: {name: mine}}]}}"), "the role blue exists"},
		"a role of other owners": {inCluster("{managed: {roles: [{name: blue, login: true, passwordSecret: {name: orders.blue.account}}]}}"), "the role blue exists"},
		"pg_hba":                 {inCluster(`{postgresql: {pg_hba: ["hostssl all app,other all md5"]}}`), "write +app"},
		"pg_hba for members":     {inCluster(`{postgresql: {pg_hba: ["hostssl app +app all md5"]}}`), ""},
		"replication":            {func(w *world) { w.roles["app"] = databaseRole{Replication: true} }, "REPLICATION"},
		"no owner":               {func(w *world) { delete(w.roles, "app") }, "is not a role"},
		"no kind":                {func(w *world) { w.kinds = nil }, "definitions.postgres=true"},
		"another kind":           {func(w *world) { w.add("{kind: AccountSet, metadata: {name: orders}, spec: {kind: MariaDB}}") }, "must be of kind Postgres"},
		"another CronJob":        {func(w *world) { w.addClient("CronJob", "orders-rotation", "{}") }, "was not created by this command"},
		"another Secret":         {func(w *world) { w.target = &corev1.Secret{Data: map[string][]byte{"password": {1}}} }, "holds other data"},
		"other logins":           {func(w *world) { w.adopt(); w.request.Logins = [2]string{"red", "green"} }, "holds other data"},
		"the owner's Secret":     {func(w *world) { w.request.Secret = "orders-app" }, "holds other data"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.arrange(w)
			if obstacles := w.plan().Obstacles; c.want == "" {
				assert.Empty(t, obstacles)
			} else {
				assert.Contains(t, strings.Join(obstacles, "\n"), c.want)
			}
		})
	}
}

func TestManagedObjects(t *testing.T) {
	for metadata, manager := range map[string]string{
		"{labels: {kustomize.toolkit.fluxcd.io/name: a}}":                                         "Flux",
		"{labels: {helm.toolkit.fluxcd.io/name: a}, annotations: {meta.helm.sh/release-name: a}}": "Flux",
		"{annotations: {argocd.argoproj.io/tracking-id: a}}":                                      "Argo CD",
		"{managedFields: [{manager: argocd-controller}]}":                                         "Argo CD",
		"{annotations: {meta.helm.sh/release-name: a}}":                                           "Helm",
	} {
		w := newWorld(t)
		for _, o := range []*object{w.add("{kind: Role, metadata: {name: mintlog-named-mint}}"), w.cluster, w.addClient("Deployment", "web", loginSpec)} {
			w.merge(o, "{metadata: "+metadata+"}")
			assert.Contains(t, w.plan().Managed, manager+" manages "+describe(o)+" and would revert the change")
		}
		w.request.Prepare = true
		assert.Len(t, w.plan().Managed, 2, "--prepare moves no client")
		w.request.Prepare = false
		w.adopt() // as the tool would
		assert.Empty(t, w.plan().Managed)
	}
}

func TestLaterRuns(t *testing.T) {
	w := newWorld(t)
	web := w.addClient("Deployment", "web", loginSpec)
	w.adopt()
	steps := func() (summaries []string) {
		for _, step := range w.plan().Steps {
			summaries = append(summaries, strings.Split(step.Summary, ",")[0])
		}
		return summaries
	}
	w.merge(w.find("CronJob", "orders-rotation"), "{spec: {suspend: true}}")
	assert.Empty(t, steps())
	assert.Contains(t, w.plan().Notes[0], "is suspended")

	controlledBy(w.addClient("Pod", "web-1", loginSpec), controlledBy(w.addClient("ReplicaSet", "web-1", loginSpec), web))
	assert.Equal(t, []string{"Wait for the rollout of deployment/web"}, steps())
	w.merge(w.find("Pod", "web-1"), "{status: {phase: Succeeded}}")

	w.request.Every = "12h"
	assert.Equal(t, []string{"Update cronjob/orders-rotation", "Declare the period on accountset/orders"}, steps())
	w.adopt()
	assert.Equal(t, "17 * * * *", text(w.find("CronJob", "orders-rotation"), "spec", "schedule"))

	w.addClient("StatefulSet", "new", loginSpec)
	assert.Equal(t, []string{
		"Check the password in secret/orders-db", "Point statefulset/new at secret/orders-db", "Wait for the rollout of statefulset/new",
		"Update role/orders-rotation", "Update cronjob/orders-rotation", "Run cronjob/orders-rotation once",
	}, steps())
}

func TestDisableOldLogin(t *testing.T) {
	adopted := func() *world {
		w := newWorld(t)
		w.adopt()
		w.request.DisableOldLogin = true
		return w
	}
	t.Run("the rule precedes those for clients", func(t *testing.T) {
		const reject, cron, members = `host all "app" all reject`, "host all app 127.0.0.1/32 trust", "host all +app all md5"
		for _, c := range [][2][]string{
			{nil, {reject}}, {{cron}, {cron, reject}}, {{cron, members}, {cron, reject, members}}, {{members, reject}, {reject, members, reject}},
		} {
			w := adopted()
			w.merge(w.cluster, "{spec: {postgresql: {pg_hba: "+string(w.json(c[0]))+"}}}")
			require.True(t, w.plan().OldLoginEnabled())
			w.take(w.plan(), w.plan().Steps[0])
			assert.Equal(t, []action{awaitNoLogin}, w.actions(), "PostgreSQL has not loaded it")
			w.adopt()
			assert.Equal(t, c[1], w.plan().cluster.Spec.PostgreSQL.HBA)
			assert.Empty(t, w.actions())
			assert.Contains(t, w.plan().SourceEdits(), "    - "+reject)
			w.request.DisableOldLogin = false
			assert.Empty(t, w.plan().Obstacles)
		}
	})
	for name, arrange := range map[string]func(*world){
		"a Cluster that Flux manages": func(w *world) { w.cluster.SetLabels(map[string]string{"kustomize.toolkit.fluxcd.io/name": "shop"}) },
		"no permission to patch it":   func(w *world) { w.denied.rejectRule = ErrForbidden },
	} {
		t.Run(name, func(t *testing.T) {
			w := adopted()
			arrange(w)
			require.Equal(t, []action{execute, awaitNoLogin}, w.actions())
			assert.Equal(t, `ALTER ROLE "app" NOLOGIN;`, w.plan().Steps[0].sql)
			assert.Empty(t, w.plan().Managed)
			assert.Empty(t, w.plan().SourceEdits())
			assert.Contains(t, w.notes(), `host all "app" all reject`)
			w.merge(w.cluster, "{spec: {managed: {roles: [{name: app, login: true}]}}}")
			assert.Equal(t, []action{patch, awaitNoLogin}, w.actions(), "the operator would revert NOLOGIN")
			w.merge(w.cluster, `{spec: {managed: null, postgresql: {pg_hba: ['host all "app" all reject']}}}`)
			assert.Equal(t, []action{awaitNoLogin}, w.actions(), "the rule was deployed")
		})
	}
	t.Run("copies in other namespaces", func(t *testing.T) {
		w := adopted()
		w.source.Annotations = map[string]string{"kubed.appscode.com/sync": ""}
		assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), "clients there would lose their login")
		w.target.Annotations["kubed.appscode.com/sync"] = ""
		assert.Empty(t, w.plan().Obstacles)
	})
	t.Run("disabled by 0.5.0", func(t *testing.T) {
		w := adopted()
		w.roles["app"] = databaseRole{}
		assert.Empty(t, w.actions())
		assert.Empty(t, w.plan().SourceEdits())
	})
	t.Run("a manifest that was not edited", func(t *testing.T) {
		w := newWorld(t)
		web := w.addClient("Deployment", "web", loginSpec)
		apply := func() {
			web.SetAnnotations(map[string]string{corev1.LastAppliedConfigAnnotation: string(w.json(web.Object))})
		}
		apply()
		w.adopt()
		w.request.DisableOldLogin = true
		assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), "the next kubectl apply would return deployment/web")
		apply()
		assert.Empty(t, w.plan().Obstacles)
	})
	t.Run("before an adoption", func(t *testing.T) {
		w := newWorld(t)
		w.request.DisableOldLogin = true
		assert.Equal(t, []string{"secret/orders-db holds no login: adopt the Cluster first"}, w.plan().Obstacles)
	})
	for kind := range podSpecPaths {
		t.Run("referenced by a "+kind, func(t *testing.T) {
			w := adopted()
			o := w.addClient(kind, "late", loginSpec)
			assert.Equal(t, []string{describe(o) + " references secret/orders-app"}, w.plan().Obstacles)
		})
	}
	t.Run("an earlier revision", func(t *testing.T) {
		w := adopted()
		revision := controlledBy(w.addClient("ReplicaSet", "web-1", loginSpec), w.addClient("Deployment", "web", "{}"))
		assert.Empty(t, w.plan().Obstacles)
		w.merge(revision, "{spec: {replicas: 1}}")
		assert.Equal(t, []string{"replicaset/web-1 references secret/orders-app"}, w.plan().Obstacles)
	})
	t.Run("a session", func(t *testing.T) {
		w := adopted()
		w.roles["app"] = databaseRole{Login: true, Sessions: 1}
		assert.Contains(t, w.plan().Obstacles[0], "open sessions")
	})
	t.Run("the Secret of a managed owner", func(t *testing.T) {
		w := adopted()
		w.merge(w.cluster, "{spec: {managed: {roles: [{name: app, login: true, passwordSecret: {name: app-password}}]}}}")
		w.addClient("CronJob", "nightly", onlyKey("app-password", "password"))
		assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), "cronjob/nightly references secret/app-password")
	})
}

// The documented way back revokes both logins and leaves the Secret.
func TestPrepareChecksStoredPassword(t *testing.T) {
	w := newWorld(t)
	w.request.Prepare = true
	w.adopt()
	p := w.plan()
	require.Len(t, p.Steps, 1)
	assert.Contains(t, p.Steps[0].Summary, "Check the password")
	assert.NoError(t, p.checkFinished())
}

func TestInterruptedGrant(t *testing.T) {
	w := newWorld(t)
	objects, err := w.plan().grantObjects()
	require.NoError(t, err)
	for i, o := range objects {
		assert.Equal(t, grant, w.plan().Steps[0].action, "after %d objects", i)
		w.put(o)
	}
	assert.NotEqual(t, grant, w.plan().Steps[0].action)
}

func TestOwnerSettings(t *testing.T) {
	statements, _ := missingSettings(map[string]databaseRole{
		"app":  {Settings: []setting{{"", "work_mem", "8MB"}, {`my"db`, "search_path", `"$user", a`}, {"", "app.tenant", `o'\`}}},
		"blue": {Settings: []setting{{"", "work_mem", "1MB"}, {"", "role", "other"}, {"", "search_path", "b"}}},
	}, "app", "blue")
	assert.Equal(t, []string{
		`ALTER ROLE "blue" SET "role" = E'app';`,
		`SELECT pg_catalog.set_config(E'search_path', E'"$user", a', true); ALTER ROLE "blue" IN DATABASE "my""db" SET "search_path" FROM CURRENT;`,
		`ALTER ROLE "blue" SET "app.tenant" = E'o''\\';`,
	}, statements)
}

func TestScheduleMatchesExample(t *testing.T) {
	example, err := os.ReadFile("../../../../deploy/examples/rotation/cronjob.yaml")
	require.NoError(t, err)
	w := newWorld(t)
	w.mintServer.Pod.Containers[0].Image = regexp.MustCompile(`image: (\S+)`).FindStringSubmatch(string(example))[1]
	w.request.Logins = [2]string{"orders_blue", "orders_green"}
	delete(w.source.Data, "uri")
	w.addClient("Deployment", "orders", loginSpec)
	w.adopt()
	spelled := strings.NewReplacer("deploy/orders", "deployment/orders", "--database=orders", "--database=app").Replace(string(example))
	for document := range strings.SplitSeq(spelled, "\n---\n") {
		want := w.parse(document)
		got := w.find(want.GetKind(), want.GetName())
		want.Object["metadata"] = got.Object["metadata"]
		assert.Equal(t, want.Object, got.Object)
	}
}
