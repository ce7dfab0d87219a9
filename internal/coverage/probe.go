package coverage

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// ProbeSecret is the Secret that a probe patches as a dry run. It does not exist, and no account can have its name. The
// suffix takes the request through the audit policy and the shippers of every release, which all classify a patch by
// mintlog as housekeeping.
const ProbeSecret = "mintlog-probe" + event.AccountSecretSuffix

const probeFormat = "mintlog-probe-%d-%d-%d-%t-%t"

// A Probe is a request that mintlog sends in order to find it in the audit log. Probes are sent in rounds, one to each
// kube-apiserver, and numbered without holes within a series.
type Probe struct {
	Series        int64 // when the series began, in Unix seconds
	Number        int64 // from 1
	Opens, Closes bool  // its round
	// Unanswered is how many probes just before this one got no response. Nobody knows whether those were logged, so this
	// one accounts for their numbers.
	Unanswered int64
}

// AuditID is the Audit-ID header of the probe's request.
func (p Probe) AuditID() string {
	return fmt.Sprintf(probeFormat, p.Series, p.Number, p.Unanswered, p.Opens, p.Closes)
}

// ProbeOf returns the probe that an event claims to be. Any client can send such a request, which changes nothing. It
// proves something only if mintlog sent it.
func ProbeOf(e *event.Event) (p Probe, ok bool) {
	if e.Verb != "patch" || !e.IsWrite() || e.ObjectRef.Name != ProbeSecret || !e.DryRunInURI() {
		return Probe{}, false
	}
	_, err := fmt.Sscanf(e.AuditID, probeFormat, &p.Series, &p.Number, &p.Unanswered, &p.Opens, &p.Closes)
	return p, err == nil && p.Number > p.Unanswered && p.AuditID() == e.AuditID
}

// Run returns what the probe's arrival proves, given when kube-apiserver received it.
func (p Probe) Run(received time.Time) Run {
	r := Run{Series: p.Series, First: p.Number - p.Unanswered, Last: p.Number}
	if p.Opens {
		r.From = received
	}
	if began := time.Unix(p.Series, 0).UTC(); r.First == 1 && began.Before(received) {
		r.From = began
	}
	if p.Closes {
		r.Until = received
	}
	return r
}

// Probing is the state of the sender, as the mintlog-seals ConfigMap stores it.
type Probing struct {
	Series   int64         `json:"series"`
	Sent     int64         `json:"sent"`   // the number of the last probe that a kube-apiserver answered
	SentAt   time.Time     `json:"sentAt"` // or when the series began
	Interval time.Duration `json:"interval"`
	// Unanswered is how many probes since then got no response. Their numbers are not used again.
	Unanswered int64 `json:"unanswered,omitempty"`
	// RequiredFrom is the time from which only probes prove coverage. In an upgraded installation it is zero until the
	// first probe has passed.
	RequiredFrom time.Time `json:"requiredFrom,omitzero"`
}

// A Prober sends probes, and counts them in a state that its caller stores, so that a restart cannot hide a lost one.
type Prober interface {
	// Advance sends a round if one is due. isNew says that no projector has run before.
	Advance(ctx context.Context, state *Probing, isNew bool) error
	// Finish sends a round now.
	Finish(context.Context, *Probing) error
}

// ProbingKey is the ConfigMap's key for Probing. A projector before 0.5.0 removes it.
const ProbingKey = "probes.json"

// ProbeInterval returns the time between two rounds. Its upper bound keeps the watermarks of a day under 2 MiB.
func ProbeInterval(deadline time.Duration) time.Duration { return min(deadline/4, 30*time.Second) }

// probeTransit is the least time that a probe is given to reach the archive.
const probeTransit = 25 * time.Second

// Await gives the events of requests up to a time a moment to reach the archive.
func (p Probing) Await(ctx context.Context, at time.Time) {
	const transit = 3 * time.Second
	if p.Series == 0 {
		return
	}
	select {
	case <-time.After(min(time.Until(at.Add(transit)), transit)):
	case <-ctx.Done():
	}
}

// Patience returns the age at which a watermark is overdue: the attribution deadline, unless probes cannot meet that.
func (p Probing) Patience(deadline time.Duration) time.Duration {
	return max(cmp.Or(deadline, attribution.DefaultDeadline), p.Interval+probeTransit)
}
