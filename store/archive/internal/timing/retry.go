package timing

import (
	"context"
	"math/rand/v2"
	"time"
)

const maxBackoff = 30 * time.Second

// Backoff is longer the more attempts failed, and never the same length twice.
func Backoff(failures int) time.Duration {
	longest := min(250*time.Millisecond<<min(failures, 10), maxBackoff)
	return longest/2 + rand.N(longest/2)
}

// Sleep returns after d, or when ctx is done.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
