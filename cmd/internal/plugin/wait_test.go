package plugin

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/need"
)

// newest is a credential whose newest operation is attributed in some way.
func newest(attribution, by, through string) v1alpha1.Credential {
	c := credential()
	c.Status.History = []v1alpha1.Operation{
		{ID: "id-7", Revision: 7, Operation: "Mint", At: at(0), Attribution: attribution, By: by, ImpersonatedBy: through},
		{ID: "id-6", Revision: 6, Operation: "Mint", At: at(0), Attribution: "AuditLog", By: "olga"},
	}
	return c
}

// inTurn answers with one after the other, and then with the last for ever.
func inTurn(answers ...http.HandlerFunc) http.HandlerFunc {
	var next atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) { answers[min(int(next.Add(1)), len(answers))-1](w, r) }
}

func TestAWaitEndsWhenTheAuditLogNamesSomebody(t *testing.T) {
	f := func(want string, first, then http.HandlerFunc, args ...string) {
		t.Helper()
		s := newServer(t)
		s.answers["GET "+app] = inTurn(first, then)
		r := s.command(t, append([]string{"wait", "postgres-orders.app", "--for", "attributed"}, args...)...)
		assert.Equal(t, exitOK, r.code, r.err)
		assert.Equal(t, "postgres-orders.app: "+want+"\n", r.out)
		assertSafe(t, r.out+r.err)
	}
	pending, jane := sends(200, newest("Pending", "", "")), sends(200, newest("AuditLog", "jane", "root"))
	f("new password, revision 7, by root, acting as jane", pending, jane)
	f("new password, revision 7, by root, acting as jane", sends(200, newest("Unattributed", "", "")), jane)
	f("new password, revision 7, by root, acting as jane", refuses(apierrors.NewTooManyRequestsError("busy")), jane)
	f("new password, revision 7, by <the platform>", pending, sends(200, newest("Platform", "", "")))
	f(`new password, revision 7, by "mallory\x1b[2J\nroot \u202e\u009b31m"`, pending, sends(200, newest("AuditLog", hostile, "")))
	f("new password, revision 6, by olga", pending, pending, "--id=id-6")
}

func TestAWaitForAnAttributionTellsWhyItWasInVain(t *testing.T) {
	need.Time(t)
	f := func(code int, want string, answer http.HandlerFunc, args ...string) {
		t.Helper()
		s := newServer(t)
		s.answers["GET "+app] = answer
		r := s.command(t, append([]string{"wait", "postgres-orders.app", "--for=attributed", "--timeout=2s"}, args...)...)
		assert.Equal(t, code, r.code, r.err)
		assert.Empty(t, r.out)
		assert.Contains(t, r.err, want)
	}
	f(exitTime, "event for revision 7 has not arrived\nSee kubectl credentials history", sends(200, newest("Pending", "", "")))
	f(exitTime, "revision 7 is overdue", sends(200, newest("Unattributed", "", "")))
	f(exitTime, "does not have the operation", sends(200, newest("AuditLog", "jane", "")), "--id=id-8")
	f(exitOther, "can no longer be attributed", sends(200, newest("Expired", "", "")))
	f(exitNotFound, "List credentials", refuses(apierrors.NewNotFound(v1alpha1.Resource("credentials"), "postgres-orders.app")))
	f(exitRefused, "You need get", refuses(apierrors.NewForbidden(v1alpha1.Resource("credentials"), "postgres-orders.app", errors.New("no"))))
}

func TestFlagsOfAWaitThatCannotStandTogetherAreToldBeforeAnythingIsAsked(t *testing.T) {
	s := newServer(t)
	f := func(want, in string, args ...string) {
		t.Helper()
		r := s.onTerminal(t, terminal{in: strings.NewReader(in)}, append([]string{"wait", "postgres-orders.app"}, args...)...)
		assert.Equal(t, exitUsage, r.code, args)
		assert.Contains(t, r.err, want)
		assert.NotContains(t, r.err, "secret")
		assert.Empty(t, s.requests())
	}
	f("--for", "")
	f("--for", "", "--for=ready")
	f("--timeout", "", "--for=attributed", "--timeout=0s")
	f("requires --address", "secret", "--for=login")
	f("--for login", "", "--for=applied", "--address=h")
	f("--id", "secret", "--for=login", "--address=h", "--id=x")
	f("--engine", "secret", "--for=login", "--address=h", "--engine=oracle")
	f("--tls", "secret", "--for=login", "--address=h", "--tls=prefer")
	f("--tls-ca", "secret", "--for=login", "--address=h", "--tls=disable", "--tls-ca=f")
	f("HOST:PORT", "secret", "--for=login", "--address=h:p")
	f("one line", "", "--for=login", "--address=h")
	f("one line", "secret\nsecret\n", "--for=login", "--address=h")
	f("--id must not be empty", "", "--for=attributed", "--id=")
}

// inState is a credential whose newest operation, revision 7, is in some state in its engine.
func inState(state, message string) v1alpha1.Credential {
	c := newest("Pending", "", "")
	c.Status.Password.Revision = 7
	c.Status.Engine = &v1alpha1.EngineStatus{State: state, Revision: 7, Message: message}
	return c
}

func TestAWaitForTheEngineEndsWhenItHasThePassword(t *testing.T) {
	s := newServer(t)
	s.answers["GET "+app] = inTurn(sends(200, inState("Pending", "it has not come by yet")), sends(200, inState("Failed", "it could not")), sends(200, inState("Applied", "")))
	r := s.command(t, "wait", "postgres-orders.app", "--for=applied", "--id=id-7")
	assert.Equal(t, exitOK, r.code, r.err)
	assert.Equal(t, "postgres-orders.app: new password, revision 7, applied\n", r.out)
	assert.Contains(t, r.err, "has not applied revision 7: it has not come by yet")
	assert.Contains(t, r.err, "has not applied revision 7: it could not")
}

func TestAWaitForTheEngineThatIsOfNoUseEndsAtOnce(t *testing.T) {
	f := func(code int, want string, c v1alpha1.Credential, args ...string) {
		t.Helper()
		s := newServer(t)
		s.answers["GET "+app] = sends(200, c)
		r := s.command(t, append([]string{"wait", "postgres-orders.app", "--for=applied"}, args...)...)
		assert.Equal(t, code, r.code, r.err)
		assert.Empty(t, r.out)
		assert.Contains(t, r.err, want)
		assertSafe(t, r.err)
		assert.Len(t, s.requests(), 1)
	}
	f(exitOther, `state is unknown for revision 7: try to log in\x1b`, inState("Unknown", "try to log in\x1b"))
	unsaid := inState("", "")
	unsaid.Status.Engine = nil // an older server
	f(exitOther, "the server does not report", unsaid)
	f(exitConflict, "revision 6 was replaced by revision 7", inState("Applied", ""), "--id=id-6")
}
