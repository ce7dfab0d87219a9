package doctor

// One fault makes many checks fail. This file finds the faults that usually do, and marks the findings that follow from them.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	componentLabel = "app.kubernetes.io/component"
	streamCluster  = "mintlog-stream"
	// recentKill is how long an OOM kill is reported for a pod that is ready again.
	recentKill = time.Hour
	// unreadableMintClock starts the only finding of the clocks check that follows from an outage of the API.
	unreadableMintClock = "cannot read the mint server's clock"
)

// A cause is a finding that explains others.
type cause struct {
	Finding
	check  string   // that lists it
	checks []string // whose problems it explains
	// subjects are the texts by which the pods check names the pods and workloads that it explains.
	subjects []string
}

var (
	apiChecks       = []string{"api-service", "api", "events", "rotations"}
	eventPathChecks = []string{"events", "stream", "coverage", "histories"}
	ingestChecks    = []string{"audit-log", "log-format", "webhook-clients"}
)

// dependentChecks are the checks that fail without a component.
var dependentChecks = map[string][]string{
	"all":       slices.Concat(apiChecks, eventPathChecks, ingestChecks),
	"mint":      apiChecks,
	"accounts":  {"definitions", "grants"},
	"ingest":    slices.Concat(eventPathChecks, ingestChecks),
	"stream":    eventPathChecks,
	"streams":   eventPathChecks,
	"projector": {"stream", "coverage", "histories"},
	"archiver":  {"events", "stream", "coverage"},
}

// findCauses returns no cause for what the caller may not read. The checks report those permissions.
func (d *Doctor) findCauses(ctx context.Context, c *cluster) []cause {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var flood, serving, certificates []cause
	var running sync.WaitGroup
	running.Go(func() { flood = d.findFlood(ctx) })
	running.Go(func() { serving = d.invalidServingCertificate(ctx, c) })
	if c.the(listPods) != nil || len(c.pods) == 0 {
		running.Wait()
		return slices.Concat(serving, flood)
	}
	running.Go(func() { certificates = expiredStreamCertificates(d.scrapePods(ctx, c.pods, "stream-server"), d.now()) })
	var nodes []corev1.Node
	if list, err := d.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{ResourceVersion: "0"}); err == nil {
		nodes = list.Items
	}
	down := downNodes(c.pods, nodes)
	running.Wait()
	return slices.Concat(down, lostQuorum(c.pods, len(down) > 0), serving, certificates, outOfMemory(c.pods, d.now()), flood)
}

// explainPod adds a pod that does not work, its workload, and the checks that need its component.
func (c *cause) explainPod(pod corev1.Pod) {
	c.checks = append(c.checks, dependentChecks[componentOf(pod)]...)
	c.subjects = append(c.subjects, "pod "+pod.Name+" ")
	if owner := metav1.GetControllerOf(&pod); owner != nil {
		workload := strings.TrimSuffix(owner.Name, "-"+pod.Labels["pod-template-hash"])
		c.subjects = append(c.subjects, " "+workload+" has ")
	}
}

// componentOf is also the chart value that has the pod's resources. The single stream server has the label of mode all.
func componentOf(pod corev1.Pod) string {
	if runs(pod, "stream-server") {
		return "stream"
	}
	return pod.Labels[componentLabel]
}

func runs(pod corev1.Pod, argument string) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return slices.Contains(c.Args, argument) })
}

func isReady(pod corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && podCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

// downNodes reports the nodes that are not ready, and have a pod of mintlog.
func downNodes(pods []corev1.Pod, nodes []corev1.Node) []cause {
	isDown := map[string]bool{}
	for _, node := range nodes {
		isDown[node.Name] = slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
		})
	}
	found, names := cause{check: "pods"}, map[string]bool{}
	for _, pod := range pods {
		if isDown[pod.Spec.NodeName] {
			names[pod.Spec.NodeName] = true
			found.explainPod(pod)
		}
	}
	if len(names) == 0 {
		return nil
	}
	found.Finding = warn("follow docs/guides/recover-from-a-node-failure.md", "%s not ready: %s",
		counted(len(names), "node with mintlog's pods is", "nodes with mintlog's pods are"), some(slices.Collect(maps.Keys(names))))
	return []cause{found}
}

// lostQuorum reports a cluster of stream servers of which too few are ready.
func lostQuorum(pods []corev1.Pod, areNodesDown bool) []cause {
	found := cause{check: "pods"}
	servers, ready, unscheduled, isMoving := 0, 0, 0, false
	for _, pod := range pods {
		if owner := metav1.GetControllerOf(&pod); owner == nil || owner.Kind != "StatefulSet" || owner.Name != streamCluster {
			continue
		}
		servers++
		if isReady(pod) {
			ready++
			continue
		}
		found.explainPod(pod)
		if strings.Contains(podCondition(pod, corev1.PodScheduled).Message, "topology spread") {
			unscheduled++
		}
		if strings.Contains(fmt.Sprint(pod.Spec.Containers[0].Args), "--move-from") {
			isMoving = true // a server is ready only after the move
		}
	}
	switch {
	case servers == 0 || ready >= 2:
		return nil
	case unscheduled > 0 && !areNodesDown:
		found.Finding = fail("add nodes, or set stream.servers=1 (docs/guides/replicate-the-stream.md#too-few-nodes)",
			"stream.servers is 3, which needs three schedulable nodes: %s no node", counted(unscheduled, "server has", "servers have"))
	case isMoving && !areNodesDown:
		return nil
	default:
		found.Finding = fail("bring a second server back; to revoke in strict mode meanwhile, follow docs/guides/recover-from-a-node-failure.md",
			"the stream has lost its quorum: %d of 3 servers are ready, and it needs 2", ready)
	}
	return []cause{found}
}

