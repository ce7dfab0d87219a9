package auditlog

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/store/event"
)

func marshal(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // strings and numbers always marshal
	}
	return string(text)
}

// Line is an event as kube-apiserver writes it, without the line break. requestObject is JSON, or empty.
func Line(e event.Event, requestObject string) string {
	var b strings.Builder
	put := func(name string, value any) {
		if text := marshal(value); text != `""` && text != "null" {
			fmt.Fprintf(&b, `,"%s":%s`, name, text)
		}
	}
	b.WriteString(`{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata"`)
	put("auditID", e.AuditID)
	put("stage", e.Stage)
	put("requestURI", e.RequestURI)
	put("verb", e.Verb)
	put("user", e.User)
	put("impersonatedUser", e.ImpersonatedUser)
	put("sourceIPs", e.SourceIPs)
	put("userAgent", e.UserAgent)
	if o := e.ObjectRef; o != nil {
		b.WriteString(`,"objectRef":{"resource":` + marshal(o.Resource))
		put("namespace", o.Namespace)
		put("name", o.Name)
		put("uid", o.UID)
		put("apiGroup", o.APIGroup)
		put("apiVersion", o.APIVersion)
		put("subresource", o.Subresource)
		b.WriteString("}")
	}
	if s := e.ResponseStatus; s != nil {
		b.WriteString(`,"responseStatus":{"metadata":{}`)
		put("status", s.Status)
		put("message", s.Message)
		put("reason", s.Reason)
		if s.Details.UID != "" {
			put("details", s.Details)
		}
		put("code", s.Code)
		b.WriteString("}")
	}
	if requestObject != "" {
		b.WriteString(`,"requestObject":` + requestObject)
	}
	const microseconds = "2006-01-02T15:04:05.000000Z"
	put("requestReceivedTimestamp", e.RequestReceivedTimestamp.UTC().Format(microseconds))
	put("stageTimestamp", e.StageTimestamp.UTC().Format(microseconds))
	put("annotations", e.Annotations)
	return b.String() + "}"
}

// Lines are the lines of the events.
func Lines(events ...event.Event) (lines []string) {
	for _, e := range events {
		lines = append(lines, Line(e, ""))
	}
	return lines
}

// Gzip compresses text.
func Gzip(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text)) // a Buffer does not fail
	_ = w.Close()
	return b.String()
}

// A Shape is one way in which audit lines reach mintlog.
type Shape struct {
	Name, Format string
	// File and Webhook say whether live ingest reads it, in addition to the offline commands.
	File, Webhook bool
	Wrap          func(lines []string) string
}

const (
	stamp = "2026-05-04T08:00:00.123456789Z"
	klog  = "I0504 08:00:00.000001       1 controller.go:42] quota admission added evaluator"
)

func join(lines []string, separator string, wrap func(string) string) string {
	var wrapped []string
	for _, line := range lines {
		wrapped = append(wrapped, wrap(line))
	}
	return strings.Join(wrapped, separator)
}

func raw(layout string) func(string) string {
	return func(line string) string { return fmt.Sprintf(layout, line) }
}

func quoted(layout string) func(string) string {
	return func(line string) string { return fmt.Sprintf(layout, marshal(line)) }
}

func perLine(wrap func(string) string) func([]string) string {
	return func(lines []string) string { return join(lines, "\n", wrap) + "\n" }
}

func listed(before, after string, wrap func(string) string) func([]string) string {
	return func(lines []string) string { return before + join(lines, ",", wrap) + after + "\n" }
}

// inPieces splits long lines as container runtimes and journald do.
func inPieces(size int, partial, last func(string) string) func([]string) string {
	return perLine(func(line string) (text string) {
		for ; len(line) > size; line = line[size:] {
			text += partial(line[:size]) + "\n"
		}
		return text + last(line)
	})
}

func indent(line string) string {
	var b bytes.Buffer
	if err := json.Indent(&b, []byte(line), "", "  "); err != nil {
		panic(err)
	}
	return b.String()
}

