package exposure

import (
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// maxValues limits each list of a Context.
const maxValues = 20

// A Context describes the subject's requests for one object. Its lists are sorted.
type Context struct {
	audit.Extent
	Addresses    []string `json:"addresses,omitempty"`
	UserAgents   []string `json:"userAgents,omitempty"`
	Tokens       []string `json:"tokens,omitempty"`       // that the requests were sent with
	IssuedTokens []string `json:"issuedTokens,omitempty"` // that they returned
	ExecCommands []string `json:"execCommands,omitempty"`
	Truncated    bool     `json:"truncated,omitempty"` // a list has more values
}

func (c *Context) add(e *event.Event) {
	var command []string
	for _, word := range commandOf(e) {
		command = append(command, cli.Quote(word))
	}
	c.merge(&Context{
		Extent:    audit.Extent{First: e.RequestReceivedTimestamp, Last: e.RequestReceivedTimestamp},
		Addresses: []string{attribution.Address(e)}, UserAgents: []string{e.UserAgent},
		Tokens: []string{tokenOf(e)}, IssuedTokens: []string{e.Annotations[event.IssuedCredentialAnnotation]},
		ExecCommands: []string{strings.Join(command, " ")},
	})
}

func (c *Context) merge(other *Context) {
	if other == nil {
		return
	}
	c.Include(other.First)
	c.Include(other.Last)
	c.Truncated = c.Truncated || other.Truncated
	c.insert(&c.Addresses, other.Addresses)
	c.insert(&c.UserAgents, other.UserAgents)
	c.insert(&c.Tokens, other.Tokens)
	c.insert(&c.IssuedTokens, other.IssuedTokens)
	c.insert(&c.ExecCommands, other.ExecCommands)
}

func (c *Context) insert(list *[]string, values []string) {
	for _, value := range values {
		if i, found := slices.BinarySearch(*list, value); !found && value != "" {
			*list = slices.Insert(*list, i, strings.Clone(value))
		}
	}
	if len(*list) > maxValues {
		*list, c.Truncated = (*list)[:maxValues], true
	}
}
