package exposure

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A password is all that is known about one account.
type password struct {
	*Collector
	key     object
	account *audit.Account // nil if the view lacks it
	target  *target        // nil unless a switch rotates it
	held    []heldLogin
	manager audit.Manager // according to the newest change that shows one

	// These are changes from the log, newest first.
	mints, myMints, myWrites []*attribution.Change
	anonymous                *attribution.Change // the newest that set a password which anyone may hold
	replacement              *attribution.Change // the newest that certainly set a new password
}

func (c *Collector) passwords(accounts []*audit.Account, own attribution.Identities) (map[object]*password, error) {
	all, histories := map[object]*password{}, map[object]*attribution.Account{}
	get := func(key object) *password {
		if all[key] == nil {
			all[key] = &password{Collector: c, key: key}
		}
		return all[key]
	}
	for _, a := range accounts {
		key := object{Password, a.Namespace, a.Name}
		get(key).account, histories[key] = a, a.ForJoin()
	}
	for _, sights := range []map[object]sight{c.seen, c.maybeSeen} {
		for secret := range sights {
			if key, ok := credentialOf(secret); ok {
				get(key)
			}
		}
	}
	c.addLogins(get)
	// Without a time, the join never concludes from a missing commit that a request failed. The log may lack the commit.
	join := attribution.JoinOptions{Account: func(e *event.Event) *attribution.Account {
		namespace, name := e.Account()
		return histories[object{Password, namespace, name}]
	}}
	return all, change.Changes(c.accountEvents, change.Query{}, own, join, func(change *attribution.Change) error {
		if namespace, name := change.Event.Account(); change.Effect != attribution.EffectRefused && change.Effect != attribution.EffectDryRun && name != "" {
			get(object{Password, namespace, name}).addChange(change)
		}
		return nil
	})
}

func (p *password) addChange(c *attribution.Change) {
	kind, mine := c.Class.Kind(), p.sent(&c.Event)
	p.manager = cmp.Or(p.manager, audit.ManagerOf(c))
	direct := kind == attribution.KindForeignWrite || kind == attribution.KindMigrate
	switch {
	case kind == attribution.KindMint:
		if p.mints = append(p.mints, c); mine {
			p.myMints = append(p.myMints, c)
		}
	case direct && mine:
		p.myWrites = append(p.myWrites, c)
	case direct, kind == attribution.KindCommit:
		p.anonymous = cmp.Or(p.anonymous, c)
	}
	if c.Effect == attribution.EffectDone && (c.Class.IsRequest() || kind == attribution.KindCommit || kind == attribution.KindCreate) {
		p.replacement = cmp.Or(p.replacement, c)
	}
}

// addTo adds the password's row, if it has one, and returns how many of the subject's mints have been replaced.
func (p *password) addTo(found result) (replaced int) {
	for _, c := range p.myMints {
		if c.Effect == attribution.EffectDone {
			replaced++
		}
	}
	if p.account == nil {
		p.addFromLog(found)
	} else {
		replaced = max(replaced, p.addFromView(found))
	}
	for _, h := range p.held {
		p.addHeld(found, h)
	}
	p.describe(found)
	switch row := found[p.key]; {
	case row.State == NotApplied:
		return 0
	case row.Access == "minted" && row.State != HolderUnknown:
		return max(replaced-1, 0)
	}
	return replaced
}

// addHeld lists a password from a target Secret until its login is minted or revoked.
func (p *password) addHeld(found result, h heldLogin) {
	row := Row{Action: h.action, Access: h.access, Time: h.at, State: NotReplaced, Reason: "was in " + p.target.ref.Describe()}
	replaced := p.replacement != nil && p.replacement.Event.RequestReceivedTimestamp.After(h.valid)
	if a := p.account; a != nil {
		row.State, row.ID = Current, a.ID
		if len(a.Entries) > 0 {
			stored := a.Entries[0].At
			restored := replaced && attribution.Follows(&p.replacement.Event, stored)
			replaced = a.NotIssued || a.Revoked || stored.After(h.valid.Add(ledger.ClockSkew)) || replaced && !restored
		}
		if replaced && a.NotApplied {
			row.State, replaced = NotApplied, false
		}
	} else if d := p.lastDeletion(p.secret()); d.time().After(h.valid) {
		row.setChange(Check, Deleted, d)
	}
	if !replaced {
		found.add(p.key, row)
	}
}

// describe adds the requests that can have returned the password to its row.
func (p *password) describe(found result) {
	row, ok := found[p.key]
	if !ok {
		return
	}
	row.merge(p.contexts[p.key])
	row.merge(p.contexts[p.secret()])
	if row.target = p.target; len(p.held) > 0 {
		row.merge(p.contexts[p.target.object])
	}
	row.isCozystacks = p.account == nil && p.manager == audit.ManagedByCozystack
	found[p.key] = row
}

func (p *password) secret() object {
	return object{Secret, p.key.namespace, p.key.name + event.AccountSecretSuffix}
}

