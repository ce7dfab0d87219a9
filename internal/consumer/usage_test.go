package consumer

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func podSpec(t *testing.T, text string) *corev1.PodSpec {
	var spec corev1.PodSpec
	require.NoError(t, yaml.UnmarshalStrict([]byte(text), &spec))
	return &spec
}

// settingsOf resolves a pod that may read none of the objects that it references.
func settingsOf(t *testing.T, spec string) *Settings {
	return SettingsOf(&corev1.PodTemplateSpec{Spec: *podSpec(t, spec)}, func(Source) (Data, bool) { return nil, false })
}

func variableFrom(secret, key string) string {
	return fmt.Sprintf("{valueFrom: {secretKeyRef: {name: %s, key: %s}}}", secret, key)
}

func TestUsage(t *testing.T) {
	const volume, projected = "volumes: [{name: v, secret: {secretName: db}}]\n", "volumes: [{name: v, projected: {sources: [{secret: {name: db}}]}}]\n"
	const items = "volumes: [{name: v, secret: {secretName: db, items: [{key: password, path: db/p}, {key: username, path: u}, {key: host, path: h}]}}]\n"
	const mount = "containers: [{volumeMounts: [{name: v}]}]"
	keys := Keys{"username": {Username: true}, "password": {Password: true}, "uri": {Username: true, Password: true}, "host": {}}
	username, password, a := variableFrom("db", "username"), variableFrom("db", "password"), []string{"a"}
	pinned, mounted, onlyPassword := Usage{Pinned: true}, Usage{Mounted: true}, Usage{Pinned: true, OnlyPassword: a, Unpaired: a}
	for text, want := range map[string]Usage{
		"containers: [{env: [" + username + "," + password + "]}]":                                                          pinned,
		"containers: [{name: a, env: [" + password + "]}]":                                                                  onlyPassword,
		"containers: [{name: a, env: [" + password + "]}, {env: [" + username + "," + password + "]}]":                      onlyPassword,
		"containers: [{name: a, env: [" + username + "]}]":                                                                  {Pinned: true, Unpaired: a, OnlyUsername: a},
		"containers: [{name: a, env: [" + password + "," + variableFrom("db", "uri") + "]}]":                                {Pinned: true, Unpaired: a},
		"containers: [{env: [" + variableFrom("db", "uri") + "]}]":                                                          pinned,
		"containers: [{env: [" + variableFrom("db", "host") + "]}]":                                                         {OtherKeys: []string{"host"}},
		"containers: [{env: [" + variableFrom("other", "password") + "]}]":                                                  {},
		"containers: [{env: [" + variableFrom("db", "removed") + "]}]":                                                      pinned,
		"containers: [{env: [" + variableFrom("db", "absent, optional: true") + "]}]":                                       {OtherKeys: []string{"absent"}},
		"initContainers: [{envFrom: [{secretRef: {name: db}}]}]":                                                            pinned,
		"ephemeralContainers: [{envFrom: [{secretRef: {name: db}}]}]":                                                       pinned,
		"containers: [{envFrom: [{configMapRef: {name: db}}]}]":                                                             {},
		"volumes: [{name: v, secret: {secretName: db, optional: true}}]\n" + mount:                                          mounted,
		volume + "containers: [{name: a, volumeMounts: [{name: v, subPath: password}]}]":                                    onlyPassword,
		items + "containers: [{name: a, volumeMounts: [{name: v, subPath: db}]}]":                                           onlyPassword,
		projected + "containers: [{volumeMounts: [{name: v, subPathExpr: $(KEY)}]}]":                                        pinned,
		volume + "containers: [{name: a, env: [{name: K, value: password}], volumeMounts: [{name: v, subPathExpr: $(K)}]}]": onlyPassword,

		volume:            {},
		volume + mount:    mounted,
		projected + mount: mounted,
		items + mount:     {Mounted: true, OtherKeys: []string{"host"}},
	} {
		t.Run(text, func(t *testing.T) {
			assert.Equal(t, want, keys.Usage(ReadsBySecret(References(podSpec(t, text)))["db"]))
		})
	}
}

