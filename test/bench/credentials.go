package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	mintRounds   = 300
	mintAccounts = 20 // each rests between two mints for longer than its history takes
	mintsASecond = 20
	attributions = 400
	accounts     = 1000
	listRounds   = 30
	listTenant   = "tenant-acme-list"
	pluginTenant = "tenant-acme-plugin"
	pluginRounds = 9
	pluginApps   = 50
	pluginUsers  = 100 // of each
)

// prepare starts a sandbox, unless that is done, and lays one application for mints, one for attributions, and one of a
// thousand accounts in a tenant of its own.
func (b *bencher) prepare(ctx context.Context) (err error) {
	if b.sandbox != nil {
		return nil
	}
	if b.sandbox, err = sandbox.Start(ctx, sandbox.Options{Log: os.Stderr, Synced: true}); err != nil {
		return err
	}
	b.admin = b.sandbox.Kubernetes(sandbox.ClusterAdmin, 0)
	if _, err := b.sandbox.Serve(ctx, fmt.Sprintf("--accounts-per-application=%d", accounts), fmt.Sprintf("--accounts-per-namespace=%d", pluginApps*pluginUsers)); err != nil {
		return err
	}
	if err := b.sandbox.AddTenant(ctx, listTenant); err != nil {
		return err
	}
	for _, a := range []struct {
		namespace, name string
		accounts        int
	}{{sandbox.TenantAcme, "mint", mintAccounts}, {sandbox.TenantAcme, "bench", attributions}, {listTenant, "bench", accounts}} {
		if _, err := b.sandbox.InstallRelease(ctx, a.namespace, "Postgres", a.name, sandbox.Values(sandbox.Users(a.accounts)...)); err != nil {
			return err
		}
	}
	return errors.Join(b.sandbox.AwaitAccounts(ctx, sandbox.TenantAcme, mintAccounts+attributions), b.sandbox.AwaitAccounts(ctx, listTenant, accounts))
}

// mintOnce mints as jane, and returns the id of the new entry.
func (b *bencher) mintOnce(ctx context.Context, credential string) (string, error) {
	minted, err := b.sandbox.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: credential + "/mint"})
	return minted.ID, err
}

// named waits until the view says that jane asked for an operation.
func (b *bencher) named(ctx context.Context, credential, id string) error {
	return b.sandbox.AwaitNamed(ctx, sandbox.Call{Person: sandbox.Jane, Path: credential}, id, sandbox.Jane)
}

