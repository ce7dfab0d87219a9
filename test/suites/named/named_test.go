package named

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const both = "--accounts orders.blue,orders.green"

func TestNamedAccess(t *testing.T) {
	for _, mode := range []string{"parts", "all"} {
		t.Run(mode, func(t *testing.T) {
			c := install(t, mode)
			t.Run("enrollment", c.testEnrollment)
			t.Run("permissions", c.testPermissions)
			t.Run("operations", c.testOperations)
			t.Run("recreated AccountSet", c.testRecreatedAccountSet)
			t.Run("audit", c.testAudit)
			t.Run("admission", c.testAdmission)
			t.Run("grants", c.testGrants)
			t.Run("unlabeled Secret", c.testUnlabeledSecret)
			t.Run("move", c.testMove)
			t.Run("manifests", c.testManifests)
			t.Run("refusals", c.testRefusals)
			t.Run("exposure", c.testExposure)
			t.Run("unenroll", c.testUnenroll)
		})
	}
}

// testEnrollment creates the namespace shop, which later subtests use.
func (c *cluster) testEnrollment(t *testing.T) {
	require.NoError(t, c.AddNamespace(t.Context(), "shop"))
	c.must(t, "kubectl create secret generic payments -n shop --from-literal=key=value")
	c.declare(t, "shop", "blue", "green")
	c.follow(t, c.awaitReason(t, "shop", "NamespaceNotEnrolled"))
	c.awaitReason(t, "shop", "AccountsReady")
	require.NoError(t, c.AwaitServed(t.Context(), "shop", []string{"orders.blue", "orders.green"}))

	enrolled := c.must(t, "mintlog enrolled")
	assert.Regexp(t, `(?m)^shop +yes +yes +0 +- +orders.blue.account,orders.green.account$`, enrolled)
	assert.Regexp(t, `(?m)^tenant-acme +yes +yes .* all$`, enrolled)
	assert.Equal(t, 7, strings.Count(c.must(t, "mintlog enroll shop "+both), "unchanged"))
	assert.NotContains(t, c.must(t, "kubectl get roles,rolebindings -n shop -o name"), "/credentials-")
}

func (c *cluster) testPermissions(t *testing.T) {
	reviews := c.Kubernetes(admin, 0).AuthorizationV1().SubjectAccessReviews()
	allowed := func(serviceAccount string, request authorizationv1.ResourceAttributes) bool {
		request.Namespace = "shop"
		review, err := reviews.Create(t.Context(), &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{User: username(serviceAccount), ResourceAttributes: &request},
		}, metav1.CreateOptions{})
		require.NoError(t, err)
		return review.Status.Allowed
	}
	require.True(t, allowed(c.serviceAccounts[0], authorizationv1.ResourceAttributes{Verb: "get", Resource: "secrets", Name: "orders.blue.account"}))
	var denied []authorizationv1.ResourceAttributes
	for _, verb := range []string{"get", "list", "watch", "create", "update", "patch", "delete"} {
		for _, name := range []string{"", "payments", "orders.other.account"} {
			denied = append(denied, authorizationv1.ResourceAttributes{Verb: verb, Resource: "secrets", Name: name})
		}
		denied = append(denied, authorizationv1.ResourceAttributes{Verb: verb, Group: sandbox.HelmReleases.Group, Resource: "helmreleases"})
	}
	for _, verb := range []string{"create", "update", "patch", "delete", "bind", "escalate"} {
		for _, resource := range []string{"roles", "rolebindings"} {
			denied = append(denied, authorizationv1.ResourceAttributes{Verb: verb, Group: rbacv1.GroupName, Resource: resource})
		}
	}
	for _, serviceAccount := range c.serviceAccounts {
		for _, request := range denied {
			assert.False(t, allowed(serviceAccount, request), "%s may %s %s %s", serviceAccount, request.Verb, request.Resource, request.Name)
		}
	}
}

func (c *cluster) testOperations(t *testing.T) {
	c.change(t, "shop", "orders.blue", "mint")
	c.change(t, "shop", "orders.green", "revoke")
	assert.Contains(t, c.must(t, "kubectl credentials history -n shop orders.blue"), admin)
	assert.Contains(t, c.must(t, "kubectl get credentials -A"), "orders.green")
	revoke := c.request(t, "shop", "orders.green/revoke?dryRun=All")
	assert.Equal(t, http.StatusCreated, revoke.Code)
	assert.Empty(t, revoke.Header.Values("Warning"))

	type object = map[string]any
	var roles []any
	applied := object{}
	for _, user := range []string{"blue", "green"} {
		roles = append(roles, object{"name": user, "passwordSecret": object{"name": "orders." + user + ".account"}})
		applied[user] = object{"resourceVersion": "999999999"}
	}
	_, err := c.Apply(t.Context(), "shop", object{
		"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": object{"name": "orders"},
		"spec": object{"managed": object{"roles": roles}}, "status": object{"managedRolesStatus": object{"passwordStatus": applied}},
	})
	require.NoError(t, err)
	c.await(t, "kubectl get credential orders.blue -n shop -o jsonpath={.status.engine.state}", "^Applied$")
}

