package doctor

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func ownedPod(component, ownerKind, owner, name, node string, isReady bool, arguments ...string) corev1.Pod {
	pod := replica(component, "", node)
	pod.Name, pod.Spec.Containers = name, []corev1.Container{{Args: arguments}}
	pod.OwnerReferences = []metav1.OwnerReference{{Kind: ownerKind, Name: owner, Controller: new(true)}}
	if isReady {
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	return pod
}

func streamServers(ready int, arguments ...string) (pods []corev1.Pod) {
	for i := range 3 {
		name, node := fmt.Sprint("mintlog-stream-", i), fmt.Sprint("node-", i)
		pods = append(pods, ownedPod("stream", "StatefulSet", "mintlog-stream", name, node, i < ready, append(arguments, "stream-server")...))
	}
	return pods
}

func findingsOf(causes []cause) (findings []Finding) {
	for _, c := range causes {
		findings = append(findings, c.Finding)
	}
	return findings
}

func TestDownNodes(t *testing.T) {
	node := func(name string, ready corev1.ConditionStatus) corev1.Node {
		conditions := []corev1.NodeCondition{{Type: corev1.NodeDiskPressure, Status: corev1.ConditionFalse}, {Type: corev1.NodeReady, Status: ready}}
		return corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: corev1.NodeStatus{Conditions: conditions}}
	}
	t.Run("with pods", func(t *testing.T) {
		nodes := []corev1.Node{node("node-0", "True"), node("node-1", "Unknown"), node("node-2", "False")}
		causes := downNodes(streamServers(1), nodes)
		expect(t, findingsOf(causes), Warn, "2 nodes with mintlog's pods are not ready: node-1, node-2")
		assert.True(t, causes[0].explains("pods", unreadyPod(streamServers(1)[1])))
		assert.False(t, causes[0].explains("pods", unreadyPod(streamServers(0)[0])), "its node is up")
	})
	t.Run("without pods", func(t *testing.T) {
		assert.Empty(t, downNodes(streamServers(3), []corev1.Node{node("node-0", "True"), node("other", "Unknown")}))
	})
}

func TestLostQuorum(t *testing.T) {
	crowded := streamServers(0)
	crowded[2].Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Message: "2 node(s) didn't match pod topology spread constraints"}}
	for name, c := range map[string]struct {
		pods         []corev1.Pod
		areNodesDown bool
		says         string
	}{
		"two of three":                  {pods: streamServers(2)},
		"one of three":                  {pods: streamServers(1), says: "lost its quorum: 1 of 3"},
		"a single server":               {pods: []corev1.Pod{ownedPod("all", "StatefulSet", "mintlog", "mintlog-0", "a", false, "stream-server")}},
		"a pod without an owner":        {pods: []corev1.Pod{replica("stream", "", "a")}},
		"another kind of that name":     {pods: []corev1.Pod{ownedPod("stream", "Job", "mintlog-stream", "job", "a", false)}},
		"a move":                        {pods: streamServers(0, "--move-from=previous:4222")},
		"a move with nodes down":        {pods: streamServers(0, "--move-from=previous:4222"), areNodesDown: true, says: "lost its quorum"},
		"too few nodes":                 {pods: crowded, says: "needs three schedulable nodes: 1 server has no node"},
		"too few nodes after a failure": {pods: crowded, areNodesDown: true, says: "lost its quorum"},
	} {
		t.Run(name, func(t *testing.T) {
			causes := lostQuorum(c.pods, c.areNodesDown)
			if c.says == "" {
				assert.Empty(t, causes)
			} else {
				expect(t, findingsOf(causes), Fail, c.says)
				assert.True(t, causes[0].explains("pods", unreadyPod(c.pods[2])))
			}
		})
	}
}

func killed(pod corev1.Pod, reason string, ago time.Duration) corev1.Pod {
	end := &corev1.ContainerStateTerminated{Reason: reason, FinishedAt: metav1.NewTime(now.Add(-ago))}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{LastTerminationState: corev1.ContainerState{Terminated: end}}}
	pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("256Mi")}
	return pod
}

func archiverPod(name string, isReady bool) corev1.Pod {
	pod := ownedPod("archiver", "ReplicaSet", "mintlog-archiver-5d8", name, "a", isReady)
	pod.Labels["pod-template-hash"] = "5d8"
	return pod
}

