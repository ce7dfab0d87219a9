package projector

// Clients can make up any number of account names. While their requests queue up, the projector asks once for each
// namespace which Secrets it may read, instead of trying each name.

import (
	"context"
	"slices"
	"sync"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"

	"github.com/mintlog/mintlog/store/stream"
)

const (
	// crowdedQueue is the number of waiting accounts from which a review saves requests.
	crowdedQueue = 20
	maxReviews   = 64
)

// A grantReview lists the Secrets of a namespace that the projector could read at one time.
type grantReview struct {
	began time.Time
	names map[string]bool
	// mayReadOthers is set for a rule without names, or if the list is incomplete and shows no grant.
	mayReadOthers bool
}

type grantReviews struct {
	client authorizationclient.SelfSubjectRulesReviewsGetter // nil: every name is tried

	mutex       sync.Mutex
	byNamespace map[string]grantReview
}

// isKnownUnreadable reports whether a review from after the messages were due shows no grant for their account.
func (l *Loop) isKnownUnreadable(ctx context.Context, queue *queue, t target, messages []*stream.Message) bool {
	isCrowded := queue.settle > 0 && queue.turns.Len() >= crowdedQueue
	if l.grants.client == nil || !isCrowded || l.starts() {
		return false
	}
	newest := slices.MaxFunc(messages, func(a, b *stream.Message) int { return a.Stored.Compare(b.Stored) })
	review := l.grants.since(ctx, t.namespace, newest.Stored.Add(queue.settle), l.clock.Now())
	return !review.mayReadOthers && !review.names[t.secret()]
}

// since returns a review of a namespace that began no earlier than a time.
func (g *grantReviews) since(ctx context.Context, namespace string, earliest, now time.Time) grantReview {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if known, isKnown := g.byNamespace[namespace]; isKnown && !known.began.Before(earliest) {
		return known
	}
	if len(g.byNamespace) >= maxReviews || g.byNamespace == nil {
		g.byNamespace = map[string]grantReview{}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request := &authorizationv1.SelfSubjectRulesReview{Spec: authorizationv1.SelfSubjectRulesReviewSpec{Namespace: namespace}}
	review := grantReview{mayReadOthers: true} // after an error, reading the Secret reports the cause
	if response, err := g.client.SelfSubjectRulesReviews().Create(ctx, request, metav1.CreateOptions{}); err == nil {
		review = readableSecrets(response.Status)
	}
	review.began = now
	g.byNamespace[namespace] = review
	return review
}

func readableSecrets(status authorizationv1.SubjectRulesReviewStatus) grantReview {
	includes := func(list []string, value string) bool {
		return slices.Contains(list, value) || slices.Contains(list, "*")
	}
	review := grantReview{names: map[string]bool{}}
	for _, rule := range status.ResourceRules {
		readsSecrets := includes(rule.Verbs, "get") && includes(rule.APIGroups, "") && includes(rule.Resources, "secrets")
		if !readsSecrets {
			continue
		}
		if len(rule.ResourceNames) == 0 {
			review.mayReadOthers = true
		}
		for _, name := range rule.ResourceNames {
			review.names[name] = true
		}
	}
	// A webhook authorizer lists no rules. If RBAC has grants by name, the projector depends on those.
	if status.Incomplete && len(review.names) == 0 {
		review.mayReadOthers = true
	}
	return review
}
