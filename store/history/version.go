package history

import (
	"encoding/json"
	"errors"
	"fmt"
)

// formatVersion is the newest annotation format that this release reads. An annotation without a "version" field has
// this format or an older one; a release that changes the meaning of a field must write a higher number.
const formatVersion = 2

// ErrNewerFormat is returned by Parse for an annotation in a format that this release does not know.
var ErrNewerFormat = errors.New("the history was written by a newer release of mintlog")

func checkVersion(annotation string) error {
	var header struct {
		Version int `json:"version"`
	}
	if json.Unmarshal([]byte(annotation), &header) == nil && header.Version > formatVersion {
		return fmt.Errorf("%w: format %d, and this release reads up to %d", ErrNewerFormat, header.Version, formatVersion)
	}
	return nil
}
