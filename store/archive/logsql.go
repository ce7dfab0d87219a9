package archive

import (
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Query says which events are asked for. Empty fields ask for any.
type Query struct {
	Start, End time.Time // of reception: from Start on, before End

	Namespace  string
	Credential string // <release>.<account>: requests for it and writes of its Secret
	AuditID    string
	// KMS asks for changes of KMSSecrets and for writes of Secrets from a KMS instead, and looks at no Credential.
	KMS bool

	page     int  // how many rows are asked for at a time; 0: pageSize
	manyRows bool // one page is unlikely to hold all rows
}

// quote makes a LogsQL string of any value. LogsQL reads strings as Go does.
func quote(s string) string { return strconv.Quote(s) }

func exactly(field, value string) string { return quote(field) + ":=" + quote(value) }

// within begins every filter: the rows of this cluster, of one sort, from start on and before end. Rows that name no
// cluster, as other pipelines may write them, are any cluster's.
func (a *Archive) within(start, end time.Time, source string) string {
	return timeFilter(start, end) + " _stream:{log_source=" + quote(source) + "} " + fieldCluster + ":in(" + quote(a.cluster) + `,"") `
}

// filter is what stands behind that: requests for operations and writes of account Secrets.
func (q Query) filter() string {
	requests := quote(fieldGroup) + ":in(" + quote(event.Group) + "," + quote(attribution.CozystackGroup) + ") " +
		exactly(fieldResource, event.Resource) + " " + quote(fieldSubresource) + `:in("mint","revoke")`
	writes := exactly(fieldResource, "secrets") + " (verb:=deletecollection or "
	if q.Credential != "" {
		requests += " " + exactly(fieldName, q.Credential)
		writes += exactly(fieldName, q.Credential+event.AccountSecretSuffix)
	} else {
		// The word is looked up in an index; the expression alone would read the name of every Secret.
		writes += quote(fieldName) + ":" + quote("account") + " " + quote(fieldName) + ":~" + quote(`\.account$`)
	}
	writes += ")"
	if q.KMS {
		requests = exactly(fieldGroup, event.KMSGroup) + " " + exactly(fieldResource, "kmssecrets")
		writes = exactly(fieldResource, "secrets") + " " + exactly(fieldAgent, event.KMSGroup+"/") + "*"
	}
	filter := "((" + requests + ") or (" + writes + "))"
	if q.Namespace != "" {
		filter += " " + exactly(fieldNamespace, q.Namespace)
	}
	if q.AuditID != "" {
		filter += " " + exactly(fieldAuditID, q.AuditID)
	}
	return filter
}

// matches repeats in Go what the filter asked for, so that nothing foreign comes out whatever a filter lets through.
func (q Query) matches(e *event.Event) bool { return q.selection().Matches(e) }

func (q Query) selection() change.Query {
	return change.Query{Start: q.Start, End: q.End, Namespace: q.Namespace, Credential: q.Credential, AuditID: q.AuditID, KMS: q.KMS}
}

// The widest range of times that the archive is asked for: what its nanoseconds in 64 bits can hold.
var (
	firstTime = time.Date(1970, 1, 1, 0, 0, 0, 0, time.UTC)
	lastTime  = time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)
)

// timeFilter covers what is filed from start on and before end. Rows are filed under whole microseconds.
func timeFilter(start, end time.Time) string {
	from, to := start.UTC().Truncate(time.Microsecond), end.UTC()
	if start.IsZero() || from.Before(firstTime) {
		from = firstTime
	}
	if end.IsZero() || to.After(lastTime) {
		to = lastTime
	}
	if to.Before(firstTime) {
		to = firstTime
	}
	const layout = "2006-01-02T15:04:05.000000000Z"
	return "_time:[" + from.Format(layout) + ", " + to.Format(layout) + ")"
}
