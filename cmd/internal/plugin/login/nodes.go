package login

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
)

// A resolver is net.Resolver.LookupNetIP.
type resolver func(ctx context.Context, network, host string) ([]netip.Addr, error)

// onEveryNode repeats an attempt for each address behind a headless Service, and decides only if they agree. Each node
// of a Valkey cluster loads its users by itself, and a client talks to all of them.
func onEveryNode(connect attempt, resolve resolver) attempt {
	return func(ctx context.Context, a Account, password string) result {
		addresses, _ := resolve(ctx, "ip", a.Host)  // connect reports a name that does not resolve
		if slices.ContainsFunc(addresses, isIPv4) { // a node may have an address in each family
			addresses = slices.DeleteFunc(addresses, func(address netip.Addr) bool { return !isIPv4(address) })
		}
		if len(addresses) < 2 {
			return connect(ctx, a, password)
		}
		var agreed result
		for i, address := range addresses {
			a.Host = address.Unmap().String()
			r := connect(ctx, a, password)
			if !slices.Contains([]verdict{accepted, refused}, r.verdict) {
				return r
			}
			if i > 0 && r.verdict != agreed.verdict {
				return result{undecided, fmt.Sprintf("only one of %s and %s accepts the password", addresses[0].Unmap(), a.Host)}
			}
			agreed = r
		}
		return agreed
	}
}

func isIPv4(address netip.Addr) bool { return address.Unmap().Is4() }
