package admin

import (
	"bytes"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/enrolment"
)

func TestWhatOthersNamedIsShownHarmless(t *testing.T) {
	assert.Equal(t, "one: \\x1b[2J\ntwo\\r", cli.ErrorText(errors.Join(errors.New("one: \x1b[2J"), errors.New("two\r"))))

	var out bytes.Buffer
	require.NoError(t, printEnrolments(&out, []enrolment.Enrolment{{Namespace: "tenant-acme", Others: []string{"user \x1b[2J\t\n"}}}))
	assert.Contains(t, out.String(), `user \x1b[2J\t\n`)
	assert.NotContains(t, out.String(), "\x1b")
}
