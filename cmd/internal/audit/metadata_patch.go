package audit

import (
	"maps"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// MetadataPatchAnnotation marks a patch of a Secret that touches nothing but its metadata. Events do not keep their bodies.
const MetadataPatchAnnotation = "mintlog/metadata-patch"

// MarkMetadataPatch sets MetadataPatchAnnotation from the text of an event, if that has the request's body.
func MarkMetadataPatch(e *event.Event, text []byte) {
	if e.Verb == "patch" && IsSecretRequest(e) && patchesOnlyMetadata(jsonscan.Get(text, "requestObject")) {
		annotations := map[string]string{MetadataPatchAnnotation: "true"}
		maps.Copy(annotations, e.Annotations)
		e.Annotations = annotations
	}
}

// patchesOnlyMetadata takes a merge patch, an applied object or a JSON patch.
func patchesOnlyMetadata(body []byte) bool {
	parts := 0
	for name := range jsonscan.Members(body) {
		if !slices.Contains([]string{"metadata", "apiVersion", "kind"}, string(name)) {
			return false
		}
		parts++
	}
	for operation := range jsonscan.Elements(body) {
		if !strings.HasPrefix(jsonscan.Text(operation, "path"), "/metadata/") {
			return false
		}
		parts++
	}
	return parts > 0
}
