package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

var stacks = flag.Uint64("stacks", 400, "how many exports TestGeneratedExports reads")

const decoyUser = "framed"

// knownEvents are three requests for orders-db, and one for something else. Every field that a client can choose has the decoy.
func knownEvents(decoy string) []event.Event {
	events := []event.Event{
		request(1, "ann", "patch", "orders-db", ""), request(2, "ben", "get", "orders-db", ""),
		auditlog.Refused(request(3, "cy", "delete", "orders-db", "")), request(4, "mallory", "create", "", ""),
	}
	for i := range events {
		e := &events[i]
		*e = auditlog.At(*e, e.RequestReceivedTimestamp.Truncate(time.Second))
		e.UserAgent = decoy
	}
	events[1].ImpersonatedUser = &event.User{Username: "désirée", Groups: []string{"devs"}}
	carrier := &events[3]
	carrier.AuditID, carrier.RequestURI, carrier.SourceIPs = decoy, "/api/v1/namespaces/shop/configmaps?x="+decoy, []string{decoy, "192.0.2.9"}
	carrier.ObjectRef = &event.ObjectRef{APIVersion: "v1", Resource: "configmaps", Namespace: "shop", Name: decoy}
	carrier.ImpersonatedUser = &event.User{Username: decoy, UID: decoy, Groups: []string{decoy}, Extra: map[string][]string{"message": {decoy}}}
	carrier.ResponseStatus = &event.ResponseStatus{Code: 422, Message: decoy}
	return events
}

func bodyWith(decoy string) string {
	return `{"message":` + quote(decoy) + `,"log":` + decoy + `,"items":[` + decoy + `],"nextToken":"a"}`
}

func originalLine(e event.Event, decoy string) string { return auditlog.Line(e, bodyWith(decoy)) }

func loggingEntry(e event.Event, decoy string) string {
	payload := object{
		"serviceName": "k8s.io", "methodName": "io.k8s.core.v1." + e.ObjectRef.Resource + "." + e.Verb,
		"resourceName":       "core/v1/namespaces/shop/" + e.ObjectRef.Resource + "/" + e.ObjectRef.Name,
		"authenticationInfo": object{"principalEmail": e.User.Username},
		"requestMetadata":    object{"callerIp": "192.0.2.1", "callerSuppliedUserAgent": e.UserAgent},
		"status":             object{"code": map[int]int{403: 7, 422: 3}[e.ResponseStatus.Code]},
	}
	if decoy != "" {
		payload["request"] = parse(bodyWith(decoy))
	}
	return marshal(object{"insertId": e.AuditID, "timestamp": e.StageTimestamp, "labels": e.Annotations, "protoPayload": payload})
}

var jsonRow = regexp.MustCompile(`(?m)^\{"\w+":.*\}$`)

// An originalLog has knownEvents, as kube-apiserver or Cloud Logging writes them.
type originalLog struct {
	lines []string
	decoy string
}

func (l originalLog) String() string { return strings.Join(l.lines, "\n") }

func originalLogs() (logs []originalLog) {
	forged := request(2, decoyUser, "update", "orders-db", "")
	plain, entries := originalLog{decoy: auditlog.Line(forged, "")}, originalLog{decoy: loggingEntry(forged, "")}
	for _, e := range knownEvents(plain.decoy) {
		plain.lines = append(plain.lines, originalLine(e, plain.decoy))
	}
	for _, e := range knownEvents(entries.decoy) {
		entries.lines = append(entries.lines, loggingEntry(e, entries.decoy))
	}
	return []originalLog{plain, plain, entries}
}

// A generatedExport is what a log store and its user did to one of the originalLogs.
type generatedExport struct {
	name      string
	original  int
	files     []string
	isPartial bool
}

func generateExport(logs []originalLog, seed uint64) generatedExport {
	s := &stack{Rand: rand.New(rand.NewPCG(seed, 50))}
	original := s.IntN(len(logs))
	log, record := logs[original], s.recording()
	var records []any
	for _, i := range s.Perm(len(log.lines)) {
		records = append(records, record(log.lines[i], log.decoy))
	}
	var text string
	if s.takes(12, "forgeable") {
		text = s.forgeable(logs[0].lines, logs[0].decoy)
	} else {
		text = s.serialize(records)
	}
	files := s.save(text)
	return generatedExport{fmt.Sprintf("seed %d (%s)", seed, strings.Join(s.steps, ", ")), original, files, s.isPartial}
}

// TestGeneratedExports holds that any export gives exactly the rows of the original log, or fails, and never shows a decoy.
func TestGeneratedExports(t *testing.T) {
	const question = whoDB + " --strict -o json"
	logs := originalLogs()
	var rows [][]string
	for i, log := range logs {
		out, err := run(t, question, log.String())
		require.NoError(t, err)
		rows = append(rows, jsonRow.FindAllString(out, -1))
		require.Len(t, rows[i], 2, "the refused request has no row")
		require.Regexp(t, `(?s)"ann".*"ben"|"ben".*"ann"`, out)
	}
	var read, whole int
	for seed := range uint64(need.Rounds(100, int(*stacks))) {
		export := generateExport(logs, seed)
		out, err := run(t, question, export.files...)
		assert.NotContains(t, out, `"who":"`+decoyUser, export.name)
		if export.isPartial {
			assert.Error(t, err, export.name)
			continue
		}
		if whole++; err != nil {
			t.Logf("%s was refused: %v", export.name, err)
			continue
		}
		read++
		assert.ElementsMatch(t, rows[export.original], jsonRow.FindAllString(out, -1), export.name)
	}
	t.Logf("read %d of %d complete exports", read, whole)
	assert.GreaterOrEqual(t, 100*read, 95*whole)
}
