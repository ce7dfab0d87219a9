package adopt

import (
	"fmt"
	"regexp"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

// Manifests returns the plan's objects, followed by a Kustomize component with its patches. It omits the Secrets,
// which a GitOps tool must not manage.
func (p *Plan) Manifests() (string, error) {
	var documents, patches []any
	for _, step := range p.Steps {
		switch step.action {
		case grant:
			objects, err := p.grantObjects()
			if err != nil {
				return "", err
			}
			documents = append(documents, objects...)
		case create, merge:
			if step.object.GetKind() != "Secret" {
				documents = append(documents, step.object.Object)
			}
		case patch:
			operations, err := yaml.Marshal(guarded(step.operations))
			if err != nil {
				return "", err
			}
			kind := step.object.GroupVersionKind()
			target := map[string]string{"group": kind.Group, "kind": kind.Kind, "name": step.object.GetName()}
			if namespace := step.object.GetNamespace(); namespace == p.TargetNamespace && namespace != "" {
				target["namespace"] = namespace
			}
			patches = append(patches, map[string]any{"target": target, "patch": string(operations)})
		}
	}
	if len(patches) > 0 {
		documents = append(documents, map[string]any{"apiVersion": "kustomize.config.k8s.io/v1alpha1", "kind": "Component", "patches": patches})
	}
	var out strings.Builder
	for _, document := range documents {
		manifest, err := yaml.Marshal(document)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&out, "---\n%s", manifest)
	}
	return out.String(), nil
}

var listElement = regexp.MustCompile(`/(-|\d+)$`)

// guarded makes a patch fail if a field that it adds appears in Git later. Kustomize would replace that field silently.
func guarded(operations []operation) (all []operation) {
	for _, o := range operations {
		if o.Op == "add" && !listElement.MatchString(o.Path) {
			all = append(all, operation{"test", o.Path, nil})
		}
		all = append(all, o)
	}
	return all
}

func (p *Plan) grantObjects() (objects []any, err error) {
	secrets, err := namedaccess.SecretNames(p.accounts, accountsecret.Name)
	if err != nil {
		return nil, err
	}
	ids := p.state.identities
	subject := func(name string) rbacv1.Subject {
		return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: ids.Namespace, Name: name}
	}
	roles, bindings := namedaccess.Objects(p.Namespace, secrets, subject(ids.Mint), subject(ids.Accounts), subject(ids.Projector))
	for _, role := range roles {
		objects = append(objects, role)
	}
	for _, binding := range bindings {
		objects = append(objects, binding)
	}
	return objects, nil
}
