package projector

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func annotatedWith(key string) func(*event.Event) {
	return func(e *event.Event) {
		e.Annotations = map[string]string{event.DecisionAnnotation: "allow", key: "true"}
	}
}

func TestDirectWritesFromEvidence(t *testing.T) {
	written := annotatedWith(event.PasswordWrittenAnnotation)
	var many []event.Event
	for n := range 30 {
		many = append(many, write(n, "eve", written))
	}
	for name, c := range map[string]struct {
		events      []event.Event
		overwritten bool
		want        string
	}{
		"outlasts the next mint":      {[]event.Event{write(1, "eve", written), write(0, "ivan", written)}, false, "eve ivan"},
		"is listed once":              {[]event.Event{write(2, "eve", written), write(2, "eve", written)}, true, "eve"},
		"label change":                {[]event.Event{write(2, "eve", annotatedWith(event.PasswordUnchangedAnnotation))}, true, ""},
		"unknown content":             {[]event.Event{write(2, "eve")}, false, ""},
		"unknown content, candidate":  {[]event.Event{write(2, "eve"), write(1, "ivan")}, true, "eve"},
		"refused, failed and dry run": {[]event.Event{write(1, "a", written, denied), write(1, "b", written, answered(500)), write(1, "c", written, func(e *event.Event) { e.RequestURI += "?dryRun=All" })}, false, ""},
		"commit":                      {[]event.Event{write(2, mintUser, written)}, false, ""},
		"earlier account":             {[]event.Event{write(-1, "eve", written), write(1, "eve", written, func(e *event.Event) { e.ObjectRef.UID = "other" })}, false, ""},
		"the last ten":                {many, true, strings.TrimSpace(strings.Repeat("eve ", 10))},
	} {
		t.Run(name, func(t *testing.T) {
			a := account("jane", "olga")
			a.StoredMatches = !c.overwritten
			kept, err := decode(encode(evidence(a, c.events, own)))
			require.NoError(t, err)
			var users []string
			for _, w := range a.directWrites(kept, own) {
				users = append(users, w.By)
			}
			assert.Equal(t, c.want, strings.Join(users, " "))
			assert.Equal(t, a.directWrites(c.events, own), a.directWrites(kept, own))
		})
	}
}

func TestDirectWritesAnnotation(t *testing.T) {
	t.Parallel()
	overwrite := func(b *bench, a *applicant) event.Event {
		a.update(b.admin, func(s *corev1.Secret) { s.Data["password"] = []byte("direct") })
		e := a.writeOf("eve", annotatedWith(event.PasswordWrittenAnnotation), onBehalfOf("ivan"))
		b.publish(e)
		wait.True(b.t, func() bool { return len(a.history().Writers) > 0 })
		return e
	}
	t.Run("leaves the history as 0.3.0 stores it", func(t *testing.T) {
		b := newBench(t)
		b.start()
		a := b.newAccount("postgres-orders.app")
		e := overwrite(b, a)
		b.publish(a.operate("jane"))
		a.eventually("jane")
		annotations := a.secret().Annotations
		assert.Equal(t, history.History{Entries: a.history().Entries}.Encode(), annotations[history.Annotation])
		assert.Equal(t, []annotation.Write{{At: reduce(e).StageTimestamp, By: "ivan", ImpersonatedBy: "eve"}}, annotation.ParseWrites(annotations[annotation.DirectWrites]))

		forged := a.secret()
		delete(forged.Annotations, annotation.DirectWrites)
		_, err := b.mint.CoreV1().Secrets(b.namespace).Update(t.Context(), forged, metav1.UpdateOptions{})
		assert.ErrorContains(t, err, "only the projector may change the history")
	})
	t.Run("is left out if the policy rejects it", func(t *testing.T) {
		b := newBench(t)
		b.projector.Wrap(func(next http.RoundTripper) http.RoundTripper { // the policy of 0.3.0, for this projector alone
			return sandbox.RoundTripper(func(r *http.Request) (*http.Response, error) {
				if r.Method == http.MethodPatch {
					body, _ := r.GetBody()
					if patch, _ := io.ReadAll(body); strings.Contains(string(patch), annotation.DirectWrites+`":"`) {
						return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody, Request: r}, nil
					}
				}
				return next.RoundTrip(r)
			})
		})
		b.start()
		a := b.newAccount("postgres-orders.app")
		overwrite(b, a)
		assert.NotContains(t, a.secret().Annotations, annotation.DirectWrites)
		wait.True(t, func() bool { return strings.Contains(b.log.String(), "upgrade the admission policies") })
	})
}
