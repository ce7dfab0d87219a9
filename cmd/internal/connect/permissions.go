package connect

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

type permission = authorizationv1.ResourceAttributes

// MissingPermissions describes all that the caller lacks of the roles mintlog-auditor and mintlog-archive-access. It
// returns nothing if it cannot find out.
func (i *Installation) MissingPermissions(ctx context.Context) (missing []string) {
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	needed := []permission{
		{Verb: "get", Group: "apiregistration.k8s.io", Resource: "apiservices", Name: installation.APIService},
		{Verb: "get", Group: "apps", Resource: "deployments", Name: "mintlog-archiver", Namespace: i.Namespace},
		{Verb: "get", Group: "apps", Resource: "statefulsets", Name: "mintlog", Namespace: i.Namespace},
		{Verb: "get", Resource: "configmaps", Name: "mintlog-seals", Namespace: i.Namespace},
		{Verb: "list", Group: v1alpha1.GroupName, Resource: v1alpha1.CredentialResource},
	}
	if namespace := i.archiveNamespace(); namespace != "" {
		needed = append(needed,
			permission{Verb: "get", Resource: "services", Namespace: namespace},
			permission{Verb: "list", Resource: "pods", Namespace: namespace},
			permission{Verb: "create", Resource: "pods", Subresource: "portforward", Namespace: namespace})
	}
	for _, p := range needed {
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &p}}
		review, err := i.Client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		if err != nil {
			return nil
		}
		if !review.Status.Allowed {
			missing = append(missing, describePermission(p))
		}
	}
	return missing
}

// archiveNamespace returns "" unless the installation is known to use a Service.
func (i *Installation) archiveNamespace() string {
	address, err := url.Parse(i.ArchiveURL)
	if err != nil || address.Host == "" {
		return ""
	}
	name, _ := parseServiceName(address.Hostname(), i.Namespace)
	return name.namespace
}

func describePermission(p permission) string {
	text := strings.TrimSuffix(fmt.Sprintf("%s %s/%s%s", p.Verb, p.Resource, p.Subresource, p.Name), "/")
	if p.Namespace != "" {
		text += " in " + p.Namespace
	}
	return text
}
