package kms

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/mint/kms/wire"
)

const (
	namespaceWord = "{namespace}"
	anyNamespace  = "*"
	rootPath      = "/"
)

// CheckScope returns an error unless scope gives every namespace a path of its own.
func CheckScope(scope string) error {
	if !strings.Contains(scope, namespaceWord) || !strings.HasPrefix(scope, "/") || !isPath(scope) {
		return fmt.Errorf("must be an absolute path that contains %s, such as /%[1]s", namespaceWord)
	}
	return nil
}

// CheckAllowedPath returns an error unless namespace and path form a valid entry of Options.AllowedPaths.
func CheckAllowedPath(namespace, path string) error {
	if namespace != anyNamespace && len(validation.IsDNS1123Label(namespace)) > 0 {
		return errors.New(`the namespace must be a namespace name or "*"`)
	}
	if !isPath(path) {
		return errors.New(`the path must be "/" or consist of non-empty segments other than "." and ".."`)
	}
	return nil
}

// scope is where the KMSSecret's values are stored. The KMS joins path, environment and name with slashes and does not
// isolate tenants, so paths are compared by whole segments and an environment is a single segment.
func (o *Operator) scope(k *KMSSecret) (wire.Scope, error) {
	for _, r := range []SecretReference{k.Spec.ManagedSecretReference.SecretReference, k.Spec.Authentication.UniversalAuth.CredentialsRef} {
		if r.SecretNamespace != "" && r.SecretNamespace != k.Namespace {
			return wire.Scope{}, because(reasonScopeNotAllowed, "A KMSSecret can use Secrets in its own namespace only.\nRemove secretNamespace.")
		}
	}
	allowed := slices.Concat([]string{o.Scope}, o.AllowedPaths[k.Namespace], o.AllowedPaths[anyNamespace])
	for i := range allowed {
		allowed[i] = strings.ReplaceAll(allowed[i], namespaceWord, k.Namespace)
	}
	asked := k.Spec.Authentication.UniversalAuth.SecretsScope
	scope := wire.Scope{Path: cmp.Or(asked.SecretsPath, allowed[0]), Env: cmp.Or(asked.EnvSlug, "default")}
	// No valid path begins with "//", so allowing the root does not allow every tenant's path.
	covers := func(path string) bool { return scope.Path == path || strings.HasPrefix(scope.Path, path+"/") }
	switch {
	case !isSegment(scope.Env):
		return scope, because(reasonScopeNotAllowed, "The environment %q is invalid.\nenvSlug must be a name without slashes, other than \".\" and \"..\".", scope.Env)
	case !isPath(scope.Path):
		return scope, because(reasonScopeNotAllowed, "The path %q is invalid.\nsecretsPath must not end with a slash or have an empty, \".\" or \"..\" segment.", scope.Path)
	case !slices.ContainsFunc(allowed, covers):
		return scope, because(reasonScopeNotAllowed, "This namespace may not read the path %q. Its allowed paths are: %s.\n"+
			"Change secretsPath, or ask a platform administrator to add the path to kms.allowedPaths.", scope.Path, strings.Join(allowed, ", "))
	}
	return scope, nil
}

func isPath(path string) bool {
	segments := strings.Split(strings.TrimPrefix(path, "/"), "/")
	return path == rootPath || !slices.ContainsFunc(segments, func(s string) bool { return !isSegment(s) })
}

func isSegment(s string) bool {
	return s != "" && s != "." && s != ".." && !strings.Contains(s, "/") && !strings.ContainsFunc(s, unicode.IsControl)
}
