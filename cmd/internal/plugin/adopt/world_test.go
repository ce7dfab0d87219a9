package adopt

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/mint/enrolment"
)

const (
	ownerPassword = "the-password-of-the-owner"
	loginSpec     = `{containers: [{name: main, env: [
		{name: U, valueFrom: {secretKeyRef: {name: orders-app, key: username}}}, {name: P, valueFrom: {secretKeyRef: {name: orders-app, key: password}}}]}]}`
)

// A world is a namespace with a default Cluster. It takes a plan's steps as the servers would.
type world struct {
	*State
	t       *testing.T
	request Request
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, request: Request{Namespace: "shop", Cluster: "orders", Secret: "orders-db", Logins: [2]string{"blue", "green"}, Every: "30d"}}
	w.State = &State{
		source: &corev1.Secret{Data: map[string][]byte{}},
		roles:  map[string]databaseRole{"app": {Login: true, ConnectionLimit: -1}},

		identities: enrolment.Usual, kinds: []string{"Postgres"},
		mintServer: installation.Workload{Pod: corev1.PodSpec{Containers: []corev1.Container{{Image: "ghcr.io/mintlog/mintlog:0.7.0"}}}},
	}
	for key, value := range map[string]string{
		"username": "app", "user": "app", "password": ownerPassword, "host": "orders-rw", "port": "5432", "dbname": "app",
		"pgpass":   "orders-rw:5432:app:app:" + ownerPassword + "\n",
		"uri":      "postgresql://app:" + ownerPassword + "@orders-rw.shop:5432/app",
		"fqdn-uri": "postgresql://app:" + ownerPassword + "@orders-rw.shop.svc:5432/app",
		"jdbc-uri": "jdbc:postgresql://orders-rw.shop:5432/app?password=" + ownerPassword + "&user=app",
	} {
		w.source.Data[key] = []byte(value)
	}
	w.owner = w.source
	w.cluster = w.parse(`{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: orders}, spec: {postgresql: {}, bootstrap: {initdb: {owner: app, database: app}}},
		status: {writeService: orders-rw, certificates: {serverCASecret: orders-ca}}}`)
	return w
}

func (w *world) parse(manifest string) *object {
	o := &object{}
	require.NoError(w.t, yaml.Unmarshal([]byte("---\n"+strings.ReplaceAll(manifest, "\t", " ")), &o.Object), manifest)
	o.SetUID(types.UID(describe(o)))
	return o
}

func (w *world) add(manifest string) *object {
	w.objects = append(w.objects, w.parse(manifest))
	return w.objects[len(w.objects)-1]
}

func (w *world) addClient(kind, name, podSpec string) *object {
	body := map[string]string{"Pod": "spec: %s", "PodTemplate": "template: {spec: %s}", "CronJob": "spec: {jobTemplate: {spec: {template: {spec: %s}}}}"}[kind]
	if body == "" {
		body = "spec: {template: {spec: %s}}"
	}
	return w.add(fmt.Sprintf("{apiVersion: v1, kind: %s, metadata: {name: %s}, "+body+"}", kind, name, podSpec))
}

func controlledBy(o, owner *object) *object {
	o.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())})
	return o
}

func (w *world) json(value any) []byte {
	encoded, err := json.Marshal(value)
	require.NoError(w.t, err)
	return encoded
}

func (w *world) store(o *object, encoded []byte, err error) {
	require.NoError(w.t, err)
	o.Object = nil
	require.NoError(w.t, yaml.Unmarshal(encoded, &o.Object))
}

func (w *world) merge(o *object, fields string) {
	change, err := yaml.ToJSON([]byte("---\n" + fields))
	require.NoError(w.t, err)
	merged, err := jsonpatch.MergePatch(w.json(o.Object), change)
	w.store(o, merged, err)
}

func (w *world) plan() *Plan {
	p, err := NewPlan(w.request, w.State)
	require.NoError(w.t, err)
	return p
}

func (w *world) put(value any) {
	o := w.parse(string(w.json(value)))
	objects := &w.objects
	if o.GetNamespace() == "apps" {
		objects = &w.targetObjects
	}
	*objects = append(slices.DeleteFunc(*objects, func(old *object) bool { return describe(old) == describe(o) }), o)
}

var setRole = regexp.MustCompile(`ALTER ROLE "(\w+)" SET "role" = E'app';`)

func (w *world) take(p *Plan, step Step) {
	switch step.action {
	case grant:
		objects, err := p.grantObjects()
		require.NoError(w.t, err)
		for _, o := range objects {
			w.put(o)
		}
	case create, merge:
		require.Equal(w.t, step.action == create, findIn(slices.Concat(w.objects, w.targetObjects), step.object.GetKind(), step.object.GetName()) == nil)
		w.put(step.object.Object)
	case patch:
		operations, err := jsonpatch.DecodePatch(w.json(step.operations))
		require.NoError(w.t, err)
		patched, err := operations.Apply(w.json(step.object.Object))
		w.store(step.object, patched, err)
	case awaitLogins:
		c, err := readCluster(w.cluster)
		require.NoError(w.t, err)
		for _, role := range c.Spec.Managed.Roles {
			w.roles[role.Name] = databaseRole{Login: role.Login, MemberOf: role.InRoles, Settings: w.roles[role.Name].Settings}
		}
	case execute:
		for _, match := range setRole.FindAllStringSubmatch(step.sql, -1) {
			require.Contains(w.t, w.roles, match[1])
			w.roles[match[1]] = databaseRole{Login: true, MemberOf: []string{"app"}, Settings: []setting{{Name: "role", Value: "app"}}}
		}
	case fillSecret:
		if holdsLogin(w.target) {
			return
		}
		w.target = &corev1.Secret{Data: map[string][]byte{}}
		w.target.Annotations = map[string]string{"mintlog.github.io/switch": `{"active":{"credential":"orders.blue"}}`}
		if w.request.TargetNamespace != "" {
			w.target.Annotations["mintlog.github.io/switch"] = `{"loginNamespace":"shop","active":{"credential":"orders.blue"}}`
		}
		w.target.Data["username"], w.target.Data["password"] = []byte("blue"), []byte("minted")
	case copyKeys:
		missing, _ := p.missingKeys(w.target.Data)
		maps.Copy(w.target.Data, missing)
	case setAnnotation:
		w.merge(w.find(step.object.GetKind(), step.object.GetName()), string(w.json(step.object.Object)))
	case runTrial:
		w.take(p, annotate(p.cronJob(), verifiedAnnotation, templateDigest(p.cronJob())))
	case awaitNoLogin:
		w.roles["app"] = databaseRole{Login: true, Rejected: true}
	}
}

func (w *world) adopt() {
	p := w.plan()
	require.Empty(w.t, p.Obstacles)
	for _, step := range p.Steps {
		w.take(p, step)
	}
}
