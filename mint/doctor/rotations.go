package doctor

import (
	"context"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/informers"
)

// checkRotations reports the declared rotations that are overdue, and the schedules of adopt that nothing monitors.
func (d *Doctor) checkRotations(ctx context.Context, _ *cluster) (findings []Finding) {
	declared, logins := map[string]bool{}, map[string][]string{}
	for _, resource := range []schema.GroupVersionResource{informers.AccountSetResource, informers.ReleaseResource} {
		err := d.each(ctx, resource, metav1.ListOptions{}, func(m *metav1.PartialObjectMetadata) {
			rotations, err := annotation.ParseRotations(m.Annotations[annotation.Rotations])
			if err != nil {
				findings = append(findings, warn("correct the annotation", "the rotation of %s/%s is not monitored: %v", m.Namespace, m.Name, err))
			}
			for _, r := range rotations {
				declared[m.Namespace+"/"+m.Name], logins[m.Namespace] = true, append(logins[m.Namespace], r.Credentials...)
			}
		})
		if err != nil && !apierrors.IsNotFound(err) { // either CRD may be absent
			return []Finding{unseen(err, listReleases)}
		}
	}
	cronJobs, err := d.client.BatchV1().CronJobs(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		findings = append(findings, skipped("cannot list CronJobs to find undeclared or suspended rotations: "+words(err)))
		return append(findings, d.checkRotatedLogins(ctx, logins, nil)...)
	}
	var undeclared []string
	for _, c := range cronJobs.Items {
		if rotated, byAdopt := c.Labels[annotation.RotatesLabel]; byAdopt && !declared[c.Namespace+"/"+rotated] {
			undeclared = append(undeclared, c.Namespace+"/"+c.Name)
		}
	}
	if len(undeclared) > 0 {
		findings = append(findings, warn("run kubectl credentials adopt again for each", "rotation CronJobs whose failure would raise no alert: %s", some(undeclared)))
	}
	return append(findings, d.checkRotatedLogins(ctx, logins, suspendedRotations(cronJobs.Items, logins))...)
}

// suspendedRotations returns the suspended CronJobs that switch a declared login.
func suspendedRotations(cronJobs []batchv1.CronJob, loginsByNamespace map[string][]string) (names []string) {
	for _, c := range cronJobs {
		var arguments []string
		for _, container := range c.Spec.JobTemplate.Spec.Template.Spec.Containers {
			arguments = append(arguments, strings.Fields(strings.Join(slices.Concat(container.Command, container.Args), " "))...)
		}
		namesLogin := slices.ContainsFunc(loginsByNamespace[c.Namespace], func(login string) bool { return slices.Contains(arguments, login) })
		if ptr.Deref(c.Spec.Suspend, false) && namesLogin && slices.Contains(arguments, "switch") {
			names = append(names, c.Namespace+"/"+c.Name)
		}
	}
	return names
}

func (d *Doctor) checkRotatedLogins(ctx context.Context, byNamespace map[string][]string, suspended []string) (findings []Finding) {
	if len(byNamespace) == 0 {
		return []Finding{skipped("no rotation is declared")}
	}
	credentials, err := client.New(d.Config, metav1.NamespaceAll)
	var list *v1alpha1.CredentialList
	if err == nil {
		list, err = credentials.List(ctx, metav1.ListOptions{})
	}
	if err != nil {
		return []Finding{unseen(err, "list credentials."+v1alpha1.GroupName)}
	}
	var overdue, unknown, unapplied []string
	monitored := map[string]bool{}
	for _, c := range list.Items {
		if c.Spec.TargetSecret != "" && c.Status.Password.ChangedAt != nil {
			monitored[c.Namespace+"/"+c.Name] = true
		}
		if slices.ContainsFunc(c.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == v1alpha1.FindingRotationOverdue }) {
			overdue = append(overdue, c.Namespace+"/"+c.Name)
		}
		if engine := c.Status.Engine; c.Spec.TargetSecret != "" && engine != nil && engine.State == v1alpha1.EngineFailed {
			unapplied = append(unapplied, c.Namespace+"/"+c.Name)
		}
	}
	for namespace, names := range byNamespace {
		for _, name := range names {
			if !monitored[namespace+"/"+name] {
				unknown = append(unknown, namespace+"/"+name)
			}
		}
	}
	if len(overdue) > 0 {
		findings = append(findings, warn("read the log of the rotation's last Job (docs/guides/rotate-on-a-schedule.md#troubleshooting)", "rotation is more than two days late: %s", some(overdue)))
	}
	if len(unapplied) > 0 {
		findings = append(findings, warn("kubectl credentials history shows why", "the database has not taken the newest password of: %s", some(unapplied)))
	}
	if stopped := d.stoppedAppliers(ctx); len(stopped) > 0 {
		findings = append(findings, warn("check their pods and replicas (docs/reference/applier.md#status)", "no mint or revoke takes effect while these appliers do not run: %s", some(stopped)))
	}
	if len(suspended) > 0 {
		findings = append(findings, warn("set spec.suspend to false, or remove the declaration", "nothing rotates while these CronJobs are suspended: %s", some(suspended)))
	}
	if len(unknown) > 0 {
		findings = append(findings, warn("check that these credentials exist and are enrolled", "the mint server cannot tell whether these rotate: %s", some(unknown)))
	}
	if len(findings) == 0 {
		return []Finding{good("%s on schedule", counted(len(monitored), "login is", "logins are"))}
	}
	return findings
}

// stoppedAppliers returns none if the caller may not list Deployments.
func (d *Doctor) stoppedAppliers(ctx context.Context) (names []string) {
	appliers, err := d.client.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: annotation.AppliesLabel})
	if err != nil {
		return nil
	}
	for _, applier := range appliers.Items {
		if applier.Status.AvailableReplicas == 0 {
			names = append(names, applier.Namespace+"/"+applier.Name)
		}
	}
	return names
}
