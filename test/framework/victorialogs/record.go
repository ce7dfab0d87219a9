package victorialogs

import (
	"fmt"
	"time"
)

// CozystackRecord is an event as Cozystack's pipeline writes it.
func CozystackRecord(at time.Time, verb, resource, subresource, name string) map[string]any {
	return map[string]any{
		"date": float64(at.UnixMicro()) / 1e6, "log_source": "audit_log", "tenant": "tenant-root", "cluster": "root-cluster",
		"auditID": fmt.Sprintf("00000000-0000-4000-8000-%012d", at.UnixMilli()%1e12), "stage": "ResponseComplete", "verb": verb,
		"requestURI": "/apis", "user_username": "jane", "user_groups": []string{"tenant-acme-admin"},
		"objectRef": map[string]any{
			"apiGroup": "credentials.cozystack.io", "apiVersion": "v1alpha1", "resource": resource, "subresource": subresource, "namespace": "tenant-acme", "name": name,
		},
		"responseStatus": map[string]any{"code": 201}, "annotations": map[string]any{"authorization.k8s.io/decision": "allow"},
		"stageTimestamp": at.Add(time.Millisecond).Format(time.RFC3339Nano),
	}
}
