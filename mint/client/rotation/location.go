package rotation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

func (o Options) targetNamespace() string { return cmp.Or(o.TargetNamespace, o.Namespace) }

// locateTarget returns the identity of the target Secret.
func (o Options) locateTarget(ctx context.Context, config *rest.Config) (targetref.Ref, error) {
	if o.TargetConfig == nil || o.sharesCluster(ctx, config) {
		return targetref.Parse(o.targetNamespace()+"/"+o.Secret, o.Namespace), nil
	}
	uid, err := o.targetNamespaceUID(ctx, o.TargetConfig)
	if err != nil {
		return targetref.Ref{}, fmt.Errorf("identifying the target cluster by its namespace %s: %w", o.targetNamespace(), err)
	}
	return targetref.Ref{Name: o.Secret, Namespace: o.targetNamespace(), NamespaceUID: uid}, nil
}

// sharesCluster reports whether both configurations reach one cluster. A proxy can put several behind one address, so their
// namespaces decide if the caller may read them.
func (o Options) sharesCluster(ctx context.Context, config *rest.Config) bool {
	if o.TargetConfig.Host != config.Host {
		return false
	}
	theirs, err := o.targetNamespaceUID(ctx, o.TargetConfig)
	if err != nil {
		return true
	}
	ours, err := o.targetNamespaceUID(ctx, config)
	switch {
	case err == nil && ours == theirs:
		return true
	case o.isRecordedAsLocal(ctx):
		return true
	case err == nil, apierrors.IsNotFound(err):
		return false
	}
	return o.TargetConfig.ServerName == config.ServerName
}

// isRecordedAsLocal reports whether 0.7.0, which compared only addresses, has switched the Secret. It stays that way, because
// the declaration of its rotation names it so too.
func (o Options) isRecordedAsLocal(ctx context.Context) bool {
	core, err := corev1client.NewForConfig(o.TargetConfig)
	if err != nil {
		return false
	}
	secret, err := core.Secrets(o.targetNamespace()).Get(ctx, o.Secret, metav1.GetOptions{})
	if err != nil {
		return false
	}
	var record planner.Record
	if json.Unmarshal([]byte(secret.Annotations[stateAnnotation]), &record) != nil {
		return false
	}
	return targetref.Parse(record.Location, o.Namespace).NamespaceUID == ""
}

// targetNamespaceUID reads the one object that identifies a cluster and that a Role can grant.
func (o Options) targetNamespaceUID(ctx context.Context, config *rest.Config) (uid string, err error) {
	core, err := corev1client.NewForConfig(config)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, initialPatience)
	defer cancel()
	var last error
	err = client.Poll(ctx, time.Second, nil, func(ctx context.Context) (string, error) {
		namespace, err := core.Namespaces().Get(ctx, o.targetNamespace(), metav1.GetOptions{})
		if err == nil {
			uid = string(namespace.UID)
		} else if ctx.Err() == nil {
			last = err
		}
		return "", err
	})
	if errors.Is(err, context.DeadlineExceeded) && last != nil {
		return "", last
	}
	return uid, err
}

// namingTarget returns a configuration whose requests tell the audit log which Secret they serve.
func namingTarget(config *rest.Config, target targetref.Ref) *rest.Config {
	config = rest.CopyConfig(config)
	config.UserAgent = cmp.Or(config.UserAgent, rest.DefaultKubernetesUserAgent()) + targetref.UserAgentPrefix + target.String()
	return config
}

// nameUnauthorizedCluster says which of two clusters has stopped accepting the run's credentials.
func (s *switcher) nameUnauthorizedCluster(ctx context.Context, err error) error {
	if s.TargetConfig == nil || !apierrors.IsUnauthorized(err) {
		return err
	}
	if _, targetErr := s.readSecret(ctx); apierrors.IsUnauthorized(targetErr) {
		return fmt.Errorf("the target's cluster at %s: %w", s.TargetConfig.Host, err)
	}
	return fmt.Errorf("the cluster of the credentials: %w", err)
}
