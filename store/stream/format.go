package stream

import (
	"errors"
	"fmt"
	"strconv"
)

// storedFormat is the version of everything in the streams and buckets: events, batches, evidence, gaps and the
// heartbeat. Raise it when an older release would misread or destroy what this one writes. Formats 1 (release 0.1.0) and
// 2 (0.2.0) were stored without a number.
const storedFormat = 2

// Metadata keys of streams, buckets and consumers.
const (
	formatKey  = "mintlog.format"
	managerKey = "mintlog.manager"
)

// Values of managerKey.
const (
	configuredManager = "configured" // a process that was told the sizes and replicas
	fallbackManager   = "fallback"   // see Options.ManageIfUnmanaged
)

// ErrNewerFormat is returned for a stream, bucket or consumer in a format that this release does not know.
var ErrNewerFormat = errors.New("written by a newer release of mintlog")

func (s *Stream) metadata() map[string]string {
	manager := configuredManager
	if s.options.Existing {
		manager = fallbackManager
	}
	return map[string]string{formatKey: strconv.Itoa(storedFormat), managerKey: manager}
}

func checkFormat(metadata map[string]string) error {
	text, labelled := metadata[formatKey]
	if format, err := strconv.Atoi(text); labelled && (err != nil || format > storedFormat) {
		return fmt.Errorf("%w (stored format %q; this release reads up to %d): run that release, or restore a backup from before the upgrade",
			ErrNewerFormat, text, storedFormat)
	}
	return nil
}
