package switching

// An EventKind says what an Event is about.
type EventKind int

const (
	Step    EventKind = iota // something that the run has done or found
	Waiting                  // what the run waits for
	Warning
)

// An Event is one line of progress. It never contains a password, but may quote a server or a client.
type Event struct {
	Kind EventKind
	Text string
	// Underway means that the run has begun or resumed a switch, so a failure leaves it unfinished.
	Underway bool
}

func (e Event) String() string {
	switch e.Kind {
	case Waiting:
		return "Waiting: " + e.Text + "."
	case Warning:
		return "Warning: " + e.Text + "."
	}
	return e.Text
}
