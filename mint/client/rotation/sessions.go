package rotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/usage"
)

const (
	// maxListedClients keeps the description of a login's connections readable.
	maxListedClients   = 20
	defaultQuietPeriod = time.Minute
	// baselineTime is how long a strict run watches before it writes the Secret, to learn whether the old login is in use.
	baselineTime = 2 * time.Second
)

// sessionQuery asks for the connections of one login, with every password that the run knows.
func (s *switcher) sessionQuery(seen *observation, i int) switching.SessionQuery {
	query := switching.SessionQuery{Username: seen.Logins[i].Username, Passwords: map[string]string{}}
	logins := append(slices.Clone(seen.layout.logins[1:]), s.knownLogin(seen.Target.Previous), seen.layout.logins[0], s.minted())
	for _, login := range logins {
		if login.Username != "" && login.Password != "" {
			query.Passwords[login.Username] = login.Password
		}
	}
	return query
}

// answer gives the planner the connections that a step asks for.
func (s *switcher) answer(ctx context.Context, seen *observation, step *planner.Step) *planner.Sessions {
	if step.Question == planner.Snapshot || s.DryRun {
		return s.snapshot(ctx, seen, step.Login)
	}
	isNew := s.watch(ctx, seen, step.Login, true)
	if !isNew && !s.can.Watch {
		s.watcher.sample(ctx)
	}
	var verdict usage.Verdict
	var stragglers []usage.Straggler
	s.watcher.with(func(log *usage.Log) {
		log.EndRollout(time.Now(), s.endedPodAddresses(seen))
		verdict, stragglers = log.Judge(time.Now(), s.policy(seen, step.Login, step.Question)), log.Memory().Stragglers
	})
	if step.Question == planner.BeforeMint && len(verdict.Open) == 0 { // no rollout will move a client of the idle login
		for _, straggler := range stragglers {
			verdict.Open = append(verdict.Open, straggler.Client)
		}
	}
	sessions := sessionsOf(verdict.Open, verdict.Failure)
	sessions.Awaited = verdict.Awaited
	return sessions
}

func (s *switcher) policy(seen *observation, i int, question planner.Question) usage.Policy {
	old := seen.Logins[i].Credential
	return usage.Policy{
		Old: old, New: seen.Logins[1-i].Credential, Strict: s.Strict, QuietPeriod: cmp.Or(s.QuietPeriod, defaultQuietPeriod),
		Confirmed: s.Idle == old && question == planner.BeforeRevoke,
	}
}

// snapshot asks the database once.
func (s *switcher) snapshot(ctx context.Context, seen *observation, i int) *planner.Sessions {
	sample, err := s.sampleOnce(ctx, seen, i)
	var clients []switching.Client
	for _, session := range sample.Sessions {
		clients = append(clients, session.Client)
	}
	return sessionsOf(clients, err)
}

func (s *switcher) sampleOnce(ctx context.Context, seen *observation, i int) (switching.Sample, error) {
	s.stopWatching()
	defer s.engine.Disconnect()
	query := s.sessionQuery(seen, i)
	query.Identify = true
	return s.engine.Sessions(ctx, query)
}

func sessionsOf(open []switching.Client, failure error) *planner.Sessions {
	if failure != nil {
		return &planner.Sessions{Unknown: failure.Error(), Hidden: errors.Is(failure, switching.ErrHidden)}
	}
	var clients []string
	for _, c := range open {
		clients = append(clients, c.String())
	}
	return &planner.Sessions{Open: describeConnections(clients)}
}

// watch starts to sample the connections of a login's current password, unless the run already does.
func (s *switcher) watch(ctx context.Context, seen *observation, i int, rolloutEnded bool) (started bool) {
	password := keyOf(seen.Logins[i].Password)
	if s.watcher != nil && s.watcher.password == password {
		return false
	}
	s.stopWatching()
	var earlier usage.Memory
	if keyOf(seen.Target.Previous) == password {
		earlier = seen.Target.Usage
	}
	s.watcher = &watcher{password: password, engine: s.engine, query: s.sessionQuery(seen, i), log: usage.NewLog(earlier)}
	if s.Strict || s.can.Watch {
		s.watcher.query.Partner = seen.Logins[1-i].Username
	}
	if rolloutEnded {
		s.watcher.log.EndRollout(time.Now(), s.endedPodAddresses(seen))
	}
	s.watcher.start(ctx)
	return true
}

func (s *switcher) stopWatching() {
	if s.watcher != nil {
		s.watcher.stop()
		s.watcher = nil
	}
}

// watchRollout keeps a strict run watching from before the Secret is written, if it will revoke the record's old password.
func (s *switcher) watchRollout(ctx context.Context, seen *observation, record *planner.Record) (started bool) {
	if !s.Strict || !s.run.WaitsForSessions() || !record.Revoke {
		return false
	}
	i := slices.IndexFunc(seen.Logins[:], func(l planner.Login) bool { return l.Issued && keyOf(l.Password) == keyOf(record.Previous) })
	return i >= 0 && s.watch(ctx, seen, i, false)
}

