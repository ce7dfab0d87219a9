package login

import (
	"context"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLoginOnEveryNode(t *testing.T) {
	verdicts := map[string]verdict{"cache": accepted, "10.0.0.1": accepted, "10.0.0.2": accepted, "10.0.0.3": refused, "10.0.0.4": refused}
	connect := func(_ context.Context, a Account, _ string) result { return result{verdict: verdicts[a.Host]} }
	for name, c := range map[string]struct {
		addresses string
		want      verdict
	}{
		"all accept":              {"10.0.0.1 10.0.0.2", accepted},
		"all refuse":              {"10.0.0.3 10.0.0.4", refused},
		"the last is behind":      {"10.0.0.1 10.0.0.2 10.0.0.3", undecided},
		"the first is behind":     {"10.0.0.3 10.0.0.1", undecided},
		"one is unreachable":      {"10.0.0.3 10.0.0.9", undecided},
		"one node, both families": {"::1 127.0.0.1", accepted},
	} {
		t.Run(name, func(t *testing.T) {
			resolve := func(context.Context, string, string) (addresses []netip.Addr, _ error) {
				for address := range strings.FieldsSeq(c.addresses) {
					addresses = append(addresses, netip.MustParseAddr(address))
				}
				return addresses, nil
			}
			assert.Equal(t, c.want, onEveryNode(connect, resolve)(t.Context(), Account{Host: "cache"}, "password").verdict)
		})
	}
}
