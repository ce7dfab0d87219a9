package connect

import (
	"context"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestRedialer(t *testing.T) {
	short := func(attempts int) []time.Duration { return slices.Repeat([]time.Duration{shortTimeout}, attempts) }
	for name, c := range map[string]struct {
		results  []error // the last one repeats
		canceled bool
		timeouts []time.Duration
	}{
		"a silent endpoint, then a live one": {[]error{os.ErrDeadlineExceeded, nil}, false, short(2)},
		"a refusal":                          {[]error{syscall.ECONNREFUSED}, false, short(1)},
		"a slow network":                     {[]error{os.ErrDeadlineExceeded}, false, append(short(shortAttempts), time.Minute)},
		"the caller has given up":            {[]error{os.ErrDeadlineExceeded}, true, short(1)},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if c.canceled {
				cancel()
			}
			var timeouts []time.Duration
			_, err := redialer{lastTimeout: time.Minute}.repeat(ctx, func(timeout time.Duration) (net.Conn, error) {
				timeouts = append(timeouts, timeout)
				return nil, c.results[min(len(timeouts), len(c.results))-1]
			})
			assert.Equal(t, c.results[len(c.results)-1], err)
			assert.Equal(t, c.timeouts, timeouts)
		})
	}
}
