package coverage

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/mintlog/mintlog/store/gap"
)

// Records are what the mintlog-seals ConfigMap stores about losses.
type Records struct {
	// Gaps are the projector's copy of the stream's gaps, with the accepted losses.
	Gaps     []gap.Gap
	Accepted Accepted
	Probing  Probing
}

// Decode reads the ConfigMap's data and annotations. After an error it still returns the parts that were readable.
func Decode(data, annotations map[string]string) (r Records, err error) {
	for key, into := range map[string]any{GapsKey: &r.Gaps, ProbingKey: &r.Probing} {
		if text, isStored := data[key]; isStored {
			err = errors.Join(err, json.Unmarshal([]byte(text), into))
		}
	}
	if err != nil {
		err = fmt.Errorf("the %s ConfigMap is invalid: %w", ConfigMapName, err)
	}
	accepted, invalid := ParseAccepted(annotations)
	r.Accepted, r.Gaps = accepted, accepted.Overlay(r.Gaps)
	return r, errors.Join(err, invalid)
}
