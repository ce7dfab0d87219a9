package chart

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

func TestOfflineRendersAreIdenticalAndHaveNoForeignCRD(t *testing.T) {
	for name, values := range shapes(t) {
		first := string(render(t, "--values", values))
		require.True(t, first == string(render(t, "--values", values)), "%s: two renders differ", name)
		require.Equal(t, 1, strings.Count(first, "kind: CustomResourceDefinition"), "%s: only AccountSet", name)
	}
	stubs := []string{"--show-only", "templates/crds.yaml", "--set", "crds.helmReleases=true,crds.applicationDefinitions=true"}
	require.Equal(t, 3, strings.Count(string(render(t, stubs...)), "Prune=false,Delete=false"))
	require.Equal(t, 3, strings.Count(string(render(t, stubs...)), "compare-options: IgnoreExtraneous"))
	withOwners := render(t, append(stubs, "--api-versions", "source.toolkit.fluxcd.io/v1,apps.cozystack.io/v1alpha1")...)
	require.Equal(t, 1, strings.Count(string(withOwners), "kind: CustomResourceDefinition"))
	_, err := tryRender(t, "--set", "definitions.postgres=true", "--api-versions", "apps.cozystack.io/v1alpha1")
	require.ErrorContains(t, err, "must be false on Cozystack")
}

func TestPodCustomizationReachesEveryComponent(t *testing.T) {
	for _, shape := range []string{"small", "webhook"} {
		text := render(t, "--values", shapes(t)[shape], "--set", "kms.enabled=true,kms.host=kms:1,podLabels.team=db,extraArgs={--log-level=warn}",
			"--set", `podLabels.app\.kubernetes\.io/name=overridden`, "--set-json", `extraEnv=[{"name":"A","value":"b"}],affinity={"nodeAffinity":{}}`,
			"--set-json", `extraVolumes=[{"name":"x","emptyDir":{}}],extraVolumeMounts=[{"name":"x","mountPath":"/x"}]`)
		all := workloads(t, text)
		assert.GreaterOrEqual(t, strings.Count(string(text), "team: db"), len(all))
		assert.NotContains(t, string(text), "overridden")
		for _, w := range all {
			c := w.pod.Containers[0]
			assert.Equal(t, "--log-level=warn", c.Args[len(c.Args)-1], w.name)
			assert.Contains(t, c.Env, corev1.EnvVar{Name: "A", Value: "b"}, w.name)
			assert.Contains(t, c.VolumeMounts, corev1.VolumeMount{Name: "x", MountPath: "/x"}, w.name)
			assert.Equal(t, "x", w.pod.Volumes[len(w.pod.Volumes)-1].Name, w.name)
			assert.NotNil(t, w.pod.Affinity, w.name)
		}
	}
}

func TestValuesBecomeFlagsThatMintlogAccepts(t *testing.T) {
	for _, c := range []struct{ shape, workload, set, flags string }{
		{"small", "mintlog", "accounts.limits.perApplication=300,mint.attributionDeadline=10m,mint.frontProxyNames={a,b},ingest.files.format=cri",
			"--accounts-per-application=300 --attribution-deadline=10m --front-proxy-names=a,b --audit-log-format=cri"},
		{"small-webhook", "mintlog", "victorialogs.tenant=7,victorialogs.basicAuthSecret=s,archiver.keySecret=k,ingest.webhook.format=aks",
			"--victorialogs-tenant=7 --victorialogs-password-file=/etc/mintlog/victorialogs/password --key-file=/etc/mintlog/archive/key --webhook-format=aks"},
		{"webhook", "mintlog-archiver", "victorialogs.tenant=7:1,victorialogs.bearerTokenSecret=s,stream.domain=hub,stream.credentials.archiver=c",
			"--victorialogs-tenant=7:1 --victorialogs-bearer-token-file=/etc/mintlog/victorialogs/token --nats-domain=hub --nats-credentials=/etc/mintlog/nats/creds"},
		{"webhook", "mintlog-archiver", "victorialogs.insertUrl=http://vlinsert:9481,mint.attributionDeadline=15m",
			"--victorialogs-insert-url=http://vlinsert:9481 --attribution-deadline=15m"},
		{"webhook", "mintlog-accounts", "accounts.limits.perNamespace=5000,accounts.extraArgs={--log-level=debug}", "--accounts-per-namespace=5000 --log-level=debug"},
		{"webhook", "mintlog-ingest", "ingest.webhook.format=cloudwatch", "--format=cloudwatch"},
		{"webhook", "mintlog-ingest", "ingest.source=cloudwatch,ingest.cloudwatch.cluster=shop", "cloudwatch --cluster=shop"},
		{"small", "mintlog", "ingest.source=cloudwatch,ingest.cloudwatch.cluster=shop", "--cloudwatch-cluster=shop"},
		{"webhook", "mintlog-projector", "ingest.source=disabled", "--no-audit-log"},
	} {
		values := shapes(t)[c.shape]
		all := workloads(t, render(t, "--values", values, "--set", c.set))
		pod := all[slices.Index(names(all), c.workload)].pod
		container := pod.Containers[0]
		assert.Subset(t, container.Args, strings.Fields(c.flags))
		// File flags must name existing files; one that is not on a mounted volume stays and fails below.
		for _, mount := range container.VolumeMounts {
			assert.True(t, mount.Name == "state" || slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name }), mount.Name)
			for i, argument := range container.Args {
				if flag, _, ok := strings.Cut(argument, "="+mount.MountPath+"/"); ok && mount.ReadOnly {
					container.Args[i] = flag + "=" + values
				}
			}
		}
		assert.NotContains(t, strings.Join(container.Args, " "), "=/etc/mintlog/")
		out, err := runOffline(t, "mintlog", append(container.Args, "--help")...)
		assert.NoError(t, err, out)
	}
}

func TestContradictoryValuesAreRejected(t *testing.T) {
	for set, message := range map[string]string{
		"shape=all": "/stream/url",
		"victorialogs.bearerTokenSecret=a,victorialogs.basicAuthSecret=b": "set only one of victorialogs",
		"stream.credentials.mint=a":                                       "set only one of stream.nkeys.mint",
	} {
		_, err := tryRender(t, "--values", shapes(t)["large"], "--set", set)
		require.ErrorContains(t, err, message)
	}
}

func TestCiliumEntitiesWithoutCIDRsOpenNoPortToEveryone(t *testing.T) {
	text := string(render(t, "--show-only", "templates/networkpolicies.yaml", "--set", "networkPolicies.enabled=true,networkPolicies.fromEntities={kube-apiserver}"))
	require.Equal(t, 2, strings.Count(text, `fromEntities: ["kube-apiserver"]`))
	require.NotContains(t, text, "- from:")
}
