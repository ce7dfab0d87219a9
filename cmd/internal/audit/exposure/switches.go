package exposure

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A run of "kubectl credentials switch" gets both logins, claims the target Secret with a write, mints the idle login, and
// publishes the password with a second write. It writes again only to finish a restart or to abort. The log has no bodies,
// so this order is all that links a login to its Secret.
const (
	switchManager = "mintlog-switch"
	pluginAgent   = "kubectl-credentials/"
	// switchStep is the longest time from a get to the claim, and from the claim to the mint.
	switchStep = time.Minute
	// switchRun is the longest time from a claim to its publication, for a claim that nothing else links to a mint.
	switchRun = time.Hour
)

// isSwitchWrite also goes by the program, because GKE does not log the field manager.
func isSwitchWrite(e *event.Event) bool {
	if !audit.IsSecretRequest(e) || e.Verb != "create" && e.Verb != "update" {
		return false
	}
	return strings.HasPrefix(e.UserAgent, pluginAgent) || audit.Parameters(e).Get("fieldManager") == switchManager
}

// A client is one sender in one namespace. For the requests of a switch, that is the namespace of its target.
type client struct{ namespace, user, token, program string }

// A call is a request that may belong to a switch.
type call struct {
	client
	name           string
	start, end     time.Time
	change         write
	created        bool          // the Secret
	target         targetref.Ref // of a request for a credential, if it says
	loginNamespace string        // of that credential
}

func byStart(a, b call) int { return cmp.Or(a.start.Compare(b.start), cmp.Compare(a.name, b.name)) }

// switchCalls are everyone's.
type switchCalls struct {
	writes      map[object][]call
	gets, mints map[client][]call
}

func (s *switchCalls) add(e *event.Event) {
	o := e.ObjectRef
	isWrite, isCredential := isSwitchWrite(e), o.Resource == event.Resource && o.APIGroup == event.Group
	if !isWrite && !isCredential || o.Name == "" || e.Stage == event.RequestReceived {
		return
	}
	program, target, _ := strings.Cut(strings.Clone(e.UserAgent), targetref.UserAgentPrefix)
	c := call{
		client: client{strings.Clone(o.Namespace), strings.Clone(e.User.Username), strings.Clone(attribution.TokenID(e)), program},
		name:   strings.Clone(o.Name), start: e.RequestReceivedTimestamp, end: e.StageTimestamp, created: e.Verb == "create", change: writeOf(e),
	}
	if isCredential {
		c.loginNamespace, c.target = c.namespace, targetref.Parse(target, c.namespace)
		// With a UID, this is the name of no namespace in the log, so no write in this cluster is linked to the mint.
		c.namespace = cmp.Or(c.target.Namespace+c.target.NamespaceUID, c.namespace)
	}
	switch key := (object{Secret, c.namespace, c.name}); {
	case e.Verb == "get" && strings.HasPrefix(e.UserAgent, pluginAgent): // a login without an account Secret is not found
		s.gets[c.client] = append(s.gets[c.client], c)
	case !e.Eligible():
	case isWrite:
		s.writes[key] = append(s.writes[key], c)
	case o.Subresource == "mint":
		s.mints[c.client] = append(s.mints[c.client], c)
	}
}

// between returns those of the sorted calls that start in a period.
func between(calls []call, from, until time.Time) []call {
	index := func(t time.Time) int {
		i, _ := slices.BinarySearchFunc(calls, t, func(c call, t time.Time) int { return c.start.Compare(t) })
		return i
	}
	return calls[index(from):index(until)]
}

// A publication is a switch that has written its password to the target.
type publication struct {
	mints []call // several if the client switched other Secrets at the same time
	write call
	// unsettled means that the Secret was written again without a mint. Until then it had the previous password too, and
	// an abort restores that.
	unsettled bool
}

// A target is a Secret that switch writes. The methods take nil for any other Secret.
type target struct {
	object
	ref            targetref.Ref // as the logins see it
	loginNamespace string
	logins         []string
	publications   []publication
	firstWrite     call
}

func (s *switchCalls) targets() map[object]*target {
	for _, byClient := range []map[client][]call{s.gets, s.mints} {
		for _, calls := range byClient {
			slices.SortFunc(calls, byStart)
		}
	}
	targets := map[object]*target{}
	for key, writes := range s.writes {
		slices.SortFunc(writes, byStart)
		targets[key] = s.targetOf(key, slices.CompactFunc(writes, func(a, b call) bool { return a.client == b.client && a.start.Equal(b.start) }))
	}
	for _, mints := range s.mints { // mintlog's own archive has the mints, but not the writes
		for _, mint := range mints {
			if mint.target.Name == "" {
				continue
			}
			key := object{Secret, mint.namespace, mint.target.Name}
			if targets[key] == nil {
				targets[key] = &target{object: key, firstWrite: call{start: stillOpen}}
			}
			targets[key].addMint(mint, between(s.gets[mint.client], mint.start.Add(-switchStep), mint.start))
		}
	}
	return targets
}

