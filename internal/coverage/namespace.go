package coverage

// A tenant can cause a loss in their own namespace. It neither excuses a change in another one, nor puts its answers in doubt.

import (
	"slices"

	"github.com/mintlog/mintlog/store/gap"
)

// InNamespace returns the gaps that can lack events of a namespace. An empty namespace stands for any.
func InNamespace(gaps []gap.Gap, namespace string) []gap.Gap {
	return selectGaps(gaps, func(g gap.Gap) bool { return g.Concerns(namespace) })
}

// InNamespace returns the coverage of one namespace.
func (c *Coverage) InNamespace(namespace string) *Coverage {
	part := *c
	part.Missing = slices.DeleteFunc(slices.Clone(c.Missing), func(s Span) bool {
		return !gap.Gap{Namespace: s.Namespace}.Concerns(namespace)
	})
	return &part
}