// outOfMemory reports each component with a container that was killed at its memory limit.
func outOfMemory(pods []corev1.Pod, now time.Time) (causes []cause) {
	byComponent := map[string]*cause{}
	for _, pod := range pods {
		if !wasOOMKilled(pod, now) {
			continue
		}
		component := componentOf(pod)
		if byComponent[component] == nil {
			limit := pod.Spec.Containers[0].Resources.Limits.Memory()
			finding := warn("raise the chart value "+component+".resources.limits.memory", "the pod %s ran out of memory, and was killed", pod.Name)
			if !limit.IsZero() {
				finding.Seen += "; its limit is " + limit.String()
			}
			byComponent[component] = &cause{Finding: finding, check: "pods"}
		}
		if !isReady(pod) {
			byComponent[component].explainPod(pod)
		}
	}
	for _, component := range slices.Sorted(maps.Keys(byComponent)) {
		found := *byComponent[component]
		if hasWorkingReplica(pods, component) {
			found.checks = nil
		}
		causes = append(causes, found)
	}
	return causes
}

// hasWorkingReplica is false for ingest, whose pods read different logs, and for the stream, which needs a quorum.
func hasWorkingReplica(pods []corev1.Pod, component string) bool {
	if component == "ingest" || component == "stream" {
		return false
	}
	return slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return componentOf(pod) == component && isReady(pod) })
}

func wasOOMKilled(pod corev1.Pod, now time.Time) bool {
	for _, status := range pod.Status.ContainerStatuses {
		for _, end := range []*corev1.ContainerStateTerminated{status.State.Terminated, status.LastTerminationState.Terminated} {
			if end != nil && end.Reason == "OOMKilled" && now.Sub(end.FinishedAt.Time) < recentKill {
				return true
			}
		}
	}
	return false
}

// invalidServingCertificate makes the failures of the serving-certificate check causes.
func (d *Doctor) invalidServingCertificate(ctx context.Context, c *cluster) (causes []cause) {
	if c.the(getAPIService) != nil {
		return nil
	}
	for _, finding := range d.checkCertificate(ctx, c) {
		if finding.Verdict == Fail {
			causes = append(causes, cause{Finding: finding, check: "serving-certificate", checks: apiChecks})
		}
	}
	return causes
}

// expiredStreamCertificates reads the expiry from the servers' metrics, because their Secrets also have the private keys.
func expiredStreamCertificates(scrapes []scrape, now time.Time) []cause {
	for _, s := range scrapes {
		for _, metric := range s.families["mintlog_certificate_expiry_timestamp_seconds"].GetMetric() {
			if expiry := time.Unix(int64(metric.GetGauge().GetValue()), 0); expiry.Before(now) {
				finding := fail("run a Job from the CronJob mintlog-stream-keys (docs/alerts.md#mintlogcertificateexpires)",
					"the certificate %q expired on %s, in the %s", labelValue(metric, "certificate"), expiry.UTC().Format(time.DateOnly), s.target)
				return []cause{{Finding: finding, check: "serving-certificate", checks: eventPathChecks, subjects: []string{streamCluster}}}
			}
		}
	}
	return nil
}

func labelValue(metric *dto.Metric, name string) string {
	for _, label := range metric.GetLabel() {
		if label.GetName() == name {
			return label.GetValue()
		}
	}
	return ""
}

// withCauses adds the causes that a check lists, and marks its findings that follow from any cause.
func withCauses(r Result, causes []cause) Result {
	var findings []Finding
	for _, c := range causes {
		if c.check == r.Check {
			c.Cause = true
			findings = append(findings, c.Finding)
		}
	}
	isListed := func(f Finding) bool {
		return slices.ContainsFunc(causes, func(c cause) bool { return c.check == r.Check && c.Mend == f.Mend && c.Verdict == f.Verdict })
	}
	for _, f := range slices.DeleteFunc(slices.Clone(r.Findings), isListed) {
		isExplained := slices.ContainsFunc(causes, func(c cause) bool { return c.explains(r.Check, f) })
		f.Consequence = f.Verdict != OK && isExplained
		findings = append(findings, f)
	}
	result := judged(r.Check, findings)
	result.Seconds = r.Seconds
	return result
}

func (c cause) explains(check string, f Finding) bool {
	if strings.HasPrefix(f.Seen, "not checked: missing permission") {
		return false
	}
	if check == "pods" {
		return slices.ContainsFunc(c.subjects, func(subject string) bool { return strings.Contains(f.Seen, subject) })
	}
	if strings.HasPrefix(f.Seen, unreadableMintClock) {
		return slices.Contains(c.checks, "api")
	}
	return slices.Contains(c.checks, check)
}