func TestOutOfMemory(t *testing.T) {
	t.Run("names the value once", func(t *testing.T) {
		causes := outOfMemory([]corev1.Pod{killed(archiverPod("a", false), "OOMKilled", time.Minute), killed(archiverPod("b", false), "OOMKilled", 0)}, now)
		require.Len(t, causes, 1)
		expect(t, findingsOf(causes), Warn, "its limit is 256Mi", "archiver.resources.limits.memory")
	})
	t.Run("of the single stream server", func(t *testing.T) {
		pod := ownedPod("all", "StatefulSet", "mintlog", "mintlog-0", "a", true, "stream-server")
		causes := outOfMemory([]corev1.Pod{killed(pod, "OOMKilled", time.Minute)}, now)
		expect(t, findingsOf(causes), Warn, "value stream.resources")
		assert.Empty(t, causes[0].checks, "a pod that is ready again explains nothing")
	})
	t.Run("of one replica explains only that pod", func(t *testing.T) {
		crashing := killed(archiverPod("a", false), "OOMKilled", 0)
		assert.NotEmpty(t, outOfMemory([]corev1.Pod{crashing, archiverPod("b", false)}, now)[0].checks)
		beside := outOfMemory([]corev1.Pod{crashing, archiverPod("b", true)}, now)[0]
		assert.Empty(t, beside.checks)
		assert.True(t, beside.explains("pods", unreadyPod(crashing)))
	})
	t.Run("of one ingest explains missing events", func(t *testing.T) {
		ingest := func(name string, isReady bool) corev1.Pod {
			return ownedPod("ingest", "DaemonSet", "mintlog-ingest", name, name, isReady)
		}
		assert.Contains(t, outOfMemory([]corev1.Pod{killed(ingest("a", false), "OOMKilled", 0), ingest("b", true)}, now)[0].checks, "events")
	})
	t.Run("is neither another exit nor an old one", func(t *testing.T) {
		assert.Empty(t, outOfMemory([]corev1.Pod{killed(archiverPod("a", false), "Error", 0), killed(archiverPod("b", true), "OOMKilled", 2*time.Hour)}, now))
	})
}

func TestExpiredStreamCertificates(t *testing.T) {
	expiringIn := func(left time.Duration) []scrape {
		text := fmt.Sprintf("# TYPE %[1]s gauge\n%[1]s{certificate=\"stream\"} %[2]d\n", "mintlog_certificate_expiry_timestamp_seconds", now.Add(left).Unix())
		return []scrape{{target: "pod unreachable"}, parseScrape("pod mintlog-0", []byte(text), nil)}
	}
	expect(t, findingsOf(expiredStreamCertificates(expiringIn(-time.Hour), now)), Fail, `the certificate "stream" expired`, "mintlog-0")
	assert.Empty(t, expiredStreamCertificates(expiringIn(time.Hour), now))
}

func TestFlood(t *testing.T) {
	requests := func(count int, apart time.Duration, code int) (events []event.Event) {
		for n := range count {
			e := auditlog.Request("tenant-beta", fmt.Sprint("made-up-", n), "mallory", now.Add(-time.Duration(n)*apart))
			e.ResponseStatus.Code = code
			events = append(events, e, auditlog.Received(e))
		}
		return events
	}
	t.Run("names its client", func(t *testing.T) {
		events := slices.Concat(auditlog.Mints(now, 0, 10), requests(600, 10*time.Millisecond, 504))
		expect(t, findingsOf(judgeFlood(events)), Warn, `"mallory" sent 100 failing requests a second`, `"tenant-beta"`)
	})
	for name, events := range map[string][]event.Event{
		"successful mints": requests(600, time.Millisecond, 201),
		"a short burst":    requests(400, time.Millisecond, 403),
		"slow retries":     requests(600, time.Second, 403),
	} {
		t.Run("is not "+name, func(t *testing.T) { assert.Empty(t, judgeFlood(events)) })
	}
}

