package plugin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/metadata"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

// targetLookupTimeout keeps a warning from delaying an urgent revoke.
const targetLookupTimeout = 3 * time.Second

// warnOfClients warns of a declared rotation, or else of pods that have the password. podsOnly saves the read of the
// credential, for a caller who has read it or cannot stop any more.
func (c *client) warnOfClients(ctx context.Context, t terminal, a call, podsOnly bool) {
	ctx, cancel := context.WithTimeout(ctx, targetLookupTimeout)
	defer cancel()
	if !podsOnly {
		if current, err := c.typed.Get(ctx, a.credential); err == nil && hasRotation(current) {
			warnOfRotation(t, a, current)
			return
		}
	}
	c.warnOfTargets(ctx, t, a)
}

// warnOfTargets warns if a switch has given the current password to pods. It is silent if the caller may not find out.
//
// It asks the pods and not the Secrets, because the audit log would record a list of Secrets as a read of all their values.
func (c *client) warnOfTargets(ctx context.Context, t terminal, a call) {
	objects, err := metadata.NewForConfig(c.config)
	if err != nil {
		return
	}
	running := metav1.ListOptions{FieldSelector: "status.phase!=Succeeded,status.phase!=Failed"}
	pods, err := objects.Resource(corev1.SchemeGroupVersion.WithResource("pods")).Namespace(c.namespace).List(ctx, running)
	if err != nil {
		return
	}
	tokens := map[string][]string{} // by Secret
	for _, pod := range pods.Items {
		for key, token := range pod.Annotations {
			if secret, found := strings.CutPrefix(key, annotation.RestartPrefix); found {
				tokens[secret] = append(tokens[secret], token)
			}
		}
	}
	if len(tokens) == 0 {
		return
	}
	current, err := c.typed.Get(ctx, a.credential)
	if err != nil || len(current.Status.History) == 0 {
		return
	}
	holds := func(token string) bool { return annotation.RestartedFor(token, current.Status.History[0].ID) }
	for _, secret := range slices.Sorted(maps.Keys(tokens)) {
		if slices.ContainsFunc(tokens[secret], holds) {
			t.say("Warning: pods have this password of %s from secret/%s, and a %s locks them out. Use switch instead, with --leaked if it has leaked.",
				printable.Name(a.credential), printable.Name(secret), a.subresource)
		}
	}
}

// refuseSwitched fails if a target Secret names the credential, or if that cannot be ruled out.
func (c *client) refuseSwitched(ctx context.Context, a call) error {
	if current, err := c.typed.Get(ctx, a.credential); err == nil && hasRotation(current) && targetOf(current).IsRemote() {
		return c.switchedFailure(a, current.Status.Rotation.Credentials, targetOf(current))
	}
	objects, err := metadata.NewForConfig(c.config)
	if err != nil {
		return err
	}
	secrets, err := objects.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(c.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return &failure{
			err: fmt.Errorf("--unless-switched: listing Secrets: %w", err), code: c.call("").failed(err).code,
			hint: "Nothing was changed. If no switch rotates this login, omit the flag.",
		}
	}
	for _, secret := range secrets.Items {
		record := secret.Annotations[annotation.Switch]
		logins := annotation.SwitchedCredentials(record)
		if annotation.SwitchedNamespace(record) == "" && slices.Contains(logins, a.credential) {
			return c.switchedFailure(a, logins, targetref.Ref{Name: secret.Name})
		}
	}
	return nil
}

func (c *client) switchedFailure(a call, logins []string, target targetref.Ref) error {
	other := "OTHER_LOGIN"
	if i := slices.IndexFunc(logins, func(name string) bool { return name != a.credential && isCredentialName(name) }); i >= 0 {
		other = logins[i]
	}
	words := slices.Concat([]string{"kubectl", "credentials", "switch", a.credential, other}, target.Flags(), []string{"-n", c.namespace, "--leaked", a.credential})
	return &failure{
		err: fmt.Errorf("a switch rotates %s in %s", printable.Name(a.credential), target.Describe()), code: exitConflict,
		hint: "Nothing was changed. To replace the password without an outage, run: " + cli.Suggest(nil, words...) + c.clusterFlags,
	}
}

// isCredentialName guards a suggested command. Anyone who can write a Secret chooses the names in its annotation, and could
// otherwise add a flag such as --server.
func isCredentialName(name string) bool {
	release, user, hasUser := accountsecret.SplitCredential(name)
	_, err := accountsecret.Name(release, user)
	return hasUser && err == nil
}
