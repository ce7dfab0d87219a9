package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const stepsCredential = "postgres-mint.u0"

// A step is one timed part of a mint, or of its baseline.
type step struct {
	run  func() error
	took []time.Duration
}

func (s *step) median() time.Duration { return percentile(s.took, 50) }

// mintSteps times an equivalent of each step of a mint, to show where its latency comes from.
func (b *bencher) mintSteps(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	mintServer, err := b.mintServerClient(ctx)
	if err != nil {
		return nil, err
	}
	guarded, err := b.updateStep(ctx, mintServer, "bench-steps.u0.account")
	if err != nil {
		return nil, err
	}
	unguarded, err := b.updateStep(ctx, b.admin, "bench-steps")
	if err != nil {
		return nil, err
	}
	scram, _ := format.Built("scram-sha-256")
	hash := &step{run: func() error {
		_, err := scram.Format(rand.Reader, "u0", rand.Text())
		return err
	}}
	proxied := &step{run: func() error {
		_, err := b.sandbox.View(ctx, sandbox.Call{Person: sandbox.Jane, Path: stepsCredential})
		return err
	}}
	read := &step{run: func() error {
		_, err := mintServer.CoreV1().Secrets(sandbox.TenantAcme).Get(ctx, stepsCredential+".account", metav1.GetOptions{})
		return err
	}}
	token := &step{run: func() error {
		_, err := b.admin.CoreV1().ServiceAccounts(sandbox.TenantAcme).CreateToken(ctx, sandbox.TenantAcme, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
		return err
	}}
	for range mintRounds {
		for _, s := range []*step{guarded, hash, unguarded, proxied, read, token} {
			took, err := timed(s.run)
			if err != nil {
				return nil, err
			}
			s.took = append(s.took, took)
		}
	}
	compared := func(what string, measured, baseline time.Duration) figure {
		return figure{what, ms(measured), ms(baseline), ratio(measured, baseline), "-"}
	}
	prefix := fmt.Sprintf("step of a mint, p50 of %d: ", mintRounds)
	return []figure{
		compared(prefix+"a request proxied to the mint server and served from its cache; baseline: TokenRequest", proxied.median(), token.median()),
		{prefix + "the SCRAM hash", ms(hash.median()), "-", "-", "-"},
		{prefix + "a live read of the account Secret, which overlaps the hash", ms(read.median()), "-", "-", "-"},
		compared(prefix+"the update of the account Secret; baseline: a copy that the admission policy does not match", guarded.median(), unguarded.median()),
		compared("the proxied request, the longer of hash and read, and the update, added up; baseline: their two baselines",
			proxied.median()+max(hash.median(), read.median())+guarded.median(), token.median()+unguarded.median()),
	}, nil
}

// mintServerClient has the mint server's identity and encoding.
func (b *bencher) mintServerClient(ctx context.Context) (kubernetes.Interface, error) {
	kubeconfig, err := b.sandbox.ServiceAccountKubeconfig(ctx, "mint", 0)
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, err
	}
	config.QPS, config.ContentType = -1, runtime.ContentTypeProtobuf
	return kubernetes.NewForConfig(config)
}

// updateStep copies an account Secret, and returns a step in which the writer changes the copy's password and ledger. The
// copy lacks the account label, so that mintlog's components leave it alone.
func (b *bencher) updateStep(ctx context.Context, writer kubernetes.Interface, name string) (*step, error) {
	secrets := b.admin.CoreV1().Secrets(sandbox.TenantAcme)
	secret, err := secrets.Get(ctx, stepsCredential+".account", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	secret.Name, secret.UID, secret.ResourceVersion = name, "", ""
	delete(secret.Labels, accountsecret.Label)
	if secret, err = secrets.Create(ctx, secret, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	entries := secret.Annotations[ledger.Annotation]
	return &step{run: func() (err error) {
		secret.Data[corev1.BasicAuthPasswordKey], secret.Annotations[ledger.Annotation] = []byte(rand.Text()), entries+rand.Text()
		secret, err = writer.CoreV1().Secrets(sandbox.TenantAcme).Update(ctx, secret, metav1.UpdateOptions{})
		return err
	}}, nil
}
