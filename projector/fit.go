package projector

import (
	"maps"

	"github.com/mintlog/mintlog/store/history"
)

// fit encodes a history so that it goes with the other annotations: entries are dropped, the oldest first, then findings,
// then writers. The empty history is no annotation.
func fit(h history.History, annotations map[string]string) (annotation string, dropped int) {
	return fitInto(h, room(annotations))
}

// room is what the other annotations leave.
func room(annotations map[string]string) int {
	others := maps.Clone(annotations)
	delete(others, history.Annotation)
	return history.MaxAnnotationBytes - history.AnnotationBytes(others) - len(history.Annotation)
}

func fitInto(h history.History, room int) (annotation string, dropped int) {
	for ; len(h.Entries)+len(h.Findings)+len(h.Writers)+len(h.Candidates) > 0; dropped++ {
		if annotation = h.Encode(); len(annotation) <= room {
			return annotation, dropped
		}
		switch {
		case len(h.Entries) > 0:
			h.Entries = h.Entries[:len(h.Entries)-1]
		case len(h.Findings) > 0:
			h.Findings = h.Findings[:len(h.Findings)-1]
		case len(h.Candidates) > 0:
			h.Candidates = nil // all at once: a shortened list would blame whoever is left
		default:
			h.Writers = h.Writers[:len(h.Writers)-1]
		}
	}
	return "", dropped
}
