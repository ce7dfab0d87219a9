package rotation

import (
	"context"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

// openEngine sets the run's engine, once the credentials are known. It makes no connection.
func (s *switcher) openEngine(seen *observation) (err error) {
	if s.engine != nil {
		return nil
	}
	spec := seen.credentials[0].Spec
	if open := s.Hooks.OpenEngine; open != nil {
		s.engine, err = open(spec.Application.Kind, spec.Format)
	} else {
		s.engine, err = s.callbacksFor(spec)
	}
	if err != nil {
		s.engine = nil
		return err
	}
	s.can = s.engine.Abilities()
	if s.WaitForSessions && !s.can.Sessions {
		return invalid("--wait-for-sessions: only PostgreSQL, MySQL and MariaDB can list their connections")
	}
	if s.Strict {
		s.run.WaitForSessions = s.can.Sessions
	}
	return nil
}

// callbacks is the Engine of a caller that has set the functions in Options, or none.
type callbacks struct {
	options Options
	spec    v1alpha1.CredentialSpec
	list    SessionFunc
}

func (o Options) callbacksFor(spec v1alpha1.CredentialSpec) (*callbacks, error) {
	c := &callbacks{options: o, spec: spec}
	if o.LoginCheck != nil {
		if _, err := o.LoginCheck(spec); err != nil { // it must fail before any change
			return nil, err
		}
	}
	if o.SessionCheck == nil {
		return c, nil
	}
	list, err := o.SessionCheck(spec)
	if err == nil {
		c.list = list
	} else if o.WaitForSessions {
		return nil, err
	}
	return c, nil
}

func (c *callbacks) Abilities() switching.Abilities {
	o := c.options
	return switching.Abilities{AwaitLogin: o.LoginCheck != nil, AwaitRefusal: o.RefusalCheck != nil, Try: o.TryLogin != nil, Sessions: c.list != nil}
}

func (c *callbacks) specOf(login consumer.Login) v1alpha1.CredentialSpec {
	spec := c.spec
	spec.Username = login.Username
	return spec
}

func (c *callbacks) AwaitLogin(ctx context.Context, login consumer.Login, _ func(string)) error {
	await, err := c.options.LoginCheck(c.specOf(login))
	if err != nil {
		return err
	}
	return await(ctx, login.Password)
}

func (c *callbacks) AwaitRefusal(ctx context.Context, login consumer.Login, _ func(string)) error {
	await, err := c.options.RefusalCheck(c.specOf(login))
	if err != nil {
		return err
	}
	return await(ctx, login.Password)
}

// fallbackLoginTimeout limits a LoginFunc that stands in for a single attempt.
const fallbackLoginTimeout = 5 * time.Second

// Try falls back to LoginCheck, which cannot tell a refusal from an outage.
func (c *callbacks) Try(ctx context.Context, login consumer.Login) (bool, error) {
	if c.options.TryLogin != nil {
		return c.options.TryLogin(ctx, c.specOf(login), login.Password)
	}
	ctx, cancel := context.WithTimeout(ctx, fallbackLoginTimeout)
	defer cancel()
	if c.options.LoginCheck == nil || c.AwaitLogin(ctx, login, nil) != nil {
		return false, &client.WaitError{}
	}
	return true, nil
}

func (c *callbacks) Sessions(ctx context.Context, query switching.SessionQuery) (sample switching.Sample, err error) {
	if sample.Sessions, err = c.sessionsOf(ctx, query.Username, query.Passwords); err != nil {
		return sample, err
	}
	if query.Partner != "" {
		sample.PartnerSessions, _ = c.sessionsOf(ctx, query.Partner, query.Passwords) // they are optional
	}
	return sample, nil
}

// sessionsOf takes the description of a client for its address, and numbers its connections.
func (c *callbacks) sessionsOf(ctx context.Context, username string, passwords map[string]string) (sessions []switching.Session, err error) {
	clients, err := c.list(ctx, username, passwords)
	counts := map[string]int{}
	for _, description := range clients {
		counts[description]++
		id := fmt.Sprint(description, "#", counts[description])
		sessions = append(sessions, switching.Session{ID: id, Client: switching.Client{Address: description}})
	}
	return sessions, err
}

func (c *callbacks) MissingPrivileges(context.Context, consumer.Login, consumer.Login) ([]string, error) {
	return nil, switching.ErrHidden
}

func (c *callbacks) Disconnect() {}
