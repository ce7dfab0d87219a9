package envelope

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"maps"
	"strings"
	"time"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/mintlog/mintlog/ingest/textfile"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// cloud passes a cloud's record to unwrap, or the records that a shipper carries in it.
func (u *Unwrapper) cloud(record []byte, unwrap func([]byte) error) error {
	text := carried(record)
	if text == nil {
		return unwrap(record)
	}
	return split(text, unwrap)
}

// carried returns what a shipper received from the cloud and left undecoded, or nil. Only top-level names identify the
// shipper, and no client of kube-apiserver chooses those.
func carried(record []byte) []byte {
	for name, value := range jsonscan.Members(record) {
		switch string(name) {
		case "logEvents", "logStream", "logStreamName", "category", "Category": // already decoded
			return nil
		case "awslogs": // the event of a Lambda function
			return value
		case "payload": // Fluent Bit's Kafka input
			return jsonscan.AppendText(nil, value)
		}
	}
	if jsonscan.Get(record, "source_type") != nil { // Vector
		if text := jsonscan.AppendText(nil, jsonscan.Get(record, "message")); !isEvent(text) {
			return text
		}
	}
	return nil
}

// cloudWatch unwraps a subscription message or a log event. Firehose carries a message compressed and in base64.
func (u *Unwrapper) cloudWatch(record []byte) error {
	data := jsonscan.Get(record, "data")
	if data == nil {
		return u.logEvents(record)
	}
	message, err := textfile.ReadAll(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(u.text(data))), MaxRecord)
	if errors.Is(err, textfile.ErrTooLarge) {
		return ErrTooLarge
	}
	if err != nil {
		return ErrMismatch
	}
	return split(message, u.logEvents)
}

func (u *Unwrapper) logEvents(record []byte) (first error) {
	// An EKS log group also has the streams of the other control plane components. A control message has an empty name.
	if stream := jsonscan.Get(record, "logStream", "logStreamName"); stream != nil && !bytes.HasPrefix(stream, []byte(`"kube-apiserver-audit`)) {
		return nil
	}
	list := jsonscan.Get(record, "logEvents")
	if len(list) == 0 || list[0] != '[' {
		return u.event(u.text(jsonscan.Get(record, "message")))
	}
	for element := range jsonscan.Elements(list) {
		first = cmp.Or(first, u.event(u.text(jsonscan.Get(element, "message"))))
	}
	return first
}

// aks unwraps a diagnostic record, or a row of the AzureDiagnostics table.
func (u *Unwrapper) aks(record []byte) error {
	switch jsonscan.Text(record, "category", "Category") {
	case "":
		return ErrMismatch
	case "kube-audit", "kube-audit-admin":
		if log := jsonscan.Get(jsonscan.Get(record, "properties"), "log"); log != nil {
			return u.event(u.text(log))
		}
		return u.event(u.text(jsonscan.Get(record, "log_s")))
	}
	return nil
}

// grpcStatuses are the HTTP statuses of the gRPC codes that say whether a request took effect. They are numbers so that
// mintlog-audit does not link net/http.
var grpcStatuses = map[string]int{
	"": 200, "0": 200, "3": 400, "5": 404, "6": 409,
	"7": 403, "8": 429, "9": 400, "10": 409,
	"16": 401,
}

// gke rebuilds an event from a Cloud Logging entry, which has no stage, groups, query, object UID or exact status.
func (u *Unwrapper) gke(entry []byte) error {
	payload := jsonscan.Get(entry, "protoPayload")
	at, err := time.Parse(time.RFC3339Nano, jsonscan.Text(entry, "timestamp"))
	if err != nil || jsonscan.Get(entry, "protoPayload", "logName") == nil {
		return ErrMismatch
	}
	if jsonscan.Text(payload, "serviceName") != "k8s.io" {
		return nil
	}
	method, caller := jsonscan.Text(payload, "methodName"), jsonscan.Get(payload, "requestMetadata")
	identity := jsonscan.Get(payload, "authenticationInfo") // an anonymous request has only authoritySelector
	e := event.Event{
		AuditID: cmp.Or(jsonscan.Text(jsonscan.Get(entry, "operation"), "id"), jsonscan.Text(entry, "insertId")),
		Stage:   event.ResponseComplete, Verb: method[strings.LastIndexByte(method, '.')+1:],
		User:      event.User{Username: cmp.Or(jsonscan.Text(identity, "principalEmail", "principalSubject"), jsonscan.Text(identity, "authoritySelector"))},
		SourceIPs: strings.Fields(jsonscan.Text(caller, "callerIp")), UserAgent: jsonscan.Text(caller, "callerSuppliedUserAgent"),
		ObjectRef:                gkeObject(jsonscan.Text(payload, "resourceName")),
		ResponseStatus:           &event.ResponseStatus{Code: cmp.Or(grpcStatuses[jsonscan.Text(jsonscan.Get(payload, "status"), "code")], 500)},
		RequestReceivedTimestamp: at, StageTimestamp: at,
	}
	decision := jsonscan.Text(jsonscan.Get(entry, "labels"), event.DecisionAnnotation)
	for check := range jsonscan.Elements(jsonscan.Get(payload, "authorizationInfo")) {
		if decision == "" && jsonscan.Text(check, "granted") == "true" {
			decision = "allow"
		}
	}
	e.Annotations = map[string]string{event.DecisionAnnotation: decision, event.DryRunAnnotation: jsonscan.Text(jsonscan.Get(entry, "labels"), event.DryRunAnnotation)}
	maps.DeleteFunc(e.Annotations, func(_, value string) bool { return value == "" })
	if len(e.Annotations) == 0 {
		e.Annotations = nil
	}
	text, err := jsonv2.Marshal(&e)
	if err != nil {
		return ErrMismatch
	}
	return u.event(text)
}

// gkeObject parses GROUP/VERSION[/namespaces/NAMESPACE]/RESOURCE[/NAME[/SUBRESOURCE]].
func gkeObject(resourceName string) *event.ObjectRef {
	parts := strings.SplitN(resourceName, "/", 8)
	if len(parts) < 3 {
		return nil
	}
	o := &event.ObjectRef{APIVersion: parts[1]}
	if parts[0] != "core" {
		o.APIGroup = parts[0]
	}
	if parts = parts[2:]; parts[0] == "namespaces" && len(parts) > 2 {
		o.Namespace, parts = parts[1], parts[2:]
	}
	parts = append(parts, "", "")
	o.Resource, o.Name, o.Subresource = parts[0], parts[1], parts[2]
	return o
}
