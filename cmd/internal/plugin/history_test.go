package plugin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestHistoryDuringAnOutage(t *testing.T) {
	c := credential()
	c.Status.Findings = []v1alpha1.Finding{{Type: "Unattributed", Revision: 3}, {Type: "Gap", Revision: 3, Message: "the log has not arrived"}}

	t.Run("says that the user is not known yet, and why", func(t *testing.T) {
		text := describe(c, time.Now(), 0)
		assert.Regexp(t, `<not known yet> +3 `, text)
		assert.Contains(t, text, "the log has not arrived")
		assert.NotRegexp(t, `NOBODY|mint again`, text)
	})
	t.Run("still reports a change at another time", func(t *testing.T) {
		c.Status.Findings[1].Revision = 2
		text := describe(c, time.Now(), 0)
		assert.Regexp(t, `<NOBODY IN THE LOG> +3 `, text)
		assert.Contains(t, text, "mint again")
	})
}
