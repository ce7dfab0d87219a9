package doctor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/policyprobe"
)

func (d *Doctor) readPolicies(ctx context.Context, c *cluster) error {
	client := d.client.AdmissionregistrationV1()
	bindings, err := client.ValidatingAdmissionPolicyBindings().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	policies, err := client.ValidatingAdmissionPolicies().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	c.policies, c.bound = map[string]*admissionv1.ValidatingAdmissionPolicy{}, map[string]bool{}
	for i := range policies.Items {
		c.policies[policies.Items[i].Name] = &policies.Items[i]
	}
	for _, b := range bindings.Items {
		c.bound[b.Spec.PolicyName] = c.bound[b.Spec.PolicyName] || slices.Contains(b.Spec.ValidationActions, admissionv1.Deny)
	}
	return nil
}

// lookAtPolicies sends, as the accounts role, the dry runs that it sends itself at its start.
func (d *Doctor) lookAtPolicies(ctx context.Context, c *cluster) []Finding {
	check, err := d.asAccounts(ctx)
	var findings []Finding
	if err != nil {
		findings = append(findings, warn("run doctor as a user who can impersonate the ServiceAccounts of "+d.Identities.Namespace,
			"policy enforcement was not tested: %s", words(err)))
	}
	for _, name := range policyprobe.All() {
		finding := c.judgePolicy(name)
		if finding.Verdict == OK && check != nil {
			finding = judgeTry(name, check.Try(ctx, name))
		}
		findings = append(findings, finding)
	}
	if c.the(listReleases) == nil && c.hasAccountSetCRD {
		findings = append(findings, c.judgePolicy("mintlog-accountsets"))
	}
	return findings
}

const installPolicies = "apply mintlog's chart again, which includes the policy and its binding"

func (c *cluster) judgePolicy(name string) Finding {
	policy := c.policies[name]
	switch {
	case policy == nil:
		return fail(installPolicies, "there is no ValidatingAdmissionPolicy %s: RBAC alone does not prevent forged writes", name)
	case !c.bound[name]:
		return fail(installPolicies, "%s is not bound: there is no ValidatingAdmissionPolicyBinding for it that denies", name)
	case policy.Status.TypeChecking != nil && len(policy.Status.TypeChecking.ExpressionWarnings) > 0:
		return fail(installPolicies+"; it may not support this Kubernetes version", "%s does not compile at %s: a policy that does not compile enforces nothing", name, policy.Status.TypeChecking.ExpressionWarnings[0].FieldRef)
	}
	return good("%s exists and is bound", name)
}

func judgeTry(name string, err error) Finding {
	switch {
	case errors.Is(err, policyprobe.ErrOpen):
		return fail("check that the policy was rendered for this namespace and these ServiceAccounts; then "+installPolicies, "%s is not in force: %s", name, err)
	case err != nil:
		return warn("run doctor again", "enforcement of %s could not be tested: %s", name, words(err))
	}
	return good("%s is bound and denied the test write", name)
}

// asAccounts tries policies as the accounts role. The own group of whoever looks may break the glass.
func (d *Doctor) asAccounts(ctx context.Context) (*policyprobe.Check, error) {
	review, err := d.client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, &authorizationv1.SelfSubjectAccessReview{
		Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &authorizationv1.ResourceAttributes{
			Verb: "impersonate", Resource: "serviceaccounts", Namespace: d.Identities.Namespace, Name: d.Identities.Accounts,
		}},
	}, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	if !review.Status.Allowed {
		return nil, fmt.Errorf("missing permission to impersonate serviceaccounts in namespace %s", d.Identities.Namespace)
	}
	config := rest.CopyConfig(d.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: fmt.Sprintf("system:serviceaccount:%s:%s", d.Identities.Namespace, d.Identities.Accounts)}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	return policyprobe.New(policyprobe.Options{
		Client: client, Namespace: d.Identities.Namespace, Part: d.Identities.Accounts, Policies: policyprobe.All(),
		Log: slog.New(slog.DiscardHandler),
	}), nil
}