// watchBaseline is the part of the watch that precedes the update of the Secret.
func (s *switcher) watchBaseline(ctx context.Context, seen *observation, record *planner.Record) error {
	if !s.watchRollout(ctx, seen, record) || !s.can.Watch {
		return nil
	}
	if err := sleep(ctx, baselineTime); err != nil {
		return &client.WaitError{Pending: "the watch of the connections has only begun", Err: err}
	}
	return nil
}

// usageOf returns what the record must say about the use of its two passwords.
func (s *switcher) usageOf(record *planner.Record) usage.Memory {
	if !record.Unfinished() {
		return usage.Memory{}
	}
	memory := record.Usage
	if s.watcher != nil && s.watcher.password == keyOf(record.Previous) {
		s.watcher.with(func(log *usage.Log) { memory = log.Memory() })
	}
	return memory
}

// storeUsage lets a later run know the clients that this one has seen.
func (s *switcher) storeUsage(ctx context.Context, seen *observation) error {
	record := seen.Target.Record
	if !record.Unfinished() || !s.usageOf(&record).Outdates(record.Usage) {
		return nil
	}
	_, err := s.writeTarget(ctx, seen, record, !record.Committed, nil)
	return err
}

// checkServer fails if the run would have to wait for connections that the server at its address can never show.
func (s *switcher) checkServer(ctx context.Context, seen *observation, plan *planner.Plan) error {
	if !s.run.WaitsForSessions() || plan.Mint == "" || plan.Revoke == "" {
		return nil
	}
	_, err := s.sampleOnce(ctx, seen, slices.Index(s.Credentials[:], plan.Revoke))
	if errors.Is(err, switching.ErrWrongServer) {
		return invalid("cannot list the connections of %s: %v", plan.Revoke, err)
	}
	return nil
}

// describeConnections returns a phrase such as "3 connections: 2 from A, 1 from B", or "" for none.
func describeConnections(clients []string) string {
	if len(clients) == 0 {
		return ""
	}
	if len(clients) == 1 {
		return "a connection from " + clients[0]
	}
	counts := map[string]int{}
	for _, client := range clients {
		counts[client]++
	}
	var groups []string
	for _, client := range slices.Sorted(maps.Keys(counts)) {
		groups = append(groups, fmt.Sprintf("%d from %s", counts[client], client))
	}
	if omitted := len(groups) - maxListedClients; omitted > 0 {
		groups = append(groups[:maxListedClients], fmt.Sprintf("and those of %d more clients", omitted))
	}
	return fmt.Sprintf("%d connections: %s", len(clients), strings.Join(groups, ", "))
}

// reportSessions says what the database shows of a login whose password is about to end, and stops watching it.
func (s *switcher) reportSessions(ctx context.Context, seen *observation, i int) {
	login := &seen.Logins[i]
	if login.Sessions == nil && keyOf(login.Password) == keyOf(seen.Target.Previous) {
		for _, straggler := range seen.Target.Usage.Stragglers { // an earlier run has watched
			s.warnOfStraggler(straggler.Client, login.Credential)
		}
	}
	if !s.can.Sessions {
		return
	}
	if login.Sessions != nil { // the planner has judged them
		if *login.Sessions == (planner.Sessions{}) {
			s.reportEvidence(seen, i)
		}
		s.stopWatching()
		return
	}
	sessions := s.snapshot(ctx, seen, i)
	text := sessions.Describe(login.Credential)
	switch {
	case text == "":
	case sessions.Unknown != "":
		s.warn(text)
	case s.Leaked != "":
		s.warn(text + ", which a revoke does not close")
	default:
		s.warn(text + ", and those clients cannot log in again: --strict protects them")
	}
}

// reportEvidence says why a login counts as unused.
func (s *switcher) reportEvidence(seen *observation, i int) {
	policy := s.policy(seen, i, planner.BeforeRevoke)
	if policy.Confirmed && s.watcher != nil {
		s.report("--idle confirms that %s has no clients.", policy.Old)
		return
	}
	s.report("The database shows no connection of %s.", policy.Old)
	if s.watcher == nil {
		return
	}
	s.watcher.with(func(log *usage.Log) {
		for _, sentence := range log.Describe(time.Now(), policy) {
			s.report("%s", sentence)
		}
		for _, forgotten := range log.Judge(time.Now(), policy).Forgotten {
			s.warnOfStraggler(forgotten, policy.Old)
		}
	})
}

func (s *switcher) warnOfStraggler(straggler switching.Client, credential string) {
	s.warn(fmt.Sprintf("a client at %s used %s after the rollout, and was not seen to move", straggler, credential))
}
