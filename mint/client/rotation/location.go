package rotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/targetref"
	"github.com/mintlog/mintlog/mint/client"
)

func (o Options) targetNamespace() string { return cmp.Or(o.TargetNamespace, o.Namespace) }

// locateTarget returns the identity of the target Secret.
func (o Options) locateTarget(ctx context.Context, config *rest.Config) (targetref.Ref, error) {
	sameCluster := o.TargetConfig == nil || o.TargetConfig.Host == config.Host
	if sameCluster {
		return targetref.Parse(o.targetNamespace()+"/"+o.Secret, o.Namespace), nil
	}
	uid, err := o.targetNamespaceUID(ctx)
	if err != nil {
		return targetref.Ref{}, fmt.Errorf("identifying the target cluster by its namespace %s: %w", o.targetNamespace(), err)
	}
	return targetref.Ref{Name: o.Secret, Namespace: o.targetNamespace(), NamespaceUID: uid}, nil
}

// targetNamespaceUID reads the one object that identifies a cluster and that a Role can grant.
func (o Options) targetNamespaceUID(ctx context.Context) (uid string, err error) {
	core, err := corev1client.NewForConfig(o.TargetConfig)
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
