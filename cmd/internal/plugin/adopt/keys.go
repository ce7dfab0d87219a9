package adopt

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
)

const (
	usernameKey = corev1.BasicAuthUsernameKey
	passwordKey = corev1.BasicAuthPasswordKey
)

func dataOf(secret *corev1.Secret) map[string][]byte {
	if secret == nil {
		return nil
	}
	return secret.Data
}

func holdsLogin(secret *corev1.Secret) bool { return len(dataOf(secret)[passwordKey]) > 0 }

// sourceKeys returns each key that the clients read now, with another login in place of the owner's.
func (p *Plan) sourceKeys(next consumer.Login) consumer.Keys {
	return rewrittenKeys(p.state.source, p.state.ownerLogin(), next)
}

// rewrittenKeys returns every key of a Secret, including those that it declares unrelated.
func rewrittenKeys(secret *corev1.Secret, old, next consumer.Login) consumer.Keys {
	keys := rulesOf(secret).Rewrite(consumer.DataOf(secret), old, next)
	for name, value := range secret.Data {
		if _, related := keys[name]; !related {
			keys[name] = consumer.Key{Value: value}
		}
	}
	return keys
}

func rulesOf(secret *corev1.Secret) consumer.Rules {
	return consumer.Rules{Annotations: secret.Annotations}
}

// placeholderLogin stands for the login of a Secret that has none yet.
var placeholderLogin = consumer.Login{Username: "username", Password: "password"}

// missingKeys returns the keys that only the owner's Secret has, with the target's login in place of the owner's. It omits
// those that cannot be rewritten, and names them.
func (p *Plan) missingKeys(target consumer.Data) (missing map[string][]byte, uncertain []string) {
	missing = map[string][]byte{}
	next := target.Login()
	if next.Password == "" {
		next = placeholderLogin
	}
	keys := p.sourceKeys(next)
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		switch _, exists := target[name]; {
		case exists, consumer.IsStandardKey(name):
		case keys[name].Uncertain:
			uncertain = append(uncertain, name)
		default:
			missing[name] = keys[name].Value
		}
	}
	return missing, uncertain
}

// planKeys leaves a Secret that already rotates alone until a client needs more keys, because the image of 0.5.0 refuses them.
func (p *Plan) planKeys() {
	old, target := p.oldSecret(), dataOf(p.state.target)
	missing, uncertain := p.missingKeys(target)
	for _, key := range uncertain {
		p.note("the key %q of secret/%s is not copied, because it may hold the login and cannot be rewritten", key, old)
	}
	sourceKeys := p.sourceKeys(placeholderLogin)
	for _, key := range slices.Sorted(maps.Keys(missing)) {
		if sourceKeys[key].Word {
			p.note("the key %q of secret/%s has a word that equals the owner's name, and that word is copied unchanged", key, old)
		}
	}
	needed := slices.ContainsFunc(p.clients, func(c client) bool {
		return c.reads(old) || slices.ContainsFunc(c.keys(p.Secret), func(key string) bool { return missing[key] != nil })
	})
	rotates := p.cronJob() != nil && len(target) > 2
	if copyWasDeleted := p.TargetNamespace != "" && p.state.source == p.state.owner; copyWasDeleted && p.cronJob() != nil {
		rotates = true // the owner's Secret may have keys that the copy never had
	}
	if len(missing) > 0 && (needed || !rotates) {
		if installed := p.state.mintServer; installed.IsBefore(rewritesKeysSince) {
			p.obstacle("the CronJob would run %s, which cannot rotate the copied keys: upgrade mintlog first, or use the plugin of that version", installed.Image())
		}
		p.add(Step{action: copyKeys}, "Copy the other keys of secret/%s, with the new login: %s", old, strings.Join(slices.Sorted(maps.Keys(missing)), ", "))
	}
}

func (a *Adopter) copyKeys(ctx context.Context, p *Plan) error {
	secrets := a.typed.CoreV1().Secrets(a.clientNamespace())
	target, err := secrets.Get(ctx, a.Secret, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if !holdsLogin(target) {
		return fmt.Errorf("secret/%s has lost its login", a.Secret)
	}
	missing, _ := p.missingKeys(target.Data)
	maps.Copy(target.Data, missing)
	_, err = secrets.Update(ctx, target, metav1.UpdateOptions{FieldManager: fieldManager})
	return err
}

// plannedKeys returns what each key of the new Secret holds once the plan is applied.
func (p *Plan) plannedKeys() consumer.Keys {
	keys := p.sourceKeys(placeholderLogin)
	if target := p.state.target; target != nil {
		maps.Copy(keys, rewrittenKeys(target, consumer.Data(target.Data).Login(), placeholderLogin))
	}
	keys[usernameKey], keys[passwordKey] = consumer.Key{Username: true}, consumer.Key{Password: true}
	return keys
}

// checkKeys returns the reasons why a client could not log in with the new Secret.
func (p *Plan) checkKeys(c client) (problems []string) {
	old := p.oldSecret()
	_, uncertain := p.missingKeys(dataOf(p.state.target))
	for _, key := range uncertain {
		if slices.Contains(c.keys(old, p.Secret), key) || slices.Contains(c.keys(old), consumer.AllKeys) {
			problems = append(problems, fmt.Sprintf("it reads the key %q, which cannot be rewritten with certainty: %s", key, consumer.UncertainKeyRemedy))
		}
	}
	for _, container := range p.plannedKeys().Usage(c.readsOf(old, p.Secret)).Unpaired {
		problems = append(problems, fmt.Sprintf("the container %s must read both username and password, because both change", container))
	}
	return problems
}

// isForeign reports whether the target Secret exists for another purpose. A run of 0.5.0 may have left the address in it.
func (p *Plan) isForeign() bool {
	target, source, credentials := p.state.target, p.state.source, p.credentials()
	if target == nil {
		return false
	}
	if record := target.Annotations[annotation.Switch]; record != "" {
		if cmp.Or(annotation.SwitchedNamespace(record), p.clientNamespace()) != p.Namespace {
			return true
		}
		named := annotation.SwitchedCredentials(record)
		return len(named) == 0 || slices.ContainsFunc(named, func(name string) bool { return !slices.Contains(credentials[:], name) })
	}
	sourceKeys := p.sourceKeys(placeholderLogin)
	for key, value := range target.Data {
		if string(value) != string(source.Data[key]) || sourceKeys[key].HoldsLogin() {
			return true
		}
	}
	return false
}
