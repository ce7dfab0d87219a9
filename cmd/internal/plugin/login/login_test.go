package login

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// A script returns its verdicts in turn, and repeats the last one.
type script struct {
	verdicts []verdict
	calls    int
}

func (s *script) attempt(_ context.Context, _ Account, password string) result {
	v := s.verdicts[min(s.calls, len(s.verdicts)-1)]
	s.calls++
	return result{v, map[verdict]string{undecided: "unknown command " + password, misconfigured: "bad", refused: "wrong", noAccess: "denied"}[v]}
}

// outcomeOf gives a wait one minute.
func outcomeOf(t *testing.T, wait func(context.Context, string, func(string)) error) (outcome string) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		switch err := wait(ctx, "s3cret", func(pending string) { assert.NotContains(t, pending, "s3cret") }); {
		case err == nil:
			outcome = "passes"
		case errors.Is(err, context.DeadlineExceeded):
			outcome = "times out"
		default:
			outcome = "fails"
		}
	})
	return outcome
}

func TestWaitAccepted(t *testing.T) {
	for name, c := range map[string]struct {
		login   []verdict
		control verdict
		want    string
	}{
		"applied late":             {[]verdict{undecided, refused, accepted}, refused, "passes"},
		"never applied":            {[]verdict{refused}, refused, "times out"},
		"unreachable":              {[]verdict{undecided}, refused, "times out"},
		"untrusted certificate":    {[]verdict{misconfigured}, refused, "fails"},
		"no access":                {[]verdict{noAccess}, refused, "fails"},
		"admits anyone":            {[]verdict{accepted}, accepted, "fails"},
		"authenticates anyone":     {[]verdict{accepted}, noAccess, "fails"},
		"control gets no response": {[]verdict{accepted}, undecided, "times out"},
	} {
		t.Run(name, func(t *testing.T) {
			login, first, second := &script{verdicts: c.login}, &script{verdicts: []verdict{refused}}, &script{verdicts: []verdict{c.control}}
			a := Account{Engine: Engine{login: login.attempt, controls: []attempt{first.attempt, second.attempt}}}
			assert.Equal(t, c.want, outcomeOf(t, a.WaitAccepted))
		})
	}
	t.Run("backoff follows only a refusal", func(t *testing.T) {
		login := &script{verdicts: []verdict{undecided, undecided, refused}}
		assert.Equal(t, "times out", outcomeOf(t, Account{Engine: Engine{login: login.attempt}, Backoff: 40 * time.Second}.WaitAccepted))
		assert.Equal(t, 5, login.calls, "two at once, two with the backoff between them, and one before the timeout")
	})
}

func TestWaitRefused(t *testing.T) {
	for last, want := range map[verdict]string{refused: "passes", accepted: "times out", noAccess: "times out", undecided: "times out", misconfigured: "fails"} {
		t.Run(want, func(t *testing.T) {
			login := &script{verdicts: []verdict{accepted, undecided, last}}
			assert.Equal(t, want, outcomeOf(t, Account{Engine: Engine{login: login.attempt, controls: []attempt{login.attempt}}}.WaitRefused))
			if last == refused {
				assert.Equal(t, 3, login.calls, "it must cause only one failed login")
			}
		})
	}
}