func (c *cluster) testRecreatedAccountSet(t *testing.T) {
	const record = "kubectl get configmap mintlog-logins -n recreated -o jsonpath={.data}"
	c.newShop(t, "recreated", both)
	c.change(t, "recreated", "orders.blue", "mint")
	c.await(t, record, "orders.blue.*orders.green")
	c.must(t, "kubectl delete accountset orders -n recreated")
	require.NoError(t, c.Sync(t.Context()))
	c.must(t, "kubectl delete secret orders.blue.account orders.green.account -n recreated") // there is no garbage collector
	c.await(t, record, `^{"orders.blue":"scram-sha-256"}$`)

	c.declare(t, "recreated", "blue", "green")
	assert.Contains(t, c.awaitReason(t, "recreated", "MintRequired"), "orders.blue")
	c.await(t, "kubectl get credentials -n recreated -o name", `^\S+/orders.green\n$`)
	c.fails(t, "kubectl credentials list -n recreated --older-than 90d --strict", "could not all be checked")
	assert.Equal(t, http.StatusCreated, c.request(t, "recreated", "orders.blue/mint?dryRun=All").Code)
	c.fails(t, "kubectl get secret orders.blue.account -n recreated", "not found")
	require.Equal(t, http.StatusCreated, c.request(t, "recreated", "orders.blue/mint").Code)
	c.awaitReason(t, "recreated", "AccountsReady")
	c.await(t, "kubectl get credential orders.blue -n recreated -o jsonpath={.status.history[*].by}{.status.findings}", "^"+admin+"$")
}

func (c *cluster) testAudit(t *testing.T) {
	c.await(t, "mintlog who -n shop --operation create", `(?s)new account.*new account`)
	c.await(t, "mintlog who -n recreated --operation mint", `(?s)`+admin+`.*`+admin)
	c.await(t, "mintlog who orders.blue -n recreated --operation delete --since 30d", `deleted.*`+admin)
	assert.NotContains(t, c.must(t, "mintlog who --operation unasked"), "orders.")
	c.await(t, "mintlog verify", "")
	doctor, _ := c.try(t, "mintlog doctor") // the sandbox has no pods, so other checks fail
	assert.Contains(t, doctor, "5 namespaces are enrolled")
	assert.Contains(t, doctor, "the projector can access 4 account Secrets")
}

func (c *cluster) testAdmission(t *testing.T) {
	const asOperator = " -n shop --dry-run=server --as " + operator
	c.fails(t, `kubectl patch secret orders.blue.account -p {"stringData":{"password":"mine"}}`+asOperator, "mintlog-account-secrets")
	c.fails(t, "kubectl delete secret orders.blue.account"+asOperator, "cannot be deleted directly")
	c.fails(t, "kubectl create secret generic orders.later.account --type kubernetes.io/basic-auth --from-literal=password=mine"+asOperator, "only mintlog may create")
	c.must(t, "kubectl create rolebinding owner -n shop --clusterrole cluster-admin --user owner")
	c.must(t, "mintlog enroll shop --add --accounts orders.later")
	require.NoError(t, c.Sync(t.Context()))
	c.fails(t, "kubectl delete rolebinding mintlog-named -n shop --dry-run=server --as owner", "unenrolling a namespace")

	// What a compromised mint server can do with a server-side apply.
	config := c.RESTConfig(admin, 0)
	config.Impersonate.UserName = username(c.serviceAccounts[0])
	secrets := kubernetes.NewForConfigOrDie(config).CoreV1().Secrets("shop")
	blue, err := secrets.Get(t.Context(), "orders.blue.account", metav1.GetOptions{})
	require.NoError(t, err)
	delete(blue.Annotations, "credentials.cozystack.io/history")
	create := func(name string, secretType corev1.SecretType) error {
		patch, err := namedaccess.CreatePatch(&corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: blue.Labels, Annotations: blue.Annotations}, Type: secretType, Data: blue.Data,
		})
		require.NoError(t, err)
		_, err = secrets.Patch(t.Context(), name, types.ApplyPatchType, patch, metav1.PatchOptions{FieldManager: "mintlog", DryRun: []string{metav1.DryRunAll}})
		return err
	}
	assert.NoError(t, create("orders.later.account", blue.Type))
	assert.True(t, apierrors.IsConflict(create("orders.blue.account", blue.Type)), "an existing Secret conflicts")
	assert.True(t, apierrors.IsForbidden(create("orders.other.account", blue.Type)), "another name is denied")
	assert.ErrorContains(t, create("orders.later.account", corev1.SecretTypeOpaque), "mintlog may write only account Secrets")
}

