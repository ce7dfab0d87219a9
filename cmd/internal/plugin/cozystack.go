package plugin

import (
	"context"
	"fmt"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/cozystack/detect"
)

// pointToCozystack replaces the hint of a refusal if Cozystack mints in the namespace. It skips the other namespaces of a
// list, whose hints nobody sees.
func (c *client) pointToCozystack(ctx context.Context, a call, f *failure) *failure {
	isRefusal := f.code == exitRefused || isNotServed(f.err)
	if isRefusal && a.namespace == c.namespace && detect.Cozystack(ctx, c.rest, a.namespace) {
		f.hint = a.cozystackHint()
	}
	return f
}

// warnOfCozystack reports whether a search of all namespaces has left out accounts that Cozystack mints.
func (c *client) warnOfCozystack(ctx context.Context, t terminal) bool {
	if !detect.CozystackAnywhere(ctx, c.rest) {
		return false
	}
	t.say("Warning: the accounts that Cozystack mints were not checked. To list them, run: %s", c.call("").kubectl("get", cozystack.Credentials, "-A"))
	return true
}

func (c call) cozystackHint() string {
	hint := fmt.Sprintf("Cozystack mints the passwords in %s, and this plugin does not use its API. Do not enroll the namespace. ", printable.Name(c.namespace))
	switch {
	case c.subresource != "":
		request := c.kubectl("create", "--raw", cozystack.RequestPath(c.namespace, c.credential, c.subresource), "-f", "-")
		return hint + "Its own command is:\n  echo " + cli.Quote(cozystack.RequestBody) + " | " + request
	case c.credential != "":
		return hint + "Its own command is:\n  " + c.kubectl("get", cozystack.Credentials, c.credential, "-n", c.namespace, "-o", "yaml")
	}
	return hint + "Its own command is:\n  " + c.kubectl("get", cozystack.Credentials, "-n", c.namespace)
}
