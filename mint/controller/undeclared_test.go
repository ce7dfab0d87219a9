package controller_test

import (
	"context"
	"crypto/rand"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// stopped is an accounts role whose cache is as it is now: from here on it is behind.
func stopped(t *testing.T) (*controller.Controller, *informers.Cluster) {
	t.Helper()
	config := as(t, "accounts")
	log := slog.New(slog.DiscardHandler)
	caches, err := informers.New(cached(config, log))
	require.NoError(t, err)
	a := controller.New(controller.Options{Cluster: caches, Client: kubernetes.NewForConfigOrDie(config), Namespace: sandbox.Namespace, Random: rand.Reader, Log: log})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, caches.Run(ctx)) })
	require.NoError(t, caches.WaitForSync(ctx))
	cancel()
	running.Wait()
	return a, caches
}

// known is an application of a kind and the kind's definition, as the caches have them.
func known(t *testing.T, caches *informers.Cluster, namespace, kind string) (*informers.Release, *informers.Definition) {
	t.Helper()
	release, ok := caches.Release(namespace, strings.ToLower(kind)+"-orders")
	require.True(t, ok)
	served, ok := caches.Definition(kind)
	require.True(t, ok)
	return release, served
}

// minted is an account Secret of an application as a mint creates it, of an account that is declared nowhere yet.
func minted(t *testing.T, release *informers.Release, block definition.Block) *corev1.Secret {
	t.Helper()
	s, err := admin().CoreV1().Secrets(release.Namespace).Create(t.Context(), accountsecret.New(release.Identity(),
		release.Name+".new.account", "new", block.Labels()), metav1.CreateOptions{})
	require.NoError(t, err)
	return s
}

func TestACacheThatIsBehindDeletesNoAccountThatWasJustAddedAndMinted(t *testing.T) {
	ns := tenant(t, "tenant-behind")
	define(t, "Behind", users)
	install(t, ns, "Behind", "app")
	a, caches := stopped(t)
	stale, served := known(t, caches, ns, "Behind")
	install(t, ns, "Behind", "app", "new")
	fresh := minted(t, stale, served.Block)
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, fresh))
	assert.NotNil(t, secret(t, ns, fresh.Name))

	// Values that are no object are no word that it is gone.
	patchRelease(t, ns, "behind-orders", `[{"op":"replace","path":"/spec/values","value":"app"}]`)
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, fresh))
	assert.NotNil(t, secret(t, ns, fresh.Name))

	install(t, ns, "Behind", "app")
	_, err := admin().CoreV1().Secrets(ns).Patch(t.Context(), fresh.Name, types.MergePatchType, []byte(`{"metadata":{"annotations":{"x":"y"}}}`), metav1.PatchOptions{})
	require.NoError(t, err)
	require.ErrorContains(t, a.RemoveUndeclared(t.Context(), stale, served.Block, fresh), "has just changed", "it may have been minted")
	require.NotNil(t, secret(t, ns, fresh.Name))
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, secret(t, ns, fresh.Name)))
	assert.Nil(t, secret(t, ns, fresh.Name))
}

func TestAnApplicationOrDefinitionThatHasChangedItsKindDeletesNothing(t *testing.T) {
	ns := tenant(t, "tenant-kind")
	define(t, "Kind", users)
	install(t, ns, "Kind", "app")
	a, caches := stopped(t)
	stale, served := known(t, caches, ns, "Kind")
	undeclared := minted(t, stale, served.Block)
	relabel := func(kind string) {
		patchRelease(t, ns, "kind-orders", `[{"op":"replace","path":"/metadata/labels/apps.cozystack.io~1application.kind","value":"`+kind+`"}]`)
	}
	redefine := func(kind, path string) {
		_, err := objects(sandbox.ApplicationDefinitions).Patch(t.Context(), "kind", types.MergePatchType,
			[]byte(`{"spec":{"application":{"kind":"`+kind+`"},"credentials":{"accounts":[{"kind":"ValuesMap","path":"`+path+`"}]}}}`), metav1.PatchOptions{})
		require.NoError(t, err)
	}
	relabel("Another")
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, undeclared))
	assert.NotNil(t, secret(t, ns, undeclared.Name))
	relabel("Kind")
	redefine("Another", "others")
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, undeclared))
	assert.NotNil(t, secret(t, ns, undeclared.Name))
	redefine("Kind", "users")
	require.NoError(t, a.RemoveUndeclared(t.Context(), stale, served.Block, undeclared))
	assert.Nil(t, secret(t, ns, undeclared.Name))
}

