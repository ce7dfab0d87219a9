package ingest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// The mint server digests the groups in its request's headers, and a reader those that ingest has kept of the event.
func TestBoundEventIsConfirmedByItsCommit(t *testing.T) {
	var many []string
	for i := range 200 {
		many = append(many, fmt.Sprintf("cn=team-%03d,%s", i, strings.Repeat("ou=unit,", 12)))
	}
	for name, groups := range map[string]struct{ logged, forwarded []string }{
		"more groups than ingest keeps": {many, many},
		"an empty group":                {[]string{"", "system:authenticated"}, []string{"system:authenticated"}},
	} {
		t.Run(name, func(t *testing.T) {
			request := auditlog.Mint(time.Now(), 1)
			request.User.Groups = groups.forwarded
			commit := auditlog.Commit(request, time.Millisecond)
			request.User.Groups = groups.logged
			Bound(&request)
			assert.Equal(t, match.Confirmed, match.Confirm(&commit, &request))
		})
	}
}
