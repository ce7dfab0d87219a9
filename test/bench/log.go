package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// logBegan is the time of a log's first line.
var logBegan = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// others are requests of which a platform's audit log is full. The last looks like ours, and is none.
var others = func() (all []event.Event) {
	for _, r := range []struct{ verb, user, group, resource, name, query string }{
		{"update", "system:node:worker-07.example.org", "coordination.k8s.io", "leases", "worker-07.example.org", "?timeout=10s"},
		{"update", "system:serviceaccount:cozy-fluxcd:helm-controller", "coordination.k8s.io", "leases", "helm-controller-leader-election", "?timeout=5s"},
		{"get", "system:serviceaccount:cozy-postgres-operator:cloudnative-pg", "", "secrets", "postgres-orders-superuser", ""},
		{"get", "system:serviceaccount:cozy-fluxcd:helm-controller", "helm.toolkit.fluxcd.io", "helmreleases", "postgres-orders", ""},
		{"list", "system:serviceaccount:cozy-monitoring:vm-operator", "", "pods", "", "?limit=500&resourceVersion=0"},
		{"patch", "system:node:worker-12.example.org", "", "pods", "postgres-orders-1", ""},
		{"create", "system:node:worker-12.example.org", "", "events", "", ""},
		{"watch", "system:serviceaccount:cozy-fluxcd:source-controller", "", "configmaps", "", "?allowWatchBookmarks=true&resourceVersion=73021&timeoutSeconds=432&watch=true"},
		{"get", "system:serviceaccount:cozy-postgres-operator:cloudnative-pg", "", "secrets", "postgres-orders.app.account", ""},
	} {
		e := auditlog.Mint(logBegan, 0)
		e.Verb, e.User.Username, e.Source = r.verb, r.user, ""
		e.User.Extra["authentication.kubernetes.io/pod-name"] = []string{strings.Repeat("x", 40)}
		e.UserAgent = "controller/v1.29.0 (linux/amd64) kubernetes/3f5a8c1"
		e.ObjectRef = &event.ObjectRef{APIGroup: r.group, APIVersion: "v1", Resource: r.resource, Namespace: "tenant-acme", Name: r.name}
		e.RequestURI = "/apis/" + r.group + "/v1/namespaces/tenant-acme/" + r.resource + "/" + r.name + r.query
		e.Annotations["authorization.k8s.io/reason"] = fmt.Sprintf("RBAC: allowed by ClusterRoleBinding %q of ClusterRole %q to User %q", r.resource, r.resource, r.user)
		all = append(all, e)
	}
	return all
}()

// ours is the n-th event of ours: a mint's reception, its commit and its end, and the next mint's.
func ours(n int) event.Event {
	minted := auditlog.Mint(logBegan, n/3)
	minted.Source = ""
	return []event.Event{auditlog.Received(minted), auditlog.Commit(minted, time.Millisecond), minted}[n%3]
}

const (
	bodyEvery      = 250  // lines of others, of which one holds a body
	lookalikeEvery = 1000 // and one looks like ours
)

// auditLine is an event as kube-apiserver writes it.
func auditLine(e event.Event, body string) []byte {
	return []byte(auditlog.Line(e, body) + "\n")
}

// writeLog writes so many lines, of which one in every oursEvery is ours, and returns its size.
func writeLog(path string, lines, oursEvery int) (size int64, err error) {
	var stretch bytes.Buffer // of others, which are the same again and again
	for n := range lookalikeEvery {
		of, body := others[n%(len(others)-1)], ""
		if n%bodyEvery == 0 {
			body = `{"status":"` + strings.Repeat("condition ", 200<<(n/bodyEvery)) + `"}`
		}
		if n == lookalikeEvery/2 {
			of = others[len(others)-1]
		}
		stretch.Write(auditLine(of, body))
	}
	theirs := bytes.SplitAfter(bytes.TrimSuffix(stretch.Bytes(), []byte("\n")), []byte("\n"))
	theirs[len(theirs)-1] = append(theirs[len(theirs)-1], '\n')
	file, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	var pending bytes.Buffer
	for n := range lines {
		if n%oursEvery == oursEvery/2 {
			pending.Write(auditLine(ours(n/oursEvery), ""))
		} else {
			pending.Write(theirs[n%len(theirs)])
		}
		if pending.Len() > 1<<20 || n == lines-1 {
			written, err := pending.WriteTo(file)
			if size += written; err != nil {
				return size, err
			}
		}
	}
	return size, nil
}

// writeOurs writes a log of so many events of ours, from the from-th on.
func writeOurs(path string, from, count int) error {
	var text bytes.Buffer
	for n := range count {
		text.Write(auditLine(ours(from+n), ""))
	}
	return os.WriteFile(path, text.Bytes(), 0o600)
}

// batch is what a kube-apiserver's webhook posts: events of which one in every oursEvery is ours, the first the from-th.
func batch(events, oursEvery, from int) []byte {
	var items [][]byte
	for n := range events {
		e := others[n%(len(others)-1)]
		if n%oursEvery == 0 {
			e = ours(from + n/oursEvery)
		}
		items = append(items, bytes.TrimSpace(auditLine(e, "")))
	}
	return fmt.Appendf(nil, `{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[%s]}`, bytes.Join(items, []byte(",")))
}
