package coverage

import (
	"context"
	"crypto/rand"
)

// ReplaySource is the source of an event that was read from the archive. The archiver signs it with the row.
const ReplaySource = "archive"

type runKey struct{}

// NewReplay returns a context whose events the stream deduplicates only against each other, so that neither the original
// event nor an earlier replay suppresses them.
func NewReplay(ctx context.Context) context.Context {
	return context.WithValue(ctx, runKey{}, "/"+rand.Text())
}

// ReplayIDSuffix returns what a replay appends to its message IDs. It is empty outside a replay.
func ReplayIDSuffix(ctx context.Context) string {
	suffix, _ := ctx.Value(runKey{}).(string)
	return suffix
}
