package logfile

import (
	"maps"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

type auditedRequest struct{ namespace, credential, auditID string }

func requestOf(e *event.Event) auditedRequest {
	namespace, credential := e.Account()
	return auditedRequest{namespace, credential, e.AuditID}
}

// markDryRuns marks the dry runs among requests that were logged without their URI, as on GKE. The admission policy shows
// them on mintlog's own write. A client can reuse an audit ID, so each such request needs a write, and none may be real.
func markDryRuns(events []event.Event, own attribution.Identities) {
	requests := map[auditedRequest][]*event.Event{}
	dryWrites, hasRealWrite := map[auditedRequest]map[string]bool{}, map[auditedRequest]bool{}
	for i := range events {
		e := &events[i]
		if e.RequestURI != "" {
			continue
		}
		key, class := requestOf(e), attribution.Classify(e, own)
		switch {
		case class.Outcome == attribution.Refused:
		case class.IsRequest():
			requests[key] = append(requests[key], e)
		case class.Outcome != attribution.DryRun:
			hasRealWrite[key] = true
		case class.Origin == attribution.OriginMintlog && e.IsWrite():
			if dryWrites[key] == nil {
				dryWrites[key] = map[string]bool{}
			}
			dryWrites[key][e.Identity()] = true
		}
	}
	for key, sharing := range requests {
		distinct := map[string]bool{} // overlapping exports repeat events
		for _, e := range sharing {
			distinct[e.Identity()] = true
		}
		if hasRealWrite[key] || len(dryWrites[key]) < len(distinct) {
			continue
		}
		for _, e := range sharing {
			annotations := map[string]string{event.DryRunAnnotation: "true"}
			maps.Copy(annotations, e.Annotations)
			e.Annotations = annotations
		}
	}
}
