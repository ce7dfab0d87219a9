package process

import "slices"

// AddArguments appends arguments for all later starts. It must not run at the same time as Restart.
func (p *Process) AddArguments(arguments ...string) {
	p.options.Arguments = slices.Concat(p.options.Arguments, arguments)
}
