package projector

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestSenderExtras(t *testing.T) {
	timedOut := request(1, "", sentFrom("jane", ""), answered(504))
	t.Run("a credential ID whose key a shipper has capitalized refutes nothing", func(t *testing.T) {
		logged := auditlog.With(timedOut, func(e *event.Event) {
			e.User.Extra = map[string][]string{"Authentication.kubernetes.io/Credential-Id": {"certificate of jane"}}
		})
		assert.Len(t, finalHistory(t, mintedBy(timedOut), logged).Entries, 1)
	})
	t.Run("the other extras of a service account do not keep a request from being refuted", func(t *testing.T) {
		rival := request(1, "", sentFrom("root", "jane"), answered(504), func(e *event.Event) {
			e.User.Extra["authentication.kubernetes.io/pod-name"] = []string{"runner"}
		})
		assert.Empty(t, finalHistory(t, mintedBy(timedOut), rival).Entries)
	})
}
