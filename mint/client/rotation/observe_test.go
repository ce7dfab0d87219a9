package rotation

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

func observedPod(t *testing.T, text string) planner.Pod {
	var pod corev1.Pod
	require.NoError(t, yaml.UnmarshalStrict([]byte(text), &pod))
	return Options{Secret: "db"}.podOf(&pod, plainKeys)
}

func TestDeclaration(t *testing.T) {
	for secrets, want := range map[string]bool{"db": true, "cache, db": true, "reports-db": false, "db2,cache": false, "true": false, "": false} {
		pod := observedPod(t, fmt.Sprintf("metadata: {annotations: {%s: %q}}", annotation.KeepsNoLogin, secrets))
		assert.Equal(t, want, pod.Declared, secrets)
	}
}

func TestPodWithVariablesAndAMountMayReadAgain(t *testing.T) {
	pod := observedPod(t, `
metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  containers: [{envFrom: [{secretRef: {name: db}}], volumeMounts: [{name: v}]}]
  volumes: [{name: v, secret: {secretName: db}}]`)
	assert.Equal(t, planner.Pinned, pod.Access)
	assert.Zero(t, pod.LastRead)
}

func TestEditedPassword(t *testing.T) {
	secret := &corev1.Secret{}
	secret.Annotations = map[string]string{stateAnnotation: fmt.Sprintf(
		`{"version":1,"active":{"credential":"db.blue","username":"blue","id":"mint"},"digest":%q}`, digest("mint", []byte("minted")))}
	for password, want := range map[string]bool{"minted": false, "older": true, "": true} {
		secret.Data = map[string][]byte{"username": []byte("blue"), "password": []byte(password)}
		target, err := Options{}.targetOf(secret, &rollback{})
		require.NoError(t, err)
		assert.Equal(t, want, target.Modified, password)
	}
}
