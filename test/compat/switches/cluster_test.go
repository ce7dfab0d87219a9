package switches

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const namespace = sandbox.TenantAcme

// The Role has the verbs of 0.5.0's example CronJob, so a switch that needs another permission fails.
const accounts = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: rotation}
rules:
  - {apiGroups: [credentials.cozystack.io], resources: [credentials], verbs: [get]}
  - {apiGroups: [credentials.cozystack.io], resources: [credentials/mint, credentials/revoke], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, update]}
  - {apiGroups: [apps], resources: [deployments], verbs: [get, patch]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: rotation}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: rotation}
subjects: [{kind: ServiceAccount, name: rotation}]
`

// A cluster is a real kube-apiserver and mint server. Its database accepts the password whose hash an account Secret holds.
type cluster struct {
	*sandbox.Sandbox
	kube kubernetes.Interface
	runs atomic.Int64
}

func openCluster(t *testing.T) *cluster {
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true}) // it would compete with the simulated rollouts
	require.NoError(t, s.InstallDefinition(t.Context(), "DB", map[string]any{
		"format": map[string]any{"name": "sha256"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	require.NoError(t, s.ApplyManifest(t.Context(), namespace, []byte(accounts)))
	_, err := s.Serve(t.Context())
	require.NoError(t, err)
	require.NoError(t, s.AwaitFirstSight(t.Context(), "DB"))
	return &cluster{Sandbox: s, kube: s.Kubernetes(sandbox.ClusterAdmin, 0)}
}

// A trial is one program's run of a scenario. Its AccountSet, Secret and Deployment have the same name.
type trial struct {
	*cluster
	*setup
	name, program string

	first     login // in the Secret before the run
	original  keys  // of the Secret
	pod       string
	podsKeys  keys // what the running pod read when it started
	otherKeys keys // that hold no part of the login
}

// run returns an error only if the scenario could not be played.
func (c *cluster) run(ctx context.Context, s scenario, program string) (outcome, error) {
	name := fmt.Sprint("shop", c.runs.Add(1))
	t := &trial{cluster: c, setup: s.setup(name), name: name, program: program}
	for _, step := range []func(context.Context) error{t.createLogin, t.fillSecret, t.deploy} {
		if err := step(ctx); err != nil {
			return outcome{}, err
		}
	}
	// A switch cannot order events within one second, and --if-older=1s must be due.
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(2 * time.Second)))

	flags := slices.Clone(t.flags)
	for _, workload := range t.restart {
		flags = append(flags, "--restart="+workload)
	}
	stopRollouts := t.followRollouts(ctx)
	result, err := t.runSwitch(ctx, flags...)
	if err := errors.Join(err, stopRollouts()); err != nil {
		return result, err
	}
	if err := t.inspect(ctx, &result); err != nil {
		return result, err
	}
	return result, t.stopPod(ctx, t.pod) // every later switch would list it
}

func (t *trial) runSwitch(ctx context.Context, flags ...string) (outcome, error) {
	command := exec.CommandContext(ctx, t.program, "switch", t.name+".blue", t.name+".green", "--to-secret="+t.name,
		"--settle=1ms", "--timeout=2m", "--namespace="+namespace, "--as=system:serviceaccount:"+namespace+":rotation")
	command.Args = append(command.Args, flags...)
	command.Env = t.Environment(sandbox.ClusterAdmin)
	output, err := command.CombinedOutput()
	if command.ProcessState == nil {
		return outcome{}, err
	}
	return outcome{exitCode: command.ProcessState.ExitCode(), output: string(output)}, nil
}

// createLogin creates the accounts, the empty Secret and the first login.
func (t *trial) createLogin(ctx context.Context) error {
	if _, err := t.ApplyAccountSet(ctx, namespace, "DB", t.name, "blue", "green"); err != nil {
		return err
	}
	if err := t.createSecret(ctx, t.name, nil); err != nil {
		return err
	}
	if t.olderLogin != (login{}) {
		t.first = t.olderLogin
		return nil
	}
	if t.filledByHand {
		minted, err := t.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: t.name + ".blue/mint"})
		t.first = login{"blue", minted.Password}
		return err
	}
	result, err := t.runSwitch(ctx)
	if err != nil {
		return err
	}
	written, err := t.readSecret(ctx, t.name)
	if err != nil {
		return err
	}
	if result.exitCode != 0 || written["username"] != "blue" {
		return fmt.Errorf("the first switch did not publish blue: %s", result)
	}
	t.first = login{written["username"], written["password"]}
	return nil
}

func (t *trial) fillSecret(ctx context.Context) error {
	t.otherKeys = keys{}
	for _, fill := range t.unrelated {
		maps.Copy(t.otherKeys, fill(t.first))
	}
	t.original = maps.Clone(t.otherKeys)
	for _, c := range t.clients() {
		maps.Copy(t.original, c.keys(t.first))
	}
	secrets := t.kube.CoreV1().Secrets(namespace)
	secret, err := secrets.Get(ctx, t.name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	secret.Data = t.original.data()
	secret.Labels, secret.OwnerReferences = t.metadata.Labels, t.metadata.OwnerReferences
	for name, value := range t.metadata.Annotations {
		metav1.SetMetaDataAnnotation(&secret.ObjectMeta, name, value)
	}
	if _, err := secrets.Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		return err
	}
	if t.access == viaCopy {
		return t.createSecret(ctx, t.clientsSecret(), t.original)
	}
	return nil
}

func (k keys) data() map[string][]byte {
	data := map[string][]byte{}
	for key, value := range k {
		data[key] = []byte(value)
	}
	return data
}

func (t *trial) createSecret(ctx context.Context, name string, content keys) error {
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: content.data()}
	_, err := t.kube.CoreV1().Secrets(namespace).Create(ctx, secret, metav1.CreateOptions{})
	return err
}

func (c *cluster) readSecret(ctx context.Context, name string) (keys, error) {
	secret, err := c.kube.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	content := keys{}
	for key, value := range secret.Data {
		content[key] = string(value)
	}
	return content, nil
}

// database returns whether a login works. The login that predates mintlog always does.
func (t *trial) database(ctx context.Context) (accepts func(login) bool, err error) {
	hashes := map[string]string{}
	for _, username := range []string{"blue", "green"} {
		account, err := t.readSecret(ctx, t.name+"."+username+".account")
		if err != nil {
			return nil, err
		}
		hashes[username] = account["password"]
	}
	return func(l login) bool {
		if l.username == "app" {
			return l == t.olderLogin
		}
		return hashes[l.username] == fmt.Sprintf("%x", sha256.Sum256([]byte(l.password)))
	}, nil
}

// clientsWithout returns the clients that get an unwanted login from the keys.
func (t *trial) clientsWithout(wanted func(login) bool, secret keys) []string {
	environment := maps.Clone(secret)
	environment[ownUsername] = t.first.username
	var names []string
	for _, c := range t.clients() {
		if slices.ContainsFunc(c.logins(environment), func(l login) bool { return !wanted(l) }) {
			names = append(names, c.name)
		}
	}
	return names
}

func (t *trial) inspect(ctx context.Context, result *outcome) error {
	accepts, err := t.database(ctx)
	if err != nil {
		return err
	}
	target, err := t.readSecret(ctx, t.name)
	if err != nil {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(t.otherKeys)) {
		if target[key] != t.otherKeys[key] {
			result.changedKeys = append(result.changedKeys, key)
		}
	}
	nextPodsKeys := target
	if t.isSynced || t.access == viaCopy {
		nextPodsKeys = t.original
	}
	result.revoked = !accepts(t.first)
	result.lockedOut = t.clientsWithout(accepts, t.podsKeys)
	result.leftBehind = t.clientsWithout(func(l login) bool { return l != t.first && accepts(l) }, nextPodsKeys)
	return nil
}
