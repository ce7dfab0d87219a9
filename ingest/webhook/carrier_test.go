package webhook

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

func jsonString(text string) string {
	quoted, _ := json.Marshal(text) // a string always marshals
	return string(quoted)
}

func TestCloudRecordsCarriedByShippers(t *testing.T) {
	need.Time(t)
	events := auditlog.Mints(time.Now(), 0, 2)
	lines := auditlog.Lines(events...)
	subscription := auditlog.CloudWatch(lines)
	diagnostics := func(category string) string {
		const record = `{"category":%q,"properties":{"log":%s}}`
		return `{"records":[` + fmt.Sprintf(record, category, jsonString(lines[0])) + "," + fmt.Sprintf(record, category, jsonString(lines[1])) + "]}"
	}
	vector := func(source, message string) string {
		return `{"message":` + jsonString(message) + `,"source_type":"` + source + `","timestamp":"2026-05-04T08:00:00Z"}`
	}
	kafka := func(payload string) string {
		return `[{"date":1777881600.1,"topic":"audit","partition":0,"offset":7,"error":null,"key":null,"payload":` + payload + "}]"
	}
	post := func(t *testing.T, format envelope.Format, body string) (status int, reply string, identities []string) {
		b := newBench(t)
		b.options.Format = format
		b.start()
		a := b.post(body)
		return a.status, a.body, auditlog.Identities(b.published.events)
	}
	for name, c := range map[string]struct {
		format envelope.Format
		body   string
	}{
		"Vector from Firehose":   {envelope.CloudWatch, "[" + vector("aws_kinesis_firehose", subscription) + "]"},
		"Vector from S3":         {envelope.CloudWatch, "[" + vector("aws_s3", auditlog.CloudWatch(lines[:1])+auditlog.CloudWatch(lines[1:])) + "]"},
		"Vector from Kafka":      {envelope.AKS, "[" + vector("kafka", diagnostics("kube-audit")) + "]"},
		"Fluent Bit from Kafka":  {envelope.AKS, kafka(jsonString(diagnostics("kube-audit")))},
		"Fluent Bit, JSON Kafka": {envelope.AKS, kafka(diagnostics("kube-audit-admin"))},
		"Lambda":                 {envelope.CloudWatch, `{"awslogs":{"data":"` + base64.StdEncoding.EncodeToString([]byte(auditlog.Gzip(subscription))) + `"}}`},
	} {
		t.Run(name, func(t *testing.T) {
			status, reply, got := post(t, c.format, c.body)
			require.Equal(t, 200, status, reply)
			require.Equal(t, auditlog.Identities(events), got)

			status, reply, got = post(t, envelope.Plain, c.body)
			require.Equal(t, 400, status)
			require.Contains(t, reply, "looks like the format "+string(c.format))
			require.Empty(t, got)
		})
	}
	t.Run("Vector with one event per record", func(t *testing.T) {
		_, _, got := post(t, envelope.CloudWatch, vector("aws_s3", lines[0])+vector("aws_s3", lines[1]))
		require.Equal(t, auditlog.Identities(events), got)
	})
	t.Run("other logs and nested carriers yield no event", func(t *testing.T) {
		for _, body := range []string{
			vector("aws_s3", strings.Replace(subscription, "kube-apiserver-audit-77", "kube-scheduler-77", 1)),
			vector("kafka", diagnostics("kube-scheduler")),
			vector("kafka", vector("aws_s3", vector("aws_s3", subscription))),
			`{"logStream":"kube-scheduler-77","source_type":"aws_s3","message":` + jsonString(subscription) + "}",
			auditlog.CloudWatch([]string{vector("aws_s3", subscription)}),
		} {
			for _, format := range []envelope.Format{envelope.CloudWatch, envelope.AKS} {
				_, _, got := post(t, format, body)
				require.Empty(t, got, "%s: %.80s", format, body)
			}
		}
	})
}

func TestLineJoinedByFluentBitIsWhole(t *testing.T) {
	events := auditlog.Mints(time.Now(), 0, 2)
	long := auditlog.Line(events[0], jsonString(strings.Repeat("x", 20<<10)))
	b := newBench(t)
	b.options.Format = envelope.Log
	b.start()
	const record = `{"time":"2026-05-04T08:00:00Z","stream":"stdout","_p":%q,"log":%s}`
	body := fmt.Sprintf(record, "P", jsonString(long)) + fmt.Sprintf(record, "F", jsonString(auditlog.Line(events[1], "")))
	require.Equal(t, 200, b.post(body).status)
	require.Equal(t, auditlog.Identities(events), auditlog.Identities(b.published.events))
}
