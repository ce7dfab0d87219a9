package serve

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// knownGaps are the gaps that were open when the stream was last read. They are there while it is down.
type knownGaps struct{ open atomic.Pointer[[]gap.Gap] }

// OpenGaps are those that no replay has closed.
func (k *knownGaps) OpenGaps() []gap.Gap {
	if open := k.open.Load(); open != nil {
		return *open
	}
	return nil
}

// follow is the part that keeps them as the stream has them.
func (k *knownGaps) follow(s *stream.Stream) part {
	return func(ctx context.Context) error {
		return s.FollowGaps(ctx, func(list []gap.Gap) {
			list = slices.DeleteFunc(list, func(g gap.Gap) bool { return !g.Open() })
			k.open.Store(&list)
		})
	}
}
