package who

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// readLogs calls found with the selected events of --log.
func (s *Search) readLogs(ctx context.Context, q change.Query, selection *logfile.Selection, found func(e event.Event, cluster string)) (*logfile.Summary, error) {
	logs, err := logfile.Read(ctx, logfile.Request{
		Paths: s.Logs, Cluster: logfile.Cluster(s.Flags), Stdin: s.In, Progress: s.Progress, Warn: s.Warn,
		From: q.Start, Until: q.End, Now: s.Now, Selection: selection, Event: found,
	})
	if err == nil {
		s.coverage = logs.Coverage
	}
	return logs, err
}

// secretsAndCredentials selects every request for a Secret, a KMSSecret or a credential.
var secretsAndCredentials = &logfile.Selection{Words: []string{"secrets", event.Resource}, Match: ingest.SecretRequests.Matches}

// loggedEvents are the events of log files that end at a given time.
type loggedEvents struct {
	events []event.Event
	end    time.Time
}

func (l loggedEvents) Changes(_ context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	o.Now = l.end
	return change.Changes(l.events, q, own, o, handle)
}

func (l loggedEvents) Index(_ context.Context, q change.Query) (change.Index, error) {
	return change.IndexOf(l.events, q), nil
}

// answerLog lists password changes from log files. Standard output is the same as from the archive.
func (s *Search) answerLog(ctx context.Context, q change.Query) error {
	var events []event.Event
	others := map[[3]string]bool{} // one event of each is enough to suggest a name
	logs, err := s.readLogs(ctx, q, secretsAndCredentials, func(e event.Event, _ string) {
		if _, isRequest := attribution.Request(&e); !isRequest && !ingest.Streamed.Matches(&e) {
			return
		}
		namespace, credential := e.Account()
		if q.Namespace != "" && namespace != q.Namespace || q.Credential != "" && credential != "" && credential != q.Credential {
			key := [3]string{namespace, credential, e.EffectiveUser()}
			if others[key] {
				return
			}
			others[key] = true
		}
		events = append(events, e)
	})
	if err != nil {
		return err
	}
	s.Source = loggedEvents{events, logs.Last}
	err = s.Answer(ctx, q)
	if len(events) == 0 && s.Credential != "" && !strings.Contains(s.Credential, ".") {
		s.Warn("To ask about a Secret, use secret/%s.", printable.Word(s.Credential))
	}
	s.Warn("%s", logs.Text(s.Now.Location()))
	return errors.Join(err, logs.Incomplete)
}
