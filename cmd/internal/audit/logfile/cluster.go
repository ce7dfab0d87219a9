package logfile

import (
	"path"
	"strings"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// clusterOf returns the cluster that a record of an export names, or "". Where names are unique only within a project or a
// resource group, those come first, separated by slashes.
func clusterOf(record []byte) string { return cluster(record, 0) }

func cluster(object []byte, depth int) string {
	for name, value := range jsonscan.Members(object) {
		if id := clusterIn(object, string(name), value, depth); id != "" {
			return id
		}
	}
	return ""
}

// clusterIn returns the cluster that one member of an object names, or "". depth is that of the object in its record.
func clusterIn(object []byte, name string, value []byte, depth int) (id string) {
	switch name {
	case "cluster", "cluster_name", "k8s_cluster_name", "k8s.cluster.name", "kube_cluster_name", "orchestrator.cluster.name":
		if value[0] == '{' { // Elastic
			id = jsonscan.Text(value, "name")
		} else if value[0] == '"' { // GKE has the other two
			id = path.Join(jsonscan.Text(object, "project_id"), jsonscan.Text(object, "location"), unquote(value))
		}
	case "resourceId", "ResourceId", "_ResourceId":
		if parts := strings.Split(strings.ToLower(unquote(value)), "/"); len(parts) == 9 && parts[7] == "managedclusters" {
			id = path.Join(parts[2], parts[4], parts[8])
		}
	case "logGroup", "logGroupName":
		if group, ok := strings.CutPrefix(unquote(value), "/aws/eks/"); ok {
			id = path.Join(jsonscan.Text(object, "owner"), strings.TrimSuffix(group, "/cluster"))
		}
	case "resource.labels.cluster_name": // GKE, flattened
		id = path.Join(jsonscan.Text(object, "resource.labels.project_id"), jsonscan.Text(object, "resource.labels.location"), unquote(value))
	case "@log": // Logs Insights
		if account, group, ok := strings.Cut(unquote(value), ":/aws/eks/"); ok {
			id = path.Join(account, strings.TrimSuffix(group, "/cluster"))
		}
	case "tags", "ddtags": // Datadog
		for _, tag := range listOf(value) {
			if cluster, ok := strings.CutPrefix(tag, "kube_cluster_name:"); ok {
				id = cluster
			}
		}
	case "attributes": // OTLP
		for pair := range jsonscan.Elements(value) {
			if jsonscan.Text(pair, "key") == "k8s.cluster.name" {
				id = jsonscan.Text(jsonscan.Get(pair, "value"), "stringValue")
			}
		}
	case "resource", "labels", "stream", "fields", "orchestrator":
		const deepestLabel = 2 // as in resource.labels.cluster_name
		if depth < deepestLabel {
			id = cluster(value, depth+1)
		}
	}
	return id
}
