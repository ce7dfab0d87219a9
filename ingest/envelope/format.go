// Package envelope takes audit events out of what container runtimes, log shippers and clouds wrap them in.
//
// Each format has the event at one fixed place, and nothing is searched for inside an event: its request body is the
// client's to choose and can look like any envelope. For the same reason, live ingest is told its format, and only
// offline commands act on Detect.
package envelope

import (
	"bytes"
	"cmp"
	"errors"
	"time"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// A Format says where a record holds its event. The zero value is Plain.
type Format string

const (
	Plain      Format = "plain"      // the event itself, on a line possibly after a text prefix
	CRI        Format = "cri"        // container logs of containerd and CRI-O
	Docker     Format = "docker"     // Docker's json-file driver
	Journald   Format = "journald"   // journalctl -o json
	Message    Format = "message"    // a shipper's message field
	Log        Format = "log"        // a shipper's log field
	CloudWatch Format = "cloudwatch" // EKS: subscriptions, Firehose and the AWS CLI
	AKS        Format = "aks"        // Azure diagnostic records
	GKE        Format = "gke"        // Cloud Logging entries, which lack fields that live attribution needs
)

// WebhookFormats are the names of the formats that the webhook can be configured with.
func WebhookFormats() []string {
	return []string{string(Plain), string(Message), string(Log), string(CloudWatch), string(AKS), string(Docker), string(Journald)}
}

// FileFormats are the names of the formats that file ingest can be configured with.
func FileFormats() []string { return append(WebhookFormats(), string(CRI)) }

func (f Format) String() string { return string(cmp.Or(f, Plain)) }

// IsPlain reports whether records are events.
func (f Format) IsPlain() bool { return f == Plain || f == "" }

// Errors never quote the input.
var (
	ErrMismatch  = errors.New("no audit event where the format has one")
	ErrSyntax    = jsonscan.ErrSyntax
	ErrTruncated = errors.New("the event is truncated")
	ErrSplit     = errors.New("a piece of a line that the container runtime or journald split")
	ErrTooLarge  = jsonscan.ErrTooLarge
)

// Limits, in bytes.
const (
	MaxEvent  = 8 << 20
	MaxRecord = 32 << 20
)

// EventStart is how kube-apiserver starts every line of its log.
const EventStart = `{"kind":"Event","apiVersion":"audit.k8s.io/`

// StartsEvent reports whether text starts with EventStart.
func StartsEvent(text []byte) bool {
	return len(text) >= len(EventStart) && string(text[:len(EventStart)]) == EventStart
}

// isEvent also accepts events without a kind, as in an EventList, and with their members in any order.
func isEvent(text []byte) bool {
	return StartsEvent(text) || jsonscan.Get(text, "auditID", "requestReceivedTimestamp", "stageTimestamp") != nil
}

// EventTime returns an event's stageTimestamp without decoding the rest, or zero.
func EventTime(event []byte) time.Time {
	var t time.Time
	if t.UnmarshalText(bytes.Trim(jsonscan.Get(event, "stageTimestamp"), `"`)) != nil || t.Year() < 1970 || t.Year() > 9998 {
		return time.Time{}
	}
	return t.UTC()
}
