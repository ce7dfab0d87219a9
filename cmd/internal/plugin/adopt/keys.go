package adopt

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

const (
	usernameKey = corev1.BasicAuthUsernameKey
	passwordKey = corev1.BasicAuthPasswordKey
)

// allKeys stands for the keys of a reference that names none.
const allKeys = "*"

func dataOf(secret *corev1.Secret) map[string][]byte {
	if secret == nil {
		return nil
	}
	return secret.Data
}

func holdsLogin(secret *corev1.Secret) bool { return len(dataOf(secret)[passwordKey]) > 0 }

// missingKeys returns the keys that only the owner's Secret has, with the target's login in place of the owner's. It omits
// those that cannot be rewritten, and names them.
func missingKeys(source, target map[string][]byte) (missing map[string][]byte, uncertain []string) {
	missing = map[string][]byte{}
	for _, key := range slices.Sorted(maps.Keys(source)) {
		if _, exists := target[key]; exists || key == usernameKey || key == passwordKey {
			continue
		}
		if value, content := annotation.LoginOf(source).Replace(source, key, annotation.LoginOf(target)); content == annotation.KeyUncertain {
			uncertain = append(uncertain, key)
		} else {
			missing[key] = value
		}
	}
	return missing, uncertain
}

// planKeys leaves a Secret that already rotates alone until a client needs more keys, because the image of 0.5.0 refuses them.
func (p *Plan) planKeys() {
	old, target := p.cluster.ownerSecret, dataOf(p.state.target)
	missing, uncertain := missingKeys(p.state.source.Data, target)
	for _, key := range uncertain {
		p.note("the key %q of secret/%s is not copied, because it may hold the login and cannot be rewritten", key, old)
	}
	needed := slices.ContainsFunc(p.clients, func(c client) bool {
		return c.reads(old) || slices.ContainsFunc(c.keys(p.Secret), func(key string) bool { return missing[key] != nil })
	})
	rotates := p.cronJob() != nil && len(target) > 2
	if len(missing) > 0 && (needed || !rotates) {
		if image := p.state.installation.pod.Containers[0].Image; strings.Contains(image, ":0.5.") {
			p.obstacle("the CronJob would run %s, which cannot rotate the copied keys: upgrade mintlog first, or use the plugin of that version", image)
		}
		p.add(Step{action: copyKeys}, "Copy the other keys of secret/%s, with the new login: %s", old, strings.Join(slices.Sorted(maps.Keys(missing)), ", "))
	}
}

func (a *Adopter) copyKeys(ctx context.Context, source *corev1.Secret) error {
	secrets := a.typed.CoreV1().Secrets(a.Namespace)
	target, err := secrets.Get(ctx, a.Secret, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if !holdsLogin(target) {
		return fmt.Errorf("secret/%s has lost its login", a.Secret)
	}
	missing, _ := missingKeys(source.Data, target.Data)
	maps.Copy(target.Data, missing)
	_, err = secrets.Update(ctx, target, metav1.UpdateOptions{FieldManager: fieldManager})
	return err
}

// content returns what a key of the new Secret holds once the plan is applied.
func (p *Plan) content(key string) annotation.KeyContent {
	data := dataOf(p.state.target)
	if key == allKeys {
		return annotation.KeyConnection
	}
	if data[key] == nil {
		data = p.state.source.Data
	}
	return annotation.LoginOf(data).Find(data, key)
}

// checkKeys returns the reasons why a client could not log in with the new Secret.
func (p *Plan) checkKeys(c client) (problems []string) {
	old := p.cluster.ownerSecret
	_, uncertain := missingKeys(p.state.source.Data, dataOf(p.state.target))
	for _, key := range uncertain {
		if slices.Contains(c.keys(old, p.Secret), key) || slices.Contains(c.keys(old), allKeys) {
			problems = append(problems, fmt.Sprintf("it reads the key %q, which cannot be rewritten with certainty: %s", key, annotation.UncertainKeyRemedy))
		}
	}
	for _, container := range c.containers {
		reads := map[annotation.KeyContent]bool{}
		for _, key := range c.containerKeys(container.Name, old, p.Secret) {
			reads[p.content(key)] = true
			if key == allKeys {
				reads[annotation.KeyUsername], reads[annotation.KeyPassword] = true, true
			}
		}
		if reads[annotation.KeyUsername] != reads[annotation.KeyPassword] {
			problems = append(problems, fmt.Sprintf("the container %s must read both username and password, because both change", container.Name))
		}
	}
	return problems
}

// isForeign reports whether the target Secret exists for another purpose. A run of 0.5.0 may have left the address in it.
func isForeign(target, source *corev1.Secret, credentials [2]string) bool {
	if target == nil {
		return false
	}
	if record := target.Annotations[annotation.Switch]; record != "" {
		named := annotation.SwitchedCredentials(record)
		return len(named) == 0 || slices.ContainsFunc(named, func(name string) bool { return !slices.Contains(credentials[:], name) })
	}
	for key, value := range target.Data {
		if string(value) != string(source.Data[key]) || annotation.LoginOf(source.Data).Find(source.Data, key) != annotation.KeyUnrelated {
			return true
		}
	}
	return false
}
