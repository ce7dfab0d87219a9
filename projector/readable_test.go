package projector

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/store/event"
)

func TestMadeUpNames(t *testing.T) {
	t.Parallel()
	const names = 900
	b := newBench(t)
	a := b.newAccount("postgres-orders.app")
	var flood []event.Event
	for n := range names {
		flood = append(flood, a.requestOf(newAuditID(t), "mallory", time.Now(), answered(503), func(e *event.Event) {
			e.ObjectRef.Name = fmt.Sprintf("made-up-%d.app", n)
		}))
		if n == names/2 {
			flood = append(flood, a.operate("jane", answered(503)))
		}
	}
	b.publish(flood...)

	var reads atomic.Int64
	queued := make(chan struct{})
	b.projector.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			select {
			case <-queued:
			case <-t.Context().Done():
			}
			if strings.Contains(r.URL.Path, "made-up") {
				reads.Add(1)
			}
			return next.RoundTrip(r)
		})
	})
	b.start(func(o *Options) { o.Rules = kubernetes.NewForConfigOrDie(b.projector).AuthorizationV1() })
	b.taken(len(flood))
	close(queued)

	a.eventually("jane?")
	b.drained()
	assert.Less(t, reads.Load(), int64(names/3), "requests for Secrets that do not exist")
}

func TestReadableSecrets(t *testing.T) {
	rule := func(verb, group, resource string, names ...string) authorizationv1.ResourceRule {
		return authorizationv1.ResourceRule{Verbs: []string{verb}, APIGroups: []string{group}, Resources: []string{resource}, ResourceNames: names}
	}
	other := rule("get", "", "secrets", "other.account")
	for name, c := range map[string]struct {
		rules               []authorizationv1.ResourceRule
		incomplete, mayRead bool
	}{
		"no rule":                               {},
		"a grant by name":                       {rules: []authorizationv1.ResourceRule{other, rule("get", "", "secrets", "orders.account")}, mayRead: true},
		"a grant of another name":               {rules: []authorizationv1.ResourceRule{other}},
		"all Secrets":                           {rules: []authorizationv1.ResourceRule{other, rule("get", "", "secrets")}, mayRead: true},
		"wildcards":                             {rules: []authorizationv1.ResourceRule{rule("*", "*", "*")}, mayRead: true},
		"other verbs, groups and resources":     {rules: []authorizationv1.ResourceRule{rule("patch", "", "secrets"), rule("get", "apps", "secrets"), rule("get", "", "pods")}},
		"an incomplete list without a grant":    {incomplete: true, mayRead: true},
		"an incomplete list with another grant": {rules: []authorizationv1.ResourceRule{other}, incomplete: true},
	} {
		t.Run(name, func(t *testing.T) {
			review := readableSecrets(authorizationv1.SubjectRulesReviewStatus{ResourceRules: c.rules, Incomplete: c.incomplete})
			assert.Equal(t, c.mayRead, review.mayReadOthers || review.names["orders.account"])
		})
	}
}