// addMint notes a mint that names the target. The log may lack the writes of a remote Secret, which link the pair. The gets
// that preceded the mint then show it.
func (t *target) addMint(mint call, gets []call) {
	t.ref, t.loginNamespace = mint.target, mint.loginNamespace
	t.addLogin(mint.name)
	for _, get := range gets {
		if mint.target.IsRemote() && get.target == mint.target && get.loginNamespace == mint.loginNamespace {
			t.addLogin(get.name)
		}
	}
}

func (t *target) addLogin(name string) {
	if !slices.Contains(t.logins, name) {
		t.logins = append(t.logins, name)
	}
}

func (s *switchCalls) targetOf(key object, writes []call) *target {
	t := &target{object: key, ref: targetref.Ref{Name: key.name}, loginNamespace: key.namespace, firstWrite: writes[0]}
	var claimed []call // the mints of the previous write, if it was a claim
	for i, w := range writes {
		until := w.start.Add(switchStep)
		if i+1 < len(writes) && writes[i+1].start.Before(until) {
			until = writes[i+1].start
		}
		isContinued := i+1 < len(writes) && writes[i+1].client == w.client && writes[i+1].start.Sub(w.start) < switchRun
		mints, pair := s.mintsAfter(w, until, isContinued)
		// The run after one that was killed claims again, and mints the same login.
		isRetry := len(claimed) > 0 && hasName(mints, claimed[0].name)
		switch {
		case len(claimed) > 0 && claimed[0].client == w.client && !isRetry:
			t.publications, mints = append(t.publications, publication{mints: claimed, write: w}), nil
		case len(mints) > 0:
			for _, c := range slices.Concat(mints, pair) {
				t.logins = append(t.logins, c.name)
			}
		case len(t.publications) > 0:
			t.publications[len(t.publications)-1].unsettled = true
		}
		claimed = mints
	}
	slices.Sort(t.logins)
	t.logins = slices.Compact(t.logins)
	return t
}

func hasName(calls []call, name string) bool {
	return slices.ContainsFunc(calls, func(c call) bool { return c.name == name })
}

// mintsAfter returns the mints that a write can have claimed the Secret for, and the gets of the run's two logins. A write
// that the client did not continue may have ended a run, and the next mint is then of another command.
func (s *switchCalls) mintsAfter(w call, until time.Time, isContinued bool) (mints, pair []call) {
	gets := between(s.gets[w.client], w.start.Add(-switchStep), w.start)
	for _, get := range slices.Backward(gets) {
		if len(pair) < 2 && !hasName(pair, get.name) {
			pair = append(pair, get)
		}
	}
	for _, mint := range between(s.mints[w.client], w.start, until) {
		isOfThisRun := hasName(pair, mint.name)
		if mint.target.Name != "" {
			isOfThisRun = mint.target.Name == w.name
		} else if isContinued {
			isOfThisRun = len(gets) == 0 || hasName(gets, mint.name)
		}
		if isOfThisRun {
			mints = append(mints, mint)
		}
	}
	return mints, pair
}

func (t *target) lastPublished() write {
	if t == nil || len(t.publications) == 0 {
		return write{}
	}
	return t.publications[len(t.publications)-1].write.change
}

// hidesLogin reports whether the subject saw a password from before the log, whose login the log does not name.
func (t *target) hidesLogin(s sight) bool {
	if t == nil || len(t.publications) == 0 {
		return false
	}
	return len(t.logins) < 2 && !t.firstWrite.created && !s.first.After(t.publications[0].write.end)
}

// A heldLogin is a password that the subject got from a target.
type heldLogin struct {
	sight
	valid time.Time // when it was the login's password
}

// held returns the login's newest password that the target had during a sight, which spans all of the subject's reads.
func (t *target) held(login string, s sight) (h heldLogin, ok bool) {
	h, ok = heldLogin{s, slices.MinFunc([]time.Time{s.first, t.firstWrite.start}, time.Time.Compare)}, !t.firstWrite.created
	for _, p := range t.publications {
		if p.write.start.After(s.until) {
			break
		}
		own := slices.IndexFunc(p.mints, func(c call) bool { return c.name == login })
		if own >= 0 {
			h.action, h.valid, ok = s.action, p.mints[own].end, true
		} else if !p.unsettled && p.write.end.Before(s.first) {
			h.action = Check // a switch that was killed during its restart leaves the previous password in the Secret
		}
	}
	return h, ok
}

// addLogins marks the passwords that a switch rotates, and notes those that the subject holds.
func (c *Collector) addLogins(get func(object) *password) {
	for _, t := range c.targets {
		for _, login := range t.logins {
			p := get(object{Password, t.loginNamespace, login})
			if p.target == nil || t.lastPublished().At > p.target.lastPublished().At {
				p.target = t
			}
			for _, s := range c.sightsOf(t.object) {
				if h, ok := t.held(login, s); ok {
					p.held = append(p.held, h)
				}
			}
		}
	}
}
