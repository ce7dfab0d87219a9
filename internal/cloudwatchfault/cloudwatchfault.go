// Package cloudwatchfault lists why ingest can fail to read an audit log from CloudWatch. Ingest logs the fault and exports
// it as a metric, from which doctor reports it in the same words.
package cloudwatchfault

// Metrics of ingest.
const (
	Metric         = "mintlog_ingest_cloudwatch_fault"
	LastReadMetric = "mintlog_ingest_cloudwatch_last_read_timestamp_seconds"
)

// A Fault is a reason with its remedy. Name is the value of the metric's label.
type Fault struct{ Name, Message, Remedy string }

func (f *Fault) Error() string { return f.Message }

// The faults.
var (
	NoCredentials = &Fault{"no_credentials", "the pod has no valid AWS credentials, or no region",
		"associate the IAM role with the pod's ServiceAccount, and restart the pod (docs/guides/install-on-eks-or-aks.md)"}
	Denied = &Fault{"denied", "AWS denies access",
		"allow the IAM role eks:DescribeCluster, logs:DescribeLogGroups and logs:FilterLogEvents (docs/guides/install-on-eks-or-aks.md)"}
	UnknownCluster = &Fault{"unknown_cluster", "EKS has no such cluster in this account and region",
		"set ingest.cloudwatch.cluster to a name from aws eks list-clusters, and check AWS_REGION"}
	WrongCluster = &Fault{"wrong_cluster", "the EKS cluster has another CA than the one in which mintlog runs, so its log is not read",
		"set ingest.cloudwatch.cluster to the name of this cluster"}
	LogDisabled = &Fault{"log_disabled", "the cluster's audit log is disabled",
		"enable the control plane log type audit with aws eks update-cluster-config"}
	NoLogGroup = &Fault{"no_log_group", "the cluster's log group does not exist",
		"wait a few minutes after enabling the audit log; if the group was deleted, disable and enable that log"}
	Unavailable = &Fault{"unavailable", "AWS or the stream does not respond, or AWS throttles the requests",
		"read the error in ingest's log, and check that the pod reaches the EKS and CloudWatch Logs endpoints; ingest keeps retrying"}

	All = []*Fault{NoCredentials, Denied, UnknownCluster, WrongCluster, LogDisabled, NoLogGroup, Unavailable}
)
