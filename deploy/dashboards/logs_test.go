package dashboards_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/victorialogs"
)

func TestThePanelWhoShowsEveryChangeOfTheChosenPasswordsNewestFirst(t *testing.T) {
	server := victorialogs.Start(t).URL
	begun := time.Now().UTC().Add(-time.Hour)
	var records []map[string]any
	add := func(id, user, verb, resource, subresource, name string, more map[string]string) {
		r := map[string]any{
			"date": begun.Add(time.Duration(len(records)) * time.Second).Format(time.RFC3339Nano), "requestURI": "/apis", "log_source": "audit_log",
			"stage": "ResponseComplete", "verb": verb, "cluster": "root-cluster", "auditID": id, "user_username": user, "objectRef.resource": resource,
			"objectRef.subresource": subresource, "objectRef.namespace": "tenant-acme", "objectRef.name": name, "responseStatus.code": "201",
			"annotations.authorization.k8s.io/decision": "allow", "userAgent": "kubectl/v1.37", "sourceIPs": `["1.2.3.4","10.0.0.7"]`,
		}
		if resource == "credentials" {
			r["objectRef.apiGroup"] = "credentials.cozystack.io"
		}
		for k, v := range more {
			r[k] = v
		}
		records = append(records, r)
	}
	const app, mint, collector = "postgres-orders.app", "system:serviceaccount:mintlog:mint", "system:serviceaccount:kube-system:generic-garbage-collector"
	add("1", "jane", "create", "credentials", "mint", app, nil)
	add("1", mint, "update", "secrets", "", app+".account", nil)
	add("2", "system:serviceaccount:mintlog:projector", "patch", "secrets", "", app+".account", nil)
	add("3", mint, "update", "secrets", "", app+".account", nil)
	add("4", "jane", "create", "credentials", "mint", "postgres-orders.other", nil)
	add("4", mint, "update", "secrets", "", app+".account", nil) // under the id of another credential's request
	add("5", collector, "delete", "secrets", "", app+".account", nil)
	add("6", "system:serviceaccount:mintlog:accounts", "create", "secrets", "", app+".account", nil)
	add("7", "root", "create", "credentials", "revoke", app, map[string]string{"impersonatedUser.username": "jane"})
	add("8", "jane, by the platform", "patch", "secrets", "", app+".account", nil)
	add("9", "jane", "create", "credentials", "mint", app, map[string]string{"requestURI": "/apis?dryRun=All"})
	add("10", "ivan", "create", "credentials", "mint", app, map[string]string{"responseStatus.code": "403"})
	add("11", "jane", "create", "credentials", "mint", app, map[string]string{"objectRef.namespace": "tenant-acme-dev", "requestURI": "/apis?fieldManager=dryRun"})
	add("12", "jane", "create", "credentials", "mint", app, map[string]string{"cluster": "prod.eu"})
	add("13", "jane", "get", "secrets", "", app+".account", nil)
	victorialogs.InsertAsCozystack(t, server, records...)

	own := []string{
		`tenant-acme/postgres-orders.app: written, not by mintlog, by "jane, by the platform" from 10.0.0.7 with kubectl`,
		"tenant-acme/postgres-orders.app: revoked, by root, acting as jane from 10.0.0.7 with kubectl",
		"tenant-acme/postgres-orders.app: new account, by the platform",
		"tenant-acme/postgres-orders.app: deleted with its application, by the platform",
		"tenant-acme/postgres-orders.app: new password, by NOBODY IN THE LOG: treat it as an intrusion",
		"tenant-acme/postgres-orders.app: new password, by NOBODY IN THE LOG: treat it as an intrusion",
		"tenant-acme/postgres-orders.app: new password, by jane from 10.0.0.7 with kubectl",
	}
	assert.Equal(t, own, victorialogs.Who(t, server, "tenant-acme", `postgres-orders\.app`), "one of each, and not those whose names begin like it")
	assert.Len(t, victorialogs.Who(t, server, ".*", ".*"), len(own)+2, "all")
	assert.Equal(t, own, victorialogs.Who(t, server, "(tenant-acme|tenant-b)", `(postgres-orders\.app|x)`), "several")
	assert.Len(t, victorialogs.Panel(t, server, map[string]string{"cluster": `prod\.eu`}), 1, "a cluster name as Grafana escapes it")
}