func TestABlockThatIsTakenAwayDeletesNothingAndBeginsAnewWhenItComesBack(t *testing.T) {
	r := run(t)
	ns := tenant(t, "tenant-block")
	define(t, "Block", users)
	awaitSight(t, "Block")
	install(t, ns, "Block", "app")
	before := awaitSecret(t, ns, "block-orders.app.account")

	r.stop() // it goes while nobody looks
	define(t, "Block", nil)
	run(t)
	install(t, ns, "Block", "between")
	assert.Empty(t, firstSeen(t, "Block"), "the kind is forgotten")
	never(t, "the Secret changes", func() bool { return !assert.ObjectsAreEqual(before, secret(t, ns, "block-orders.app.account")) })

	install(t, ns, "Block", "app", "between")
	define(t, "Block", users)
	awaitSight(t, "Block")
	wait.True(t, func() bool { return len(found(t, ns, "block-orders")) == 2 }, "what came between is found")
	never(t, "what came between is seeded", func() bool { return secret(t, ns, "block-orders.between.account") != nil })
	assert.Equal(t, before, secret(t, ns, "block-orders.app.account"))
}

func TestABlockThatIsNotUnderstoodDeletesNothing(t *testing.T) {
	r := run(t)
	ns := tenant(t, "tenant-unserved")
	serve(t, "Unserved", users)
	install(t, ns, "Unserved", "app", "old")
	awaitSecret(t, ns, "unserved-orders.app.account")
	old := awaitSecret(t, ns, "unserved-orders.old.account")
	define(t, "Unserved", object{"format": object{"name": "rot13"}, "accounts": users["accounts"]})
	wait.True(t, func() bool { return strings.Contains(r.log.String(), "rot13") }, "the log says why")
	wait.True(t, func() bool {
		list, err := admin().CoreV1().Events("default").List(t.Context(), metav1.ListOptions{FieldSelector: "reason=CredentialsNotServed,involvedObject.name=unserved"})
		return err == nil && len(list.Items) > 0 && strings.Contains(list.Items[0].Message, "spec.credentials.format.name")
	}, "an Event on the definition says why")
	install(t, ns, "Unserved", "app")
	never(t, "a Secret is deleted", func() bool { return secret(t, ns, "unserved-orders.old.account") == nil })
	define(t, "Unserved", users)
	awaitNoSecret(t, ns, "unserved-orders.old.account")
	assert.NotNil(t, old)
}

func TestAllAccountsOfAnApplicationGoOnlyWhenItsValuesSayThatThereIsNone(t *testing.T) {
	run(t)
	ns := tenant(t, "tenant-null")
	serve(t, "Null", users)
	install(t, ns, "Null", "app")
	before := awaitSecret(t, ns, "null-orders.app.account")
	for _, absent := range []string{`[{"op":"replace","path":"/spec/values/users","value":null}]`, `[{"op":"remove","path":"/spec/values"}]`} {
		patchRelease(t, ns, "null-orders", absent)
	}
	never(t, "the Secret goes or changes", func() bool { return !assert.ObjectsAreEqual(before, secret(t, ns, before.Name)) })
	wait.True(t, func() bool { return len(events(t, ns, "AccountUndeclared")) == 1 }, "an Event")
	install(t, ns, "Null")
	awaitNoSecret(t, ns, before.Name)
	wait.True(t, func() bool {
		told := events(t, ns, "AccountRemoved")
		return len(told) == 1 && strings.Contains(told[0].Message, before.Name)
	}, "an Event that names it")
}