// mint compares a mint with the two calls that it cannot do without: a proof of identity, and one write of a Secret. Both
// calls follow every mint, so that the attribution of one mint overlaps the next equally in both rows.
func (b *bencher) mint(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	admin := b.admin.CoreV1()
	secret, err := admin.Secrets(sandbox.TenantAcme).Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "bench-plain"}, Data: map[string][]byte{"password": make([]byte, 133)},
	}, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	var minted, first, token, update []time.Duration
	note := func(into *[]time.Duration, f func() error) error {
		took, err := timed(f)
		*into = append(*into, took)
		return err
	}
	round := func(n int) error {
		into, credential := &minted, fmt.Sprintf("postgres-mint.u%d", n/2%mintAccounts)
		if n%2 == 1 {
			into, credential = &first, fmt.Sprintf("postgres-bench.u%d", n/2)
		}
		return errors.Join(
			note(into, func() error {
				_, err := b.mintOnce(ctx, credential)
				return err
			}),
			note(&token, func() error {
				_, err := admin.ServiceAccounts(sandbox.TenantAcme).CreateToken(ctx, sandbox.TenantAcme, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
				return err
			}),
			note(&update, func() error {
				secret.Data["password"][0] = byte(n)
				var err error
				secret, err = admin.Secrets(sandbox.TenantAcme).Update(ctx, secret, metav1.UpdateOptions{})
				return err
			}),
		)
	}
	cpuUse, err := b.profile(ctx, "mint", func() (err error) {
		for n := 0; n < 2*mintRounds && err == nil; n++ {
			err = round(n)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	beside := percentile(token, 50) + percentile(update, 50)
	row := func(where string, took []time.Duration, goal string) figure {
		return figure{
			what:     fmt.Sprintf("mint of a SCRAM account through kube-apiserver, %s, p50 of %d; baseline: TokenRequest plus Secret update", where, mintRounds),
			measured: ms(percentile(took, 50)), beside: fmt.Sprintf("%s + %s", ms(percentile(token, 50)), ms(percentile(update, 50))),
			ratio: ratio(percentile(took, 50), beside), goal: goal,
		}
	}
	return []figure{
		row(fmt.Sprintf("%d accounts in turn", mintAccounts), minted, "≤ 1.40"),
		row(fmt.Sprintf("in an application of %d accounts", attributions), first, "within 10 % of the row above"),
		cpuUse,
	}, nil
}

// attribution measures from the mint's answer until the view, read through kube-apiserver, names who asked.
func (b *bencher) attribution(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	histories, err := b.watchHistories(ctx)
	if err != nil {
		return nil, err
	}
	var mutex sync.Mutex
	var took []time.Duration
	var failures error
	var waiting sync.WaitGroup
	ticker := time.NewTicker(time.Second / mintsASecond)
	defer ticker.Stop()
	for n := range attributions {
		<-ticker.C
		waiting.Go(func() {
			duration, err := b.attributed(ctx, histories, fmt.Sprintf("postgres-bench.u%d", n))
			mutex.Lock()
			defer mutex.Unlock()
			took, failures = append(took, duration), errors.Join(failures, err)
		})
	}
	waiting.Wait()
	if failures != nil {
		return nil, failures
	}
	what := fmt.Sprintf("from a mint's response to its attribution, %d mints at %d/s", attributions, mintsASecond)
	return []figure{
		{what: what + ", p50", measured: ms(percentile(took, 50)), beside: "-", ratio: "-", goal: "≤ 100 ms"},
		{what: what + ", p99", measured: ms(percentile(took, 99)), beside: "-", ratio: "-", goal: "≤ 500 ms"},
	}, nil
}

func (b *bencher) attributed(ctx context.Context, histories *written, credential string) (time.Duration, error) {
	id, err := b.mintOnce(ctx, credential)
	if err != nil {
		return 0, err
	}
	answered := time.Now()
	select {
	case <-histories.of(id):
	case <-ctx.Done():
		return 0, fmt.Errorf("a mint of %s was not attributed: %w", credential, ctx.Err())
	}
	err = b.named(ctx, credential, id)
	return time.Since(answered), err
}

// list compares the view of a thousand accounts with their Secrets as kube-apiserver serves them.
func (b *bencher) list(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	var credentials, raw []time.Duration
	client := b.admin.CoreV1().RESTClient()
	for range listRounds {
		for path, into := range map[string]*[]time.Duration{
			"/apis/credentials.cozystack.io/v1alpha1/namespaces/" + listTenant + "/credentials": &credentials,
			"/api/v1/namespaces/" + listTenant + "/secrets":                                     &raw,
		} {
			took, err := timed(func() error {
				_, err := client.Get().AbsPath(path).Param("labelSelector", accountSecrets).SetHeader("Accept", "application/json").DoRaw(ctx)
				return err
			})
			if err != nil {
				return nil, err
			}
			*into = append(*into, took)
		}
	}
	return []figure{{
		what:     fmt.Sprintf("list of %d credentials, p50 of %d; baseline: get --raw of the same Secrets", accounts, listRounds),
		measured: ms(percentile(credentials, 50)), beside: ms(percentile(raw, 50)),
		ratio: ratio(percentile(credentials, 50), percentile(raw, 50)), goal: "≤ 1.00",
	}}, nil
}

// plugin compares the whole command with kubectl's, which asks for the same table in pages.
func (b *bencher) plugin(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	if err := b.sandbox.AddTenant(ctx, pluginTenant); err != nil {
		return nil, err
	}
	for n := range pluginApps {
		if _, err := b.sandbox.InstallRelease(ctx, pluginTenant, "Postgres", fmt.Sprintf("plugin%d", n), sandbox.Values(sandbox.Users(pluginUsers)...)); err != nil {
			return nil, err
		}
	}
	if err := wait.Until(ctx, func(ctx context.Context) error { // for the mint server's cache, which lags behind the Secrets
		out, err := b.sandbox.Output(ctx, sandbox.ClusterAdmin, "kubectl", "get", "credentials", "--no-headers", "-n", pluginTenant)
		if listed := strings.Count(out, "\n"); err == nil && listed < pluginApps*pluginUsers {
			return fmt.Errorf("only %d credentials are listed", listed)
		}
		return err
	}); err != nil {
		return nil, err
	}
	commands := [2][]string{{"kubectl-credentials", "list", "-n", pluginTenant}, {"kubectl", "get", "credentials", "-n", pluginTenant}}
	var took [2][]time.Duration
	for range pluginRounds {
		for i, arguments := range commands {
			lines := 0
			duration, err := timed(func() error {
				out, err := b.sandbox.Output(ctx, sandbox.ClusterAdmin, arguments[0], arguments[1:]...)
				lines = strings.Count(out, "\n")
				return err
			})
			if err != nil || lines != 1+pluginApps*pluginUsers {
				return nil, fmt.Errorf("%s prints %d lines: %w", strings.Join(arguments, " "), lines, err)
			}
			took[i] = append(took[i], duration)
		}
	}
	return []figure{{
		what:     fmt.Sprintf("kubectl credentials list of %d, p50 of %d; baseline: kubectl get", pluginApps*pluginUsers, pluginRounds),
		measured: ms(percentile(took[0], 50)), beside: ms(percentile(took[1], 50)),
		ratio: ratio(percentile(took[0], 50), percentile(took[1], 50)), goal: "≤ 2.00",
	}}, nil
}
