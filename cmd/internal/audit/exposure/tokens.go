package exposure

import (
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// issuedTokens are the ServiceAccount tokens that the subject requested. Their use can come before the request in a log, so
// it takes another round: a second search, or for a pipe a replay of all ServiceAccounts' requests.
type issuedTokens struct {
	followed map[string]bool
	pending  map[string]string         // usernames by token ID
	deferred *audit.Spool[event.Event] // nil if the source can be read again
}

func tokenOf(e *event.Event) string { return attribution.Authentication(e, "credential-id") }

func (t *issuedTokens) add(e *event.Event) {
	if id := e.Annotations[event.IssuedCredentialAnnotation]; id != "" && !t.followed[id] {
		t.pending[strings.Clone(id)] = serviceAccountPrefix + e.ObjectRef.Namespace + ":" + e.ObjectRef.Name
	}
}

// postpone keeps a request that may turn out to be the subject's.
func (t *issuedTokens) postpone(e *event.Event) {
	if t.deferred != nil && strings.HasPrefix(e.User.Username, serviceAccountPrefix) && tokenOf(e) != "" && !isHarmless(e) {
		t.deferred.Add(*e)
	}
}

// nextRound starts to follow the pending tokens, and returns a text that all of their events contain.
func (t *issuedTokens) nextRound() (text string) {
	for id, username := range t.pending {
		if text == "" {
			text = username
		} else if text != username {
			text = serviceAccountPrefix
		}
		t.followed[id] = true
	}
	clear(t.pending)
	return text
}

// followTokens adds the requests that were sent with the subject's tokens, and with the tokens that those requested.
func (c *Collector) followTokens(search func(text string) error) error {
	c.repeating = true
	for len(c.tokens.pending) > 0 {
		if err := search(c.tokens.nextRound()); err != nil {
			return err
		}
	}
	return nil
}

func (c *Collector) replayDeferred() error {
	merger := audit.NewMerger(c)
	if err := c.tokens.deferred.Each(func(e event.Event) { merger.Add(e, "") }); err != nil {
		return err
	}
	return merger.Flush()
}
