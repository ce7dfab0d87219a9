package rotation

import (
	"context"
	"slices"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
)

// A readSource is the result of reading a ConfigMap or another Secret.
type readSource struct {
	data     consumer.Data
	readable bool
}

// sourceReader reads each object that a client references once. Those permissions are optional.
func (s *switcher) sourceReader(ctx context.Context, target consumer.Data) consumer.Reader {
	return func(source consumer.Source) (consumer.Data, bool) {
		if source == (consumer.Source{Kind: consumer.Secret, Name: s.Secret}) {
			return target, true
		}
		result, wasRead := s.sources[source]
		if !wasRead {
			result = s.readSource(ctx, source)
			s.sources[source] = result
		}
		return result.data, result.readable
	}
}

func (s *switcher) readSource(ctx context.Context, source consumer.Source) readSource {
	if source.Kind == consumer.Secret {
		return s.readOtherSecret(ctx, source.Name)
	}
	configMap, err := s.configMaps.Get(ctx, source.Name, metav1.GetOptions{})
	if err != nil {
		return readSource{readable: apierrors.IsNotFound(err)}
	}
	return readSource{consumer.DataOfConfigMap(configMap), true}
}

// readOtherSecret asks for the permission first, because the audit log would show a refused read of each Secret in each run.
func (s *switcher) readOtherSecret(ctx context.Context, name string) readSource {
	review, err := s.accessReviews.Create(ctx, &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{
		ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: s.targetNamespace(), Verb: "get", Resource: "secrets", Name: name},
	}}, metav1.CreateOptions{})
	if err != nil || !review.Status.Allowed {
		return readSource{}
	}
	secret, err := s.secrets.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return readSource{readable: apierrors.IsNotFound(err)}
	}
	switched := annotation.SwitchedCredentials(secret.Annotations[annotation.Switch])
	if len(switched) > 0 && !slices.Contains(s.Credentials[:], switched[0]) { // another database's, whose usernames may be the same
		return readSource{readable: true}
	}
	return readSource{secret.Data, true}
}
