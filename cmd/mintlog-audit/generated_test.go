package main

import (
	"flag"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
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
	events[1].ImpersonatedUser = &event.User{Username: "dee", Groups: []string{"devs"}}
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

// TestGeneratedExports holds that any export gives exactly the rows of the original log, or fails, and never shows a decoy.
func TestGeneratedExports(t *testing.T) {
	const question = whoDB + " --strict -o json"
	forged := request(2, decoyUser, "update", "orders-db", "")
	type source struct{ lines, rows []string }
	var sources []source
	var agents []string
	for _, write := range []func(event.Event, string) string{originalLine, originalLine, loggingEntry} {
		decoy := auditlog.Line(forged, "")
		if len(sources) == 2 {
			decoy = loggingEntry(forged, "")
		}
		var log source
		for _, e := range knownEvents(decoy) {
			log.lines = append(log.lines, write(e, decoy))
		}
		out, err := run(t, question, strings.Join(log.lines, "\n"))
		require.NoError(t, err)
		log.rows = jsonRow.FindAllString(out, -1)
		require.Len(t, log.rows, 2, "the refused request has no row")
		require.Regexp(t, `(?s)"ann".*"ben"|"ben".*"ann"`, out)
		sources, agents = append(sources, log), append(agents, decoy)
	}
	var read, whole int
	for seed := range *stacks {
		s := &stack{Rand: rand.New(rand.NewPCG(seed, 50))}
		which := s.IntN(len(sources))
		record := s.recording()
		var records []any
		for _, i := range s.Perm(len(sources[which].lines)) {
			records = append(records, record(sources[which].lines[i], agents[which]))
		}
		var export string
		if s.takes(12, "forgeable") {
			export = s.forgeable(sources[0].lines, agents[0])
		} else {
			export = s.serialize(records)
		}
		out, err := run(t, question, s.pack(export))
		steps := strings.Join(s.steps, ", ")
		assert.NotContains(t, out, `"who":"`+decoyUser, "seed %d: %s", seed, steps)
		if s.isPartial {
			assert.Error(t, err, "seed %d: %s", seed, steps)
			continue
		}
		if whole++; err != nil {
			t.Logf("seed %d, source %d, refused (%s): %v", seed, which, steps, err)
			continue
		}
		read++
		assert.ElementsMatch(t, sources[which].rows, jsonRow.FindAllString(out, -1), "seed %d: %s", seed, steps)
	}
	t.Logf("read %d of %d complete exports", read, whole)
	assert.GreaterOrEqual(t, 100*read, 95*whole)
}
