package coverage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// ProbeSecret is the Secret that a probe patches as a dry run. It does not exist, and no account can have its name. The
// suffix takes the request through the audit policy and the shippers of every release, which all classify a patch by
// mintlog as housekeeping.
const ProbeSecret = "mintlog-probe" + event.AccountSecretSuffix

const probeFormat = "mintlog-probe-%d-%d-%d-%t-%t"

// A Probe is a request that mintlog sends in order to find it in the audit log. Probes are sent in rounds, one to each
// kube-apiserver, and numbered without holes within a series.
type Probe struct {
	Series        int64 // identifies the counter, which is replaced only if it was lost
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
	if p.Closes {
		r.Until = received
	}
	return r
}

// MaxClockLead is how far a probe's time can lie beyond its arrival in the stream.
const MaxClockLead = time.Minute

// Arrival is Run for a probe that the stream stored at a time.
func (p Probe) Arrival(received, stored time.Time) Run {
	return p.Run(earlier(received, stored.Add(MaxClockLead)).UTC().Truncate(time.Microsecond))
}

// Probing is the state of the sender, as the mintlog-seals ConfigMap stores it.
type Probing struct {
	Series   int64         `json:"series"` // when the counter was created, in Unix seconds
	Sent     int64         `json:"sent"`   // the number of the last probe that a kube-apiserver answered
	SentAt   time.Time     `json:"sentAt"` // or when the series began
	Interval time.Duration `json:"interval"`
	// Unanswered is how many probes since then got no response. Their numbers are not used again.
	Unanswered int64 `json:"unanswered,omitempty"`
	// RequiredFrom is the time from which only probes prove coverage. In an upgraded installation it is zero until the
	// first probe has passed.
	RequiredFrom time.Time `json:"requiredFrom,omitzero"`
	// Deadline is the installation's attribution deadline, for callers who cannot read its workloads.
	Deadline time.Duration `json:"deadline,omitempty"`

	// Addresses is how many kube-apiserver addresses the last round went to. It is 0 if the projector may not list them.
	Addresses int `json:"addresses,omitempty"`
	// UnansweredSince has the addresses that did not answer the last round, with the time of their first failure.
	UnansweredSince map[string]time.Time `json:"unansweredSince,omitempty"`

	// Periods are a copy of those that the archiver signs, for readers without access to VictoriaLogs. Periods that ended
	// before CopiedFrom may be absent. A projector before 0.6.0 sets neither field.
	Periods    []Run     `json:"periods,omitempty"`
	CopiedFrom time.Time `json:"copiedFrom,omitzero"`
	// Streamed are the periods whose probes have reached the stream, but not all the archive. A projector before 0.8.0 removes them.
	Streamed []Run `json:"streamed,omitempty"`

	// Rosters and Lost, oldest first, say whose log a hole lacks. A projector before 0.7.0 removes them.
	Rosters []Roster     `json:"rosters,omitempty"`
	Lost    []LostProbes `json:"lost,omitempty"`
	// Owed are the probes for servers that have not answered since a pause. Until they arrive, the pause is a hole.
	Owed []OwedProbe `json:"owed,omitempty"`
}

// NoteArrivals updates the state from the archiver's record of probes.
func (p *Probing) NoteArrivals(runs []Run) {
	hasPassed := false
	for _, r := range runs {
		if r.Series != p.Series {
			continue
		}
		hasPassed = hasPassed || !r.isFragment()
		// Another replica may be sending the next round. Repeating it with shifted numbers could hide a lost probe.
		endOfNextRound := p.Sent + p.Unanswered + int64(p.Addresses) + 1
		if isRestored := r.Last > endOfNextRound; isRestored {
			p.Sent, p.Unanswered = r.Last, 0
		}
	}
	p.Periods = Periods(slices.Concat(p.Periods, Periods(runs)))
	if surplus := len(p.Periods) - maxPeriods; surplus > 0 {
		p.Periods = p.Periods[surplus:]
		p.CopiedFrom = p.Periods[0].From
	}
	p.noteLostProbes(runs)
	if hasPassed {
		marks := NewWatermarks(p.Periods, time.Time{})
		marks.RequiredFrom = cmp.Or(p.RequiredFrom, marks.RequiredFrom)
		p.RequiredFrom = marks.start()
	}
}

// WithHoles returns the recorded gaps and those of the overdue holes between the copied periods, the last found first.
func (p Probing) WithHoles(recorded []gap.Gap, now time.Time) []gap.Gap {
	return p.withHoles(recorded, now, p.Patience(p.Deadline))
}

func (p Probing) withHoles(recorded []gap.Gap, now time.Time, patience time.Duration) []gap.Gap {
	if p.CopiedFrom.IsZero() {
		return recorded
	}
	if p.hasNoArchive(recorded) { // nothing can be missing from it until it is enabled
		return selectGaps(recorded, func(g gap.Gap) bool { return g.Source != DisabledSource })
	}
	holes, _ := Archive{Now: now, Gaps: recorded, Watermarks: p.watermarks(p.Periods), Lost: p.Lost, Patience: patience}.unprobedFrom(time.Time{})
	all := append(holes, recorded...)
	slices.SortStableFunc(all, func(a, b gap.Gap) int { return b.FoundAt.Compare(a.FoundAt) })
	return all
}

func (p Probing) watermarks(periods []Run) Watermarks {
	marks := NewWatermarks(periods, time.Time{})
	if marks.RequiredFrom = p.RequiredFrom; !p.RequiredFrom.IsZero() {
		marks.RequiredFrom = later(p.RequiredFrom, p.CopiedFrom)
	}
	return marks
}

// hasNoArchive reports whether no probe has ever been archived, and the newest ones were not meant to be.
func (p Probing) hasNoArchive(recorded []gap.Gap) bool {
	lastLogged := p.SentAt
	if since, isUnlogged := UnloggedSince(recorded); isUnlogged {
		lastLogged = since
	}
	return len(p.Periods) == 0 && wasDisabled(recorded, lastLogged.Add(-p.Patience(0)), lastLogged)
}

// Unreached returns the addresses that have not answered for longer than a restart of kube-apiserver takes.
func (p Probing) Unreached() (addresses []string) {
	const restart = time.Minute
	for address, since := range p.UnansweredSince {
		if p.SentAt.Sub(since) >= restart {
			addresses = append(addresses, address)
		}
	}
	slices.Sort(addresses)
	return addresses
}

// UnreachedNote is what an answer says about the kube-apiservers that probes do not reach.
func UnreachedNote(addresses []string) string {
	return fmt.Sprintf("Probes do not reach the kube-apiservers %q, so nothing shows that their audit logs are read. Run mintlog doctor.", addresses)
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

// ProbeInterval returns the time between two rounds.
func ProbeInterval(deadline time.Duration) time.Duration { return min(deadline/4, longestInterval) }

const longestInterval = 30 * time.Second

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

// DeadlineOr returns the caller's attribution deadline. If that is 0, it is the default or the installation's longer one.
func (p Probing) DeadlineOr(deadline time.Duration) time.Duration {
	return cmp.Or(deadline, max(p.Deadline, attribution.DefaultDeadline))
}

// Patience returns the age at which a watermark is overdue: the attribution deadline, unless probes cannot meet that.
func (p Probing) Patience(deadline time.Duration) time.Duration {
	return max(p.DeadlineOr(deadline), p.Interval+probeTransit)
}