// CloudWatch is the message that a CloudWatch Logs subscription delivers for an EKS audit stream.
func CloudWatch(lines []string) string {
	return `{"messageType":"DATA_MESSAGE","logGroup":"/aws/eks/test/cluster","logStream":"kube-apiserver-audit-77","logEvents":[` +
		join(lines, ",", quoted(`{"id":"1","timestamp":1777881600000,"message":%s}`)) + "]}"
}

func firehoseObject(lines []string) string {
	text := `{"messageType":"CONTROL_MESSAGE","logGroup":"","logStream":"","logEvents":[{"id":"","message":"health check"}]}`
	for some := range slices.Chunk(lines, 2) {
		text += CloudWatch(some)
	}
	return text
}

func firehoseRequest(lines []string) string {
	return `{"requestId":"1","records":[{"data":"` + base64.StdEncoding.EncodeToString([]byte(Gzip(CloudWatch(lines)))) + "\"}]}\n"
}

// Shapes are all that carry whole events.
func Shapes() []Shape {
	item := func(line string) string {
		return strings.Replace(line, `"kind":"Event","apiVersion":"audit.k8s.io/v1",`, "", 1)
	}
	eventList := listed(`{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[`, "]}", item)
	docker := quoted(`{"log":%s,"stream":"stdout","time":"` + stamp + `"}`)
	aks := quoted(`{"category":"kube-audit","properties":{"log":%s,"stream":"stdout"}}`)
	return []Shape{
		{"lines", "plain", true, true, perLine(raw("%s"))},
		{"CRLF", "plain", true, true, perLine(raw("%s\r"))},
		{"BOM", "plain", true, true, func(lines []string) string { return "\ufeff" + perLine(raw("%s"))(lines) }},
		{"node prefix", "plain", true, false, perLine(raw("control-1.test %s"))},
		{"kubectl prefix", "plain", true, false, perLine(raw("[pod/kube-apiserver-1/kube-apiserver] %s"))},
		{"CloudWatch export", "plain", true, false, perLine(raw(stamp + " %s"))},
		{"journal text", "plain", true, false, perLine(raw("May 04 08:00:00 control-1 k3s[812]: %s"))},
		{"EventList", "plain", true, true, eventList},
		{"array", "plain", true, true, listed("[", "]", raw("%s"))},
		{"indented", "plain", false, true, perLine(indent)},
		{"indented EventList", "plain", false, true, func(lines []string) string { return indent(eventList(lines)) }},
		{"CRI", "cri", true, false, inPieces(16<<10, raw(stamp+" stdout P %s\n"+stamp+" stderr F "+klog), raw(stamp+" stdout F %s"))},
		{"Docker", "docker", true, true, inPieces(16<<10, docker, func(line string) string { return docker(line + "\n") })},
		{"journal", "journald", true, true, inPieces(48<<10, quoted(`{"_LINE_BREAK":"line-max","MESSAGE":%s}`), quoted(`{"MESSAGE":%s}`+"\n"+`{"MESSAGE":"`+klog+`"}`))},
		{"message", "message", true, true, perLine(quoted(`{"log":{"offset":7},"message":%s}`))},
		{"parsed message", "message", true, true, listed("[", "]", raw(`{"host":"a","message":%s}`))},
		{"log", "log", true, true, inPieces(16<<10, quoted(`{"logtag":"P","log":%s}`), quoted(`{"logtag":"F","log":%s}`))},
		{"Firehose object", "cloudwatch", false, true, firehoseObject},
		{"Firehose request", "cloudwatch", true, true, firehoseRequest},
		{"AWS CLI", "cloudwatch", true, true, listed(`{"events":[`, "]}", quoted(`{"logStreamName":"kube-apiserver-audit-77","message":%s}`))},
		{"Event Hubs", "aks", true, true, listed(`{"records":[{"category":"kube-scheduler","properties":{"log":"`+klog+`"}},`, "]}", aks)},
		{"storage account", "aks", true, true, perLine(aks)},
	}
}
