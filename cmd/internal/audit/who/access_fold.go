package who

import (
	"slices"
	"strings"
	"unique"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
)

const (
	// maxRepeats is how often a person can repeat a request before it is folded like a controller's.
	maxRepeats = 100
	// maxUnfolded bounds the repeats that are kept in all. Beyond it, people are folded sooner.
	maxUnfolded = 20_000
	// Beyond so many addresses, a user's repeats are one row, unless AccessQuery.EveryAddress is set. Pods change their address
	// with each restart.
	maxAutomatedAddresses, maxPersonAddresses = 16, 100
	// MaxExtraAddresses bounds the addresses that AccessQuery.EveryAddress adds, over all users.
	MaxExtraAddresses = 100_000
)

// A requestKey is what the repeats of a request share.
type requestKey struct {
	kind              unique.Handle[requestKind]
	namespace, secret string
}

// A requestKind is what the requests for many Secrets share.
type requestKind struct {
	actor                  attribution.Actor
	access                 audit.Access
	effect                 attribution.Effect
	cluster, verb, program string
	code                   int
}

// A group is the repeats of a request from one address, or from many.
type group struct {
	folded AccessRow
	each   []AccessRow // nil if there is one, or once they are folded
}

type groupKey struct {
	requestKey
	address       string
	manyAddresses bool
}

// A folder turns requests into rows.
type folder struct {
	groups    map[groupKey]*group
	addresses map[requestKey][]string // up to the limit for the user
	repeats   int                     // that are not folded
	unfolded  int                     // rows in all groups' each

	everyAddress bool
	extra        int // groups beyond those limits
	overflowed   bool
}

func keyOf(r *AccessRow) requestKey {
	program, _, _ := strings.Cut(r.UserAgent, "/")
	return requestKey{unique.Make(requestKind{r.Actor(), r.Access, r.Effect, r.Cluster, r.Verb, program, r.Code}), r.Namespace, r.Secret}
}

func (f *folder) add(r AccessRow) {
	// The strings of an event are slices of its whole line. Most have few values, so rows share a copy.
	for _, s := range []*string{&r.Namespace, &r.Verb, &r.Who, &r.ActingAs, &r.Person, &r.Token, &r.Pod, &r.Address, &r.UserAgent, &r.Selector} {
		if *s != "" {
			*s = unique.Make(*s).Value()
		}
	}
	r.Secret, r.AuditID = strings.Clone(r.Secret), strings.Clone(r.AuditID)
	key := keyOf(&r)
	own, many := groupKey{key, r.Address, false}, groupKey{key, "", true}
	switch addresses := f.addresses[key]; {
	case f.groups[own] != nil:
		f.repeat(f.groups[own], r)
	case f.groups[many] != nil:
		f.groups[many].folded.merge(r)
	case len(addresses) < maxAutomatedAddresses, !r.Automated && len(addresses) < maxPersonAddresses:
		f.groups[own], f.addresses[key] = &group{folded: r}, append(addresses, r.Address)
	case f.everyAddress && f.extra < MaxExtraAddresses:
		f.groups[own], f.extra = &group{folded: r}, f.extra+1
	case f.everyAddress:
		r.ManyAddresses, f.overflowed = true, true
		f.groups[many] = &group{folded: r}
	default:
		r.ManyAddresses = true
		for _, address := range addresses {
			earlier := groupKey{key, address, false}
			r.merge(f.groups[earlier].folded)
			f.fold(f.groups[earlier])
			delete(f.groups, earlier)
		}
		f.groups[many] = &group{folded: r}
	}
}

func (f *folder) repeat(g *group, r AccessRow) {
	if r.Automated || g.folded.Count >= f.repeats {
		f.fold(g)
	} else if g.each == nil && g.folded.Count == 1 {
		g.each, f.unfolded = []AccessRow{g.folded, r}, f.unfolded+2
	} else if g.each != nil {
		g.each, f.unfolded = append(g.each, r), f.unfolded+1
	}
	for g.folded.merge(r); f.unfolded > maxUnfolded; {
		f.repeats /= 2
		for _, g := range f.groups {
			if g.folded.Count > f.repeats {
				f.fold(g)
			}
		}
	}
}

func (f *folder) fold(g *group) { g.each, f.unfolded = nil, f.unfolded-len(g.each) }

// merge keeps the details of the newer row.
func (r *AccessRow) merge(other AccessRow) {
	count, first, many := r.Count+other.Count, r.FirstTime, r.ManyAddresses
	if other.FirstTime.Before(first) {
		first = other.FirstTime
	}
	if newestFirst(other, *r) < 0 {
		*r = other
	}
	r.Count, r.FirstTime, r.ManyAddresses = count, first, many
}

func (f *folder) all() (rows []AccessRow) {
	rows = slices.Grow(rows, len(f.groups)+f.unfolded) // growing in steps takes more memory than the groups
	for _, g := range f.groups {
		if rows = append(rows, g.each...); g.each == nil {
			rows = append(rows, g.folded)
		}
	}
	return rows
}