func TestMayHaveOtherLogin(t *testing.T) {
	for container, want := range map[string]bool{
		"{}":                                     false,
		"{envFrom: [{secretRef: {name: db}}]}":   false,
		"{envFrom: [{secretRef: {name: copy}}]}": true,
		"{env: [" + variableFrom("copy", "uri") + "]}":            true,
		"{env: [" + variableFrom("other", "API_TOKEN") + "]}":     false,
		"{env: [{name: PGHOST, value: db}]}":                      false,
		"{env: [{name: PGPASSWORD, value: secret}]}":              true,
		`{env: [{name: URL, value: "postgres://app:secret@db"}]}`: true,
	} {
		t.Run(container, func(t *testing.T) {
			assert.Equal(t, want, settingsOf(t, "containers: ["+container+"]").MayHaveOtherLogin("db", []string{"blue", "green"}))
		})
	}
}

func TestFixedUsernames(t *testing.T) {
	for variables, fixed := range map[string]bool{
		"{name: PGUSER, value: blue}":                                 true,
		`{name: URL, value: "postgres://blue:$(password)@db/orders"}`: true,
		"{name: PGUSER, value: $(username)}":                          false,
		"{name: COLOR, value: blue}":                                  false,
		"{name: SMTP_USER, value: blue}, {name: SMTP_PASSWORD, valueFrom: {secretKeyRef: {name: mail, key: password}}}": false,
	} {
		t.Run(variables, func(t *testing.T) {
			settings := settingsOf(t, "containers: [{env: ["+variables+"]}]")
			assert.Equal(t, fixed, len(settings.FixedUsernames("db", Rules{}, Login{Username: "blue"})) > 0)
		})
	}
}

func TestRollout(t *testing.T) {
	const deployment = "{kind: Deployment, metadata: {generation: 2}, spec: {replicas: 1}, status: {observedGeneration: %s}}"
	const exceeded = ", conditions: [{type: Progressing, reason: ProgressDeadlineExceeded}]"
	for status, want := range map[string]string{
		"2, replicas: 1, updatedReplicas: 1, availableReplicas: 1": "",
		"1, replicas: 1, updatedReplicas: 1, availableReplicas: 1": "the rollout has not started",
		"2, replicas: 2, updatedReplicas: 1, availableReplicas: 1": "the rollout is incomplete (1 desired, 1 updated, 1 available)",
		"2, replicas: 1, updatedReplicas: 1":                       "the rollout is incomplete (1 desired, 1 updated, 0 available)",
		"2, availableReplicas: 1":                                  "the rollout is incomplete (1 desired, 0 updated, 1 available)",
		"1" + exceeded:                                             "the rollout has not started",
		"2" + exceeded:                                             "the rollout exceeded its progress deadline",
	} {
		t.Run(status, func(t *testing.T) {
			var w Workload
			require.NoError(t, yaml.Unmarshal(fmt.Appendf(nil, deployment, status), &w))
			pending, failed := w.Rollout()
			assert.Equal(t, want, pending)
			assert.Equal(t, status == "2"+exceeded, failed)
		})
	}
}

func TestWriter(t *testing.T) {
	const externalSecret = `labels: {reconcile.external-secrets.io/managed: "true"}`
	merged := func(key string) string {
		return externalSecret + `, managedFields: [{manager: externalsecrets.external-secrets.io/a, fieldsV1: {"f:data": {"f:` + key + `": {}}}}]`
	}
	for metadata, want := range map[string]string{
		"": "",
		"ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: a}]":                              "",
		"ownerReferences: [{kind: SealedSecret, name: a, controller: true}]":                               "the SealedSecret a",
		"ownerReferences: [{apiVersion: secrets.hashicorp.com/v1beta1, kind: VaultStaticSecret, name: a}]": "",
		"labels: {app.kubernetes.io/managed-by: hashicorp-vso}":                                            "the Vault Secrets Operator",
		`labels: {secrets-store.csi.k8s.io/managed: "true"}`:                                               "the Secrets Store CSI driver",
		"annotations: {reconcile.external-secrets.io/data-hash: abc}":                                      "the External Secrets Operator",
		externalSecret:      "",
		merged("type"):      "",
		merged("password"):  "the External Secrets Operator",
		merged("API_TOKEN"): "",
	} {
		t.Run(metadata, func(t *testing.T) {
			secret := &corev1.Secret{Data: map[string][]byte{"username": []byte("blue"), "password": []byte("secret"), "API_TOKEN": []byte("t")}}
			require.NoError(t, yaml.UnmarshalStrict([]byte("{"+metadata+"}"), &secret.ObjectMeta))
			assert.Equal(t, want, Writer(secret))
		})
	}
}