func (c *cluster) testGrants(t *testing.T) {
	const list = "kubectl get credentials -n grants -o jsonpath={.items[*].metadata.name}"
	c.newShop(t, "grants", both)
	c.declare(t, "grants", "blue", "green", "Red")
	message := c.awaitReason(t, "grants", "AccountNotGranted")
	denied := c.request(t, "grants", "orders.red/mint")
	assert.Equal(t, http.StatusForbidden, denied.Code)
	assert.Contains(t, string(denied.Body), "mintlog enroll grants --accounts orders.red --add")
	assert.Equal(t, http.StatusNotFound, c.request(t, "grants", "orders.undeclared/mint").Code)
	c.follow(t, message)
	c.awaitReason(t, "grants", "AccountsReady")
	c.await(t, list, "^orders.blue orders.green orders.red$")

	assert.Contains(t, c.must(t, "mintlog enroll grants "+both), "removing orders.red")
	require.NoError(t, c.Sync(t.Context()))
	assert.Equal(t, "orders.blue orders.green", c.must(t, list))
	c.fails(t, "kubectl get credential orders.red -n grants", "mintlog has no access to the Secret orders.red.account")
	assert.Equal(t, http.StatusForbidden, c.request(t, "grants", "orders.red/revoke").Code)
	c.awaitReason(t, "grants", "AccountNotGranted")

	c.must(t, `kubectl patch role mintlog-named-mint -n grants --type json -p [{"op":"remove","path":"/rules/0/resourceNames/0"}]`)
	require.NoError(t, c.Sync(t.Context()))
	assert.Equal(t, "orders.green", c.must(t, list))
	c.must(t, "kubectl delete rolebinding mintlog-named-mint -n grants")
	require.NoError(t, c.Sync(t.Context()))
	c.fails(t, list, "not enrolled")
	doctor, _ := c.try(t, "mintlog doctor")
	assert.Contains(t, doctor, "grants is partially enrolled")
	c.must(t, "mintlog enroll grants "+both+",orders.red")
	c.await(t, list, "^orders.blue orders.green orders.red$")
}

func (c *cluster) testUnlabeledSecret(t *testing.T) {
	c.newShop(t, "unlabeled", both+",orders.taken")
	c.must(t, "kubectl create secret generic orders.taken.account -n unlabeled --from-literal=password=theirs")
	const get = "kubectl get secret orders.taken.account -n unlabeled -o json"
	before := c.must(t, get)
	c.declare(t, "unlabeled", "blue", "green", "taken")
	assert.Contains(t, c.awaitReason(t, "unlabeled", "ForeignSecret"), "lacks the label")
	c.fails(t, "kubectl get credential orders.taken -n unlabeled", "lacks the label")
	assert.Contains(t, string(c.request(t, "unlabeled", "orders.taken/mint").Body), "the label credentials.cozystack.io/account is missing")
	assert.Equal(t, before, c.must(t, get))
}

func (c *cluster) testMove(t *testing.T) {
	const history = "kubectl get credential orders.blue -n moved -o jsonpath={.metadata.uid}{.status.history}"
	c.newShop(t, "moved", "")
	c.must(t, "kubectl create secret generic orders-credentials -n moved --from-literal=legacy=theirs")
	c.declare(t, "moved", "blue", "green", "legacy")
	c.await(t, "kubectl get configmap mintlog-logins -n moved -o jsonpath={.data}", "orders.legacy")
	c.change(t, "moved", "orders.blue", "mint")
	before := c.must(t, history)
	c.fails(t, "mintlog enroll moved --accounts orders.blue", "add orders.green to --accounts")

	moved := make(chan error, 1)
	go func() {
		_, err := c.try(t, "mintlog enroll moved "+both+",orders.legacy")
		moved <- errors.Join(err, c.Sync(t.Context()))
	}()
	for len(moved) == 0 { // dry runs, because a ledger accepts only 20 operations at a time
		for _, path := range []string{"orders.blue", "orders.blue/mint?dryRun=All", "orders.legacy/mint?dryRun=All"} {
			answer := c.request(t, "moved", path)
			assert.Less(t, answer.Code, 300, "%s: %s", path, answer)
		}
	}
	require.NoError(t, <-moved)
	assert.Equal(t, before, c.must(t, history))
	c.change(t, "moved", "orders.blue", "mint")
	assert.NotRegexp(t, "/credentials-|/mintlog-(mint|accounts)", c.must(t, "kubectl get roles,rolebindings -n moved -o name"))
	c.declare(t, "moved", "blue", "legacy") // a new generation, whose status is from after the move
	c.awaitReason(t, "moved", "MintRequired")
	c.fails(t, "kubectl get secret orders.legacy.account -n moved", "not found")

	_, err := c.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	c.fails(t, "mintlog enroll tenant-acme --accounts postgres-orders.app", "serves only AccountSets")
}

