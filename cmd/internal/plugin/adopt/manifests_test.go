package adopt

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

func TestManifestsWithKustomize(t *testing.T) {
	w := newWorld(t)
	web := w.addClient("Deployment", "web", loginSpec)
	web.SetAPIVersion("apps/v1")
	commit := func() {
		manifests, err := w.plan().Manifests()
		require.NoError(t, err)
		require.NotContains(t, manifests, "kind: Secret")
		last := strings.LastIndex(manifests, "---\n")
		repository := filesys.MakeFsInMemory()
		for path, content := range map[string]string{
			"/kustomization.yaml":       "resources: [objects.yaml]\ncomponents: [adopt]",
			"/objects.yaml":             manifests[:last] + "---\n" + string(w.json(w.cluster.Object)) + "\n---\n" + string(w.json(web.Object)),
			"/adopt/kustomization.yaml": manifests[last:],
		} {
			require.NoError(t, repository.WriteFile(path, []byte(content)))
		}
		built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(repository, "/")
		require.NoError(t, err)
		for _, resource := range built.Resources() {
			w.put(resource)
		}
		w.cluster, web = w.find("Cluster", "orders"), w.find("Deployment", "web")
	}

	w.request.Prepare = true
	commit()
	assert.Contains(t, string(w.json(web.Object)), "orders-app")
	assert.Equal(t, awaitLogins, w.plan().Steps[0].action)
	w.adopt()
	w.request.Prepare = false
	commit()
	assert.NotContains(t, string(w.json(web.Object)), "orders-app")
	assert.Equal(t, []action{setAnnotation, runTrial}, w.actions())
}

// A patch stays in Git, and is applied again to every later version of its object.
func TestManifestsKeepLaterRoles(t *testing.T) {
	w := newWorld(t)
	manifests, err := w.plan().Manifests()
	require.NoError(t, err)
	w.merge(w.cluster, "{spec: {managed: {roles: [{name: auditor}]}}}")
	repository := filesys.MakeFsInMemory()
	require.NoError(t, repository.WriteFile("/kustomization.yaml", []byte("resources: [cluster.yaml]\ncomponents: [adopt]")))
	require.NoError(t, repository.WriteFile("/cluster.yaml", w.json(w.cluster.Object)))
	require.NoError(t, repository.WriteFile("/adopt/kustomization.yaml", []byte(manifests[strings.LastIndex(manifests, "---\n"):])))
	_, err = krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(repository, "/")
	assert.ErrorContains(t, err, "testing value /spec/managed failed")
}
