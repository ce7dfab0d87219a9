package logfile

import (
	"context"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/event"
)

// ReadStreamed reads the logs, and passes on the events that ingest would publish.
func (s *Source) ReadStreamed(ctx context.Context, found func(event.Event)) error {
	selection := secretsAndCredentials
	selection.Match = ingest.Streamed.Matches
	return s.read(ctx, time.Time{}, time.Time{}, time.Now(), &selection, func(e event.Event, _ string) { found(e) })
}