func (c *cluster) testManifests(t *testing.T) {
	require.NoError(t, c.AddNamespace(t.Context(), "gitops"))
	printed := []byte(c.must(t, "mintlog enroll gitops --dry-run -o yaml "+both))
	assert.NotContains(t, c.must(t, "kubectl get roles,rolebindings -n gitops -o name"), "mintlog")
	rendered := c.render(t, "--show-only=templates/enrollment.yaml", "--set=enrolledAccounts.gitops={orders.green,orders.blue}")
	require.Len(t, accessIn(t, printed), 7)
	assert.Equal(t, accessIn(t, printed), accessIn(t, rendered))
	require.NoError(t, c.ApplyManifest(t.Context(), "gitops", printed))
	_, err := c.ApplyAccountSet(t.Context(), "gitops", "Postgres", "orders", "blue", "green")
	require.NoError(t, err)
}

// accessIn returns what each Role and RoleBinding of a manifest grants.
func accessIn(t *testing.T, manifest []byte) map[string]string {
	access := map[string]string{}
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifest), 4096); ; {
		var object struct {
			rbacv1.RoleBinding
			Rules []rbacv1.PolicyRule `json:"rules"`
		}
		err := decoder.Decode(&object)
		if errors.Is(err, io.EOF) {
			return access
		}
		require.NoError(t, err)
		if object.Kind != "" {
			access[object.Kind+" "+object.Namespace+"/"+object.Name] = fmt.Sprint(object.RoleRef, object.Subjects, object.Rules)
		}
	}
}

func (c *cluster) testRefusals(t *testing.T) {
	require.NoError(t, c.AddNamespace(t.Context(), "refused"))
	c.fails(t, "mintlog enroll refused --accounts=", "must name at least one account")
	c.fails(t, "mintlog enroll refused --accounts orders", "must be ACCOUNTSET.USER")
	c.fails(t, "mintlog enroll refused --accounts orders.*", "must be ACCOUNTSET.USER")
	c.fails(t, "mintlog enroll refused --add", "require --accounts")
	limit := "orders." + strings.Join(sandbox.Users(namedaccess.Limit), ",orders.")
	c.fails(t, "mintlog enroll refused --accounts "+limit, "the limit is 1000") // other namespaces count
	values := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(values, []byte("enrolledAccounts: {a: [one.more], b: ["+limit+"]}"), 0o600))
	c.fails(t, "helm template deploy/chart/mintlog --skip-schema-validation -f "+values, "the limit is 1000")
	c.must(t, "kubectl create rolebinding waiting -n refused --role mintlog-named-mint --user eve")
	c.fails(t, "mintlog enroll refused "+both, "would gain access")
	assert.Empty(t, c.must(t, "kubectl get roles -n refused -o name"))
}

func (c *cluster) testUnenroll(t *testing.T) {
	c.newShop(t, "whole", both)
	widened, err := c.Command(t.Context(), admin, "mintlog", "enroll", "whole").CombinedOutput()
	require.NoError(t, err)
	assert.Contains(t, string(widened), "this grants every Secret")
	c.await(t, "kubectl get rolebindings -n whole -o name", "/credentials-orders")
	for _, namespace := range []string{"shop", "whole"} {
		assert.Contains(t, c.must(t, "mintlog unenroll "+namespace), "2 account Secrets stay")
		assert.NotRegexp(t, "mintlog|credentials", c.must(t, "kubectl get roles,rolebindings -o name -n "+namespace))
		require.NoError(t, c.Sync(t.Context()))
		c.fails(t, "kubectl get credentials -n "+namespace, "not enrolled")
	}
}
