package process

import "slices"

// Replica returns the options that start the same program under another name, with more arguments.
func (p *Process) Replica(name string, more ...string) Options {
	options := p.options
	options.Name, options.Arguments = name, slices.Concat(options.Arguments, more)
	return options
}
