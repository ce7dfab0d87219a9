package adopt

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

// newRemoteWorld has a client in the namespace apps, which reads a copy with keys of its own.
func newRemoteWorld(t *testing.T) *world {
	w := newWorld(t)
	w.request.TargetNamespace, w.request.Copy = "apps", "copy"
	w.source = &corev1.Secret{Data: map[string][]byte{"URL": []byte("postgresql://app:" + ownerPassword + "@orders-rw.shop/app")}}
	w.addClient("Deployment", "web", onlyKey("copy", "URL")).SetNamespace("apps")
	w.targetObjects, w.objects = w.objects, nil
	return w
}

func TestTargetNamespace(t *testing.T) {
	t.Run("moves the clients of a copy", func(t *testing.T) {
		w := newRemoteWorld(t)
		w.addClient("Deployment", "neighbor", loginSpec)
		assert.Contains(t, w.notes(), "deployment/neighbor in namespace shop keeps the owner's login")
		w.adopt()
		assert.Empty(t, w.actions())
		assert.Equal(t, "postgresql://blue:minted@orders-rw.shop/app", string(w.target.Data["URL"]))
		assert.Contains(t, w.declaration(), `"secret":"apps/orders-db"`)
		assert.Contains(t, string(w.json(w.plan().cronJob())), `"--to-secret=orders-db","--target-namespace=apps","--restart=deployment/web"`)
		assert.Contains(t, strings.Join(w.plan().SourceEdits(), "\n"), "In deployment/web in namespace apps: replace copy with orders-db")

		own, target := string(w.json(w.find("Role", "orders-rotation"))), string(w.json(findIn(w.targetObjects, "Role", "shop.orders-rotation")))
		for _, resource := range []string{"secrets", "deployments", "pods"} {
			assert.NotContains(t, own, resource)
			assert.Contains(t, target, resource)
		}
		assert.NotContains(t, target, "credentials")

		w.source = w.owner // the copy was deleted
		assert.Empty(t, w.plan().Obstacles)
		assert.Empty(t, w.actions())
		w.request.DisableOldLogin = true
		assert.Equal(t, []string{"deployment/neighbor in namespace shop references secret/orders-app"}, w.plan().Obstacles)
	})
	for obstacle, change := range map[string]func(*world){
		"does not hold the password of app": func(w *world) { w.source.Data["URL"] = []byte("postgresql://app:other@billing/app") },
		"secret/copy does not exist":        func(w *world) { w.source = w.owner },
		"which has no --target-namespace":   func(w *world) { w.mintServer.Pod.Containers[0].Image = "mintlog:0.6.0" },
		"run again with --to-secret=orders-db --target-namespace=apps": func(w *world) {
			w.adopt()
			w.request.TargetNamespace, w.request.Copy, w.target = "", "", nil
		},
		"in namespace apps holds other data": func(w *world) { // of a Cluster named orders in that namespace
			w.target = &corev1.Secret{}
			w.target.Annotations = map[string]string{"mintlog.github.io/switch": `{"active":{"credential":"orders.blue"}}`}
		},
	} {
		t.Run(obstacle, func(t *testing.T) {
			w := newRemoteWorld(t)
			require.Empty(t, w.plan().Obstacles)
			change(w)
			assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), obstacle)
		})
	}
}
