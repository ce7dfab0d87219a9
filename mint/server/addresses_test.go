package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// kube-apiserver appends its peer's address to X-Forwarded-For, and logs it as the last source address.
func TestForwardedAddresses(t *testing.T) {
	for name, lines := range map[string][]string{
		"direct":         {"X-Forwarded-For: 2001:db8::7"},
		"behind a proxy": {"X-Forwarded-For: 192.0.2.1, 2001:db8::7"},
		"in two headers": {"X-Forwarded-For: 192.0.2.1", "X-Forwarded-For: 2001:db8::7"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGuarded(t)
			g.send(t, "POST", mintPath, header(lines...), "{}")
			require.Len(t, g.passed, 1)
			logged := match.SenderDigest(anID, event.User{}, []string{"2001:db8::7"})
			require.Equal(t, logged, match.SenderDigest(anID, event.User{}, match.Addresses(g.passed[0].Context())))
		})
	}
}
