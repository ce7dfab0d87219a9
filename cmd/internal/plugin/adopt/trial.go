package adopt

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// verifiedAnnotation is on the CronJob, and identifies the Job template that adopt has seen succeed.
const verifiedAnnotation = "mintlog.github.io/verified"

func templateDigest(cronJob *object) string {
	template, _, _ := unstructured.NestedFieldNoCopy(cronJob.Object, "spec", "jobTemplate")
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, template))) // fmt sorts maps
}

// planTrial ends every change with a real Job, because a dry run neither admits its pod nor reaches the database.
func (p *Plan) planTrial() {
	switch cronJob := p.cronJob(); {
	case cronJob != nil && isSet(cronJob, "spec", "suspend"):
		p.note("%s is suspended, so it is not run, and nothing rotates until you resume it", describe(cronJob))
	case cronJob == nil, len(p.Steps) > 0, cronJob.GetAnnotations()[verifiedAnnotation] != templateDigest(cronJob):
		step := Step{action: runTrial, ifOmitted: "the schedule is unproven, because cronjob/" + p.scheduleName() + " was not run"}
		p.addOptional(step, p.state.denied.trial, "Run cronjob/%s once, which rotates only if that is due", p.scheduleName())
	}
}

// trialFailed reports whether the last trial began and was not seen to succeed.
func (p *Plan) trialFailed() bool {
	if p.cronJob() == nil {
		return false
	}
	digest, began := p.cronJob().GetAnnotations()[verifiedAnnotation]
	return began && digest == ""
}

func (a *Adopter) runTrial(ctx context.Context) error {
	stored, err := a.resource("CronJob").Get(ctx, a.scheduleName(), metav1.GetOptions{})
	if err != nil {
		return err
	}
	var cronJob batchv1.CronJob
	if err := convert(stored.Object, &cronJob); err != nil {
		return err
	}
	if err := a.write(ctx, annotate(stored, verifiedAnnotation, "")); err != nil { // so that a failed trial is repeated
		return err
	}
	job := &batchv1.Job{ObjectMeta: cronJob.Spec.JobTemplate.ObjectMeta, Spec: cronJob.Spec.JobTemplate.Spec}
	job.Name, job.GenerateName, job.Spec.BackoffLimit = "", cronJob.Name+"-", new(int32(0))
	job.OwnerReferences = []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "CronJob", Name: cronJob.Name, UID: cronJob.UID, Controller: new(true)}}
	metav1.SetMetaDataAnnotation(&job.ObjectMeta, "cronjob.kubernetes.io/instantiate", "manual")
	if job, err = a.typed.BatchV1().Jobs(a.Namespace).Create(ctx, job, metav1.CreateOptions{FieldManager: fieldManager}); err != nil {
		return err
	}
	if err := a.poll(ctx, func(ctx context.Context) (string, error) { return a.pendingJob(ctx, job.Name) }); err != nil {
		return err
	}
	return a.write(ctx, annotate(stored, verifiedAnnotation, templateDigest(stored)))
}

// pendingJob prints the log of a Job that has ended, if the caller may read it.
func (a *Adopter) pendingJob(ctx context.Context, name string) (string, error) {
	job, err := a.resource("Job").Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	pods := a.typed.CoreV1().Pods(a.Namespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + name})
	switch {
	case err != nil:
		return "", err
	case hasEnded(job):
	case len(list.Items) == 0:
		return describe(job) + " has no pod (if this lasts, see its events)", nil
	default:
		return fmt.Sprintf("pod/%s is in the phase %s", list.Items[0].Name, list.Items[0].Status.Phase), nil
	}
	for _, pod := range list.Items {
		if log, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{Container: "switch", TailLines: new(int64(20))}).DoRaw(ctx); err == nil {
			for line := range strings.Lines(string(log)) {
				a.Progress("  " + strings.TrimSpace(line))
			}
		}
	}
	if condition(job, "Complete")["status"] != "True" {
		return "", fmt.Errorf("%s failed, so the schedule would not rotate: fix the cause in its log", describe(job))
	}
	return "", nil
}