func TestFindCauses(t *testing.T) {
	down := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "a"},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}},
	}
	d := &Doctor{now: func() time.Time { return now }, client: fake.NewClientset(down)}
	find := func(podsErr error) []Finding {
		reads := map[right]func() error{listPods: func() error { return podsErr }, getAPIService: func() error { return assert.AnError }}
		return findingsOf(d.findCauses(t.Context(), &cluster{reads: reads, pods: []corev1.Pod{killed(archiverPod("a", false), "OOMKilled", 0)}}))
	}
	t.Run("lists a node before a kill", func(t *testing.T) {
		findings := find(nil)
		require.Len(t, findings, 2)
		assert.Contains(t, findings[0].Seen, "not ready: a")
		assert.Contains(t, findings[1].Seen, "ran out of memory")
	})
	t.Run("names no lost quorum in a move while its nodes are up", func(t *testing.T) {
		reads := map[right]func() error{listPods: func() error { return nil }, getAPIService: func() error { return assert.AnError }}
		pods := streamServers(0, "--move-from=previous:4222")
		assert.Empty(t, d.findCauses(t.Context(), &cluster{reads: reads, pods: pods}))
	})
	t.Run("names an expired CA", func(t *testing.T) {
		reads := map[right]func() error{listPods: func() error { return nil }, getAPIService: func() error { return nil }}
		api := &apiService{}
		require.NoError(t, json.Unmarshal([]byte(`{"spec": {"service": {"namespace": "mintlog", "name": "mintlog-mint"}}}`), api))
		api.Spec.CABundle = []byte(authority(t, "mintlog", now.Add(-time.Hour)))
		expect(t, findingsOf(d.findCauses(t.Context(), &cluster{reads: reads, apiService: api})), Fail, "expired on")
	})
	t.Run("names none that it may not read", func(t *testing.T) { assert.Empty(t, find(assert.AnError)) })
}

func TestCausesKeepTheTimeOfACheck(t *testing.T) {
	assert.Equal(t, 1.5, withCauses(Result{Check: "pods", Seconds: 1.5}, nil).Seconds)
}

func TestConsequences(t *testing.T) {
	crashing, other := killed(archiverPod("archiver-a", false), "OOMKilled", 0), ownedPod("mint", "ReplicaSet", "mintlog-mint-1", "mint-a", "a", false)
	causes := outOfMemory([]corev1.Pod{crashing, other}, now)
	marks := func(check string, findings ...Finding) (marks []string) {
		for _, f := range withCauses(judged(check, findings), causes).Findings {
			marks = append(marks, fmt.Sprintf("cause=%t consequence=%t", f.Cause, f.Consequence))
		}
		return marks
	}
	const isCause, follows, isUnmarked = "cause=true consequence=false", "cause=false consequence=true", "cause=false consequence=false"
	workloads := doctor.judgeWorkloads(&cluster{workloads: []workload{{"Deployment", "mintlog-archiver", 2, 0, ""}, {"Deployment", "mintlog-mint", 2, 1, ""}}})

	assert.Equal(t, []string{isCause, follows, isUnmarked, follows, isUnmarked}, marks("pods", unreadyPod(crashing), unreadyPod(other), workloads[0], workloads[1]))
	assert.Equal(t, []string{isCause}, marks("pods", causes[0].Finding), "a cause that its check also finds is listed once")
	assert.Equal(t, []string{isUnmarked}, marks("policies", causes[0].Finding), "the same advice in another check")
	assert.Equal(t, []string{follows, isUnmarked}, marks("stream", warn("", "events wait"), good("fine")))
	assert.Equal(t, []string{isUnmarked}, marks("coverage", warn("", "not checked: missing permission to get it")))
	assert.Equal(t, []string{isUnmarked}, marks("policies", fail("", "a policy is missing")))
}

func TestUnreadableClockFollowsTheAPI(t *testing.T) {
	unreadable, drifting := warn("see the api check", "cannot read the mint server's clock"), judgeDrift("this machine", time.Hour, time.Second)
	t.Run("without a mint server", func(t *testing.T) {
		mint := cause{checks: dependentChecks["mint"]}
		assert.True(t, mint.explains("clocks", unreadable))
		assert.False(t, mint.explains("clocks", drifting))
		assert.False(t, mint.explains("clocks", warn("see the api check", "not checked: cannot read kube-apiserver's clock")))
	})
	t.Run("without an archiver", func(t *testing.T) {
		assert.False(t, cause{checks: dependentChecks["archiver"]}.explains("clocks", unreadable))
	})
}
