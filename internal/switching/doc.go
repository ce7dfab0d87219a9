// Package switching has what mintlog's own commands and package rotation exchange: the database that a switch asks, and the
// events that it reports.
package switching

// Hooks connect a switch to the command that runs it.
type Hooks struct {
	// OpenEngine, if set, is called once, with the kind of the logins' application and the format of their passwords. It makes
	// no connection.
	OpenEngine func(kind, format string) (Engine, error)
	// Report, if set, receives each event.
	Report func(Event)
	// DeclaresRotation means that the command declares the rotation itself, so the switch need not advise that.
	DeclaresRotation bool
}
