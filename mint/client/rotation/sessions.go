package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// maxListedClients keeps the description of a login's connections readable.
const maxListedClients = 20

// prepareSessionCheck fails if the run must wait for connections that it can never list.
func (s *switcher) prepareSessionCheck(seen *observation) (err error) {
	if s.SessionCheck != nil && s.listSessions == nil {
		s.listSessions, err = s.SessionCheck(seen.credentials[0].Spec)
	}
	if !s.WaitForSessions {
		return nil
	}
	return err
}

// askSessions asks the database for the connections of one login.
func (s *switcher) askSessions(ctx context.Context, seen *observation, i int) *planner.Sessions {
	passwords := map[string]string{}
	logins := append(slices.Clone(seen.layout.logins[1:]), s.knownLogin(seen.Target.Previous), seen.layout.logins[0])
	for _, login := range logins {
		if login.Username != "" && login.Password != "" {
			passwords[login.Username] = login.Password
		}
	}
	clients, err := s.listSessions(ctx, seen.Logins[i].Username, passwords)
	if err != nil {
		return &planner.Sessions{Unknown: err.Error(), Hidden: errors.Is(err, errors.ErrUnsupported)}
	}
	return &planner.Sessions{Open: describeConnections(clients)}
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

// reportSessions says what the database shows of a login whose password is about to end.
func (s *switcher) reportSessions(ctx context.Context, seen *observation, i int) {
	login := &seen.Logins[i]
	if s.listSessions == nil {
		return
	}
	if login.Sessions != nil { // the planner has judged them
		if *login.Sessions == (planner.Sessions{}) {
			s.report("The database shows no connection of %s.", login.Credential)
		}
		return
	}
	sessions := s.askSessions(ctx, seen, i)
	text := sessions.Describe(login.Credential)
	switch {
	case text == "":
	case sessions.Unknown != "":
		s.warn(text)
	case s.Leaked != "":
		s.warn(text + ", which a revoke does not close")
	default:
		s.warn(text + ", and those clients cannot log in again: --wait-for-sessions protects them")
	}
}
