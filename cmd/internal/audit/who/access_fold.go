package who

import (
	"iter"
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

type groupKey struct {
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

// An extraKey identifies a group that only AccessQuery.EveryAddress keeps.
type extraKey struct {
	first    *group // of its groupKey
	address  string
	overflow bool // the group holds all addresses beyond MaxExtraAddresses
}

// A folder turns requests into rows.
type folder struct {
	groups   map[groupKey][]*group
	repeats  int // that are not folded
	unfolded int // rows in all groups' each

	everyAddress bool
	extra        map[extraKey]*group
	overflowed   bool
}

func keyOf(r *AccessRow) groupKey {
	program, _, _ := strings.Cut(r.UserAgent, "/")
	return groupKey{unique.Make(requestKind{r.Actor(), r.Access, r.Effect, r.Cluster, r.Verb, program, r.Code}), r.Namespace, r.Secret}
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
	groups := f.groups[key]
	i := slices.IndexFunc(groups, func(g *group) bool { return g.folded.ManyAddresses || g.folded.Address == r.Address })
	switch {
	case i >= 0:
		f.repeat(groups[i], r)
	case len(groups) < maxAutomatedAddresses || !r.Automated && len(groups) < maxPersonAddresses:
		f.groups[key] = append(groups, &group{folded: r})
	case f.everyAddress:
		f.addExtra(groups[0], r)
	default:
		r.ManyAddresses = true
		for _, g := range groups {
			r.merge(g.folded)
			f.fold(g)
		}
		f.groups[key] = []*group{{folded: r}}
	}
}

func (f *folder) addExtra(first *group, r AccessRow) {
	own, overflow := extraKey{first: first, address: r.Address}, extraKey{first: first, overflow: true}
	switch {
	case f.extra[own] != nil:
		f.repeat(f.extra[own], r)
	case len(f.extra) < MaxExtraAddresses:
		f.extra[own] = &group{folded: r}
	case f.extra[overflow] != nil:
		f.extra[overflow].folded.merge(r)
	default:
		r.ManyAddresses, f.overflowed = true, true
		f.extra[overflow] = &group{folded: r}
	}
}

func (f *folder) allGroups() iter.Seq[*group] {
	return func(yield func(*group) bool) {
		for _, groups := range f.groups {
			for _, g := range groups {
				if !yield(g) {
					return
				}
			}
		}
		for _, g := range f.extra {
			if !yield(g) {
				return
			}
		}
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
		for g := range f.allGroups() {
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
	count := 0
	for g := range f.allGroups() {
		count += max(len(g.each), 1)
	}
	rows = slices.Grow(rows, count) // growing in steps takes more memory than the groups
	for g := range f.allGroups() {
		if rows = append(rows, g.each...); g.each == nil {
			rows = append(rows, g.folded)
		}
	}
	return rows
}
