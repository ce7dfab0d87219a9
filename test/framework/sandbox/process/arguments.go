package process

import (
	"fmt"
	"slices"
)

// AddArguments appends arguments for all later starts. It must not run at the same time as Restart.
func (p *Process) AddArguments(arguments ...string) {
	p.options.Arguments = slices.Concat(p.options.Arguments, arguments)
}

// ReplaceArgument replaces an argument for all later starts. It must not run at the same time as Restart.
func (p *Process) ReplaceArgument(old, new string) error {
	i := slices.Index(p.options.Arguments, old)
	if i < 0 {
		return fmt.Errorf("%s has no argument %q", p.Name(), old)
	}
	p.options.Arguments = slices.Replace(slices.Clone(p.options.Arguments), i, i+1, new)
	return nil
}
