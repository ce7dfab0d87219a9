package search

import (
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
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

	page       int  // how many rows are asked for at a time; 0: pageSize
	manyRows   bool // one page is unlikely to hold all rows
	countFirst bool // all rows will be read, so it pays to count them and split the range
	// narrowing is a further filter, with a leading space, for rows that cannot change the result.
	narrowing string
}

// within begins every filter: the rows of this cluster, of one sort, from start on and before end. Rows that name no
// cluster, as other pipelines may write them, are any cluster's.
func (a *Archive) within(start, end time.Time, source string) string {
	return vlogs.TimeFilter(start, end) + " _stream:{log_source=" + vlogs.Quote(source) + "} " + format.FieldCluster + ":in(" + vlogs.Quote(a.cluster) + `,"") `
}

// Filter is what stands behind that: requests for operations and writes of account Secrets.
func Filter(q Query) string {
	requests := vlogs.Quote(format.FieldGroup) + ":in(" + vlogs.Quote(event.Group) + "," + vlogs.Quote(attribution.CozystackGroup) + ") " +
		vlogs.Exactly(format.FieldResource, event.Resource) + " " + vlogs.Quote(format.FieldSubresource) + `:in("mint","revoke")`
	writes := vlogs.Exactly(format.FieldResource, "secrets") + " (verb:=deletecollection or "
	if q.Credential != "" {
		requests += " " + vlogs.Exactly(format.FieldName, q.Credential)
		writes += vlogs.Exactly(format.FieldName, q.Credential+event.AccountSecretSuffix)
	} else {
		// The word is looked up in an index; the expression alone would read the name of every Secret.
		writes += vlogs.Quote(format.FieldName) + ":" + vlogs.Quote("account") + " " + vlogs.Quote(format.FieldName) + ":~" + vlogs.Quote(`\.account$`)
	}
	writes += ")"
	if q.KMS {
		requests = vlogs.Exactly(format.FieldGroup, event.KMSGroup) + " " + vlogs.Exactly(format.FieldResource, "kmssecrets")
		writes = vlogs.Exactly(format.FieldResource, "secrets") + " " + vlogs.Exactly(format.FieldAgent, event.KMSGroup+"/") + "*"
	}
	filter := "((" + requests + ") or (" + writes + "))"
	if q.Namespace != "" {
		filter += " " + vlogs.Exactly(format.FieldNamespace, q.Namespace)
	}
	if q.AuditID != "" {
		filter += " " + vlogs.Exactly(format.FieldAuditID, q.AuditID)
	}
	return filter + q.narrowing
}

// matches repeats in Go what the filter asked for, so that nothing foreign comes out whatever a filter lets through.
func matches(q Query, e *event.Event) bool { return selectionOf(q).Matches(e) }

func selectionOf(q Query) change.Query {
	return change.Query{Start: q.Start, End: q.End, Namespace: q.Namespace, Credential: q.Credential, AuditID: q.AuditID, KMS: q.KMS}
}

// InBatch is the filter for the rows that name a batch.
var InBatch = "!" + vlogs.Exactly(format.FieldBatch, "")