func (p *password) addFromLog(found result) {
	add := func(c *attribution.Change, row Row) {
		row.Time = c.Event.RequestReceivedTimestamp
		if r := p.replacement; r != nil && r.Event.RequestReceivedTimestamp.After(row.Time) {
			if !attribution.CouldCommitAt(&c.Event, r.Event.RequestReceivedTimestamp) {
				return
			}
			row.setChange(Check, Concurrent, writeOf(&r.Event))
		} else if d := p.lastDeletion(p.secret()); d.time().After(c.Event.StageTimestamp) {
			row.setChange(Check, Deleted, d)
		}
		found.add(p.key, row)
	}
	for _, c := range p.myMints {
		add(c, Row{Action: Rotate, Access: "minted", State: NotReplaced})
	}
	for _, c := range p.myWrites {
		add(c, Row{Action: Rotate, Access: "wrote", State: NotReplaced})
	}
	if c := p.anonymous; c != nil && c.Class.Kind() == attribution.KindMigrate {
		add(c, Row{Action: Check, Access: "migrated", State: HolderUnknown})
	} else if c != nil {
		add(c, Row{Action: Check, Access: "written", State: HolderUnknown})
	}
	for _, s := range []sight{p.seen[p.secret()], p.maybeSeen[p.secret()]} {
		if s.access != "" && (p.replacement == nil || !attribution.Follows(&p.replacement.Event, s.until)) {
			found.add(p.key, Row{Action: Check, Access: s.access, Time: s.at, State: FormatUnknown})
		}
	}
}

// addFromView returns how many of the subject's mints the history has.
func (p *password) addFromView(found result) (mints int) {
	a := p.account
	add := func(action Action, access string, at time.Time, state State) {
		found.add(p.key, Row{Action: action, Access: access, Time: at, State: state, ID: a.ID})
	}
	var stored time.Time // zero if the ledger is broken
	if len(a.Entries) > 0 {
		stored = a.Entries[0].At
	}
	for i, o := range a.Entries {
		if o.Operation != ledger.Mint || !p.minted(o) {
			continue
		}
		if mints++; i == 0 {
			add(Rotate, "minted", o.At, Current)
		} else if a.NotApplied {
			add(Rotate, "minted", o.At, NotApplied)
		}
	}
	for _, c := range p.myMints {
		if at := c.Event.RequestReceivedTimestamp; c.Effect == attribution.EffectDone && attribution.Follows(&c.Event, stored) {
			add(Rotate, "minted", at, NotReplaced) // the view is behind, or was restored
		} else if a.NotApplied { // the history may be truncated, or of a recreated account
			add(Rotate, "minted", at, NotApplied)
		}
	}
	foreign := a.OutOfBand || stored.IsZero() || a.Entries[0].Operation == ledger.Migrate
	for _, c := range p.myWrites {
		if at := c.Event.RequestReceivedTimestamp; foreign && attribution.CouldFollow(&c.Event, stored) {
			add(Rotate, "wrote", at, Current)
		} else if a.NotApplied {
			add(Rotate, "wrote", at, NotApplied)
		}
	}
	if slices.ContainsFunc(a.Writers, p.subject.is) {
		add(Rotate, "wrote", time.Time{}, Current)
	}
	p.addReads(stored, add)
	if a.OutOfBand || stored.IsZero() {
		add(Check, "written", time.Time{}, HolderUnknown)
	}
	for i, o := range a.Entries {
		switch {
		case i > 0 && !a.NotApplied:
		case o.Operation == ledger.Migrate:
			add(Check, "migrated", o.At, HolderUnknown)
		case o.Operation == ledger.Mint && (o.By == "" || i == 0 && a.Conflict || p.underAlias(o)):
			add(Check, "minted", o.At, HolderUnknown)
		}
	}
	if a.NotApplied && (a.Partial || p.anonymous != nil) {
		add(Check, "written", time.Time{}, HolderUnknown)
	}
	return mints
}

// addReads covers a stored form that is more than a hash. It is valid even if it was never issued or is revoked.
func (p *password) addReads(stored time.Time, add func(Action, string, time.Time, State)) {
	a := p.account
	for _, s := range p.sightsOf(p.secret()) {
		switch isReplaced := !s.until.After(stored.Add(-ledger.ClockSkew)); {
		case a.Hashed, isReplaced && !a.NotApplied:
		case !a.Plaintext:
			add(Check, s.access, s.at, FormatUnknown)
		case isReplaced:
			add(s.action, s.access, s.at, NotApplied)
		default:
			add(s.action, s.access, s.at, Current)
		}
	}
}

// minted reports whether the subject requested an operation, according to the history or the log.
func (p *password) minted(o audit.Entry) bool {
	mayBeMine := slices.ContainsFunc(p.myMints, func(c *attribution.Change) bool { return c.MayBe(o.ID) })
	return mayBeMine || p.subject.is(attribution.Actor{User: cmp.Or(o.ImpersonatedBy, o.By), ActingAs: o.By})
}

// underAlias reports whether an operation has a username that the subject uses, and the log cannot say whose it was.
func (p *password) underAlias(o audit.Entry) bool {
	hasRequest := slices.ContainsFunc(p.mints, func(c *attribution.Change) bool { return c.OperationID == o.ID })
	return (p.aliases[o.By] || p.aliases[o.ImpersonatedBy]) && !hasRequest
}
