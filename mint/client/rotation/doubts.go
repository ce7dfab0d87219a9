package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
)

// This file gives the planner the doubts about the Secret and the logins.

// unneededPrivileges is the annotation of a Secret that lists the usernames which may have more privileges than the next one.
const unneededPrivileges = "mintlog.github.io/unneeded-privileges"

func (s *switcher) targetDoubts(seen *observation) []consumer.Doubt {
	return slices.Concat(s.keyDoubts(seen), consumer.WriterDoubts(seen.secret), s.privilegeDoubts)
}

// keyDoubts judges the rewrite that is planned or, during a switch, what the Secret holds now.
func (s *switcher) keyDoubts(seen *observation) []consumer.Doubt {
	l, t := &seen.layout, &seen.Target
	if !t.Unfinished() || t.Modified {
		return slices.Concat(l.keys.Doubts(l.rules, s.Secret, l.logins[0].Username), s.unidentifiedDoubts(seen))
	}
	keys := consumer.Keys{}
	for _, name := range slices.Sorted(maps.Keys(l.data)) {
		keys[name] = consumer.Key{Word: l.rules.KeepsUsername(name, string(l.data[name]), t.Previous.Username, t.Active.Username)}
	}
	return keys.Doubts(l.rules, s.Secret, t.Previous.Username)
}

// unidentifiedDoubts is about a Secret that may keep its login under other names than username and password.
func (s *switcher) unidentifiedDoubts(seen *observation) []consumer.Doubt {
	l := &seen.layout
	if l.logins[0].Username != "" && l.logins[0].Password != "" {
		return nil
	}
	keys := l.data.UnidentifiedLogins()
	for name, value := range l.data {
		hasUsername := func(username string) bool { return l.rules.KeepsUsername(name, string(value), username, placeholder) }
		if !consumer.IsStandardKey(name) && slices.ContainsFunc(l.rules.Usernames, hasUsername) {
			keys = append(keys, name)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	slices.Sort(keys)
	return []consumer.Doubt{s.unidentifiedLogin(slices.Compact(keys))}
}

func (s *switcher) unidentifiedLogin(keys []string) consumer.Doubt {
	return consumer.Doubt{
		Cause:  fmt.Sprintf("secret/%s lacks the key username or password, so the login in %s cannot be rewritten", s.Secret, describeKeys(keys)),
		Remedy: "if it is for this database, add both keys with that login; " + consumer.DeclareUnrelated,
	}
}

// maxListedPrivileges keeps a doubt readable.
const maxListedPrivileges = 5

// compareBeforeRevoke makes up for a comparison that this run has not made, because it resumed the switch or the old login had
// no connection to spare.
func (s *switcher) compareBeforeRevoke(ctx context.Context, seen *observation) error {
	old := s.knownLogin(seen.Target.Previous)
	if !s.Strict || seen.Target.Aborted || s.compared == old {
		return nil
	}
	err := s.comparePrivileges(ctx, seen, old, seen.layout.logins[0])
	s.compared, seen.Target.Doubts = old, s.targetDoubts(seen)
	return err
}

// comparePrivileges asks the database whether the next login can do all that the old one can.
func (s *switcher) comparePrivileges(ctx context.Context, seen *observation, old, next consumer.Login) error {
	s.privilegeDoubts = nil
	isDeclared := annotation.Lists(seen.secret.Annotations[unneededPrivileges], old.Username)
	if !s.can.Privileges || s.Leaked != "" || isDeclared {
		return nil
	}
	if old.Username == "" || old.Password == "" || old.Username == next.Username {
		return nil
	}
	if err := s.tryLogin(ctx, old); err != nil {
		return err
	}
	if s.verdicts[old] == neverAccepted { // its clients have nothing to lose
		return nil
	}
	missing, err := s.engine.MissingPrivileges(ctx, old, next)
	if errors.Is(err, switching.ErrCrowded) {
		s.warn(fmt.Sprintf("cannot compare the privileges of %q and %q now: %v", old.Username, next.Username, err))
		return nil
	}
	s.compared = old
	declaration := fmt.Sprintf("annotate secret/%s with %s=%s", s.Secret, unneededPrivileges, old.Username)
	switch {
	case err != nil:
		s.privilegeDoubts = []consumer.Doubt{{
			Cause:  fmt.Sprintf("cannot compare the privileges of %q and %q (%v)", old.Username, next.Username, err),
			Remedy: "run the command again, or compare them yourself and " + declaration,
		}}
	case len(missing) > 0:
		s.privilegeDoubts = []consumer.Doubt{{
			Cause:  fmt.Sprintf("the login %q lacks what %q has (%s)", next.Username, old.Username, listPrivileges(missing)),
			Remedy: "make the logins equal or, if the clients need none of that, " + declaration,
		}}
	default:
		s.report("The database shows that %q has all privileges of %q.", next.Username, old.Username)
	}
	return nil
}

func listPrivileges(missing []string) string {
	if omitted := len(missing) - maxListedPrivileges; omitted > 0 {
		return fmt.Sprintf("%s; and %d more", strings.Join(missing[:maxListedPrivileges], "; "), omitted)
	}
	return strings.Join(missing, "; ")
}

// warnOfLimits says what a strict run cannot ask its engine.
func (s *switcher) warnOfLimits() {
	if !s.Strict {
		return
	}
	if !s.can.Sessions {
		s.warn("this engine shows no connections, so --strict cannot check for clients other than the pods that reference secret/" + s.Secret)
	}
	if !s.can.Privileges {
		s.warn("--strict cannot check that both logins have the same privileges on this engine")
	}
}
