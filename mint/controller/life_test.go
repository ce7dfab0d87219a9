package controller_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/mint/webhook/webhooktest"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A verifier that were made anew would have another salt, and break whoever has a copy of it.
func TestAVerifierStaysByteForByteWhateverBecomesOfItsDefinition(t *testing.T) {
	r := run(t)
	ns := tenant(t, "tenant-edited")
	block := func(format object, sources ...any) object { return object{"format": format, "accounts": sources} }
	fromMap, fromList := object{"kind": "ValuesMap", "path": "users"}, object{"kind": "ValuesList", "path": "accounts", "nameField": "name"}
	scram := object{"name": "scram-sha-256"}
	serve(t, "Edited", block(scram, fromMap))
	lay := func(values object) {
		_, err := servers().InstallRelease(t.Context(), ns, "Edited", "orders", values)
		require.NoError(t, err)
	}
	lay(object{"users": object{"app": object{}}})
	before := awaitSecret(t, ns, "edited-orders.app.account")
	require.True(t, strings.HasPrefix(string(before.Data["password"]), "SCRAM-SHA-256$"))
	same := func() bool {
		s := secret(t, ns, before.Name)
		return s != nil && s.UID == before.UID && string(s.Data["password"]) == string(before.Data["password"]) &&
			s.Annotations[ledger.Annotation] == before.Annotations[ledger.Annotation]
	}

	// Another format is for passwords to come.
	define(t, "Edited", block(object{"name": "apr1"}, fromMap))
	lay(object{"users": object{"app": object{}, "later": object{}}})
	assert.True(t, strings.HasPrefix(string(awaitSecret(t, ns, "edited-orders.later.account").Data["password"]), "$apr1$"))
	assert.True(t, same())

	// A source is added, the kind moves from one to the other, and the first goes: no flag day, and nobody is seeded anew.
	define(t, "Edited", block(scram, fromMap, fromList))
	lay(object{"users": object{"app": object{}, "later": object{}}, "accounts": []any{object{"name": "app"}, object{"name": "listed"}}})
	awaitSecret(t, ns, "edited-orders.listed.account")
	lay(object{"accounts": []any{object{"name": "app"}, object{"name": "listed"}}})
	awaitNoSecret(t, ns, "edited-orders.later.account")
	define(t, "Edited", block(scram, fromList))
	lay(object{"accounts": []any{object{"name": "app"}}})
	awaitNoSecret(t, ns, "edited-orders.listed.account")
	assert.True(t, same())

	// Nor does a restart, or labels that are put right.
	r.stop()
	run(t)
	define(t, "Edited", object{"format": scram, "accounts": []any{fromList}, "secretLabels": object{"k8s.mariadb.com/watch": ""}})
	wait.True(t, func() bool { _, ok := secret(t, ns, before.Name).Labels["k8s.mariadb.com/watch"]; return ok }, "the label")
	never(t, "the verifier changes", func() bool { return !same() })
}

func fails(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }

func TestAWebhookThatFailsDeletesNothingIsReportedOnceAndAskedAgainWithGrowingPauses(t *testing.T) {
	ns := tenant(t, "tenant-webhook")
	r := run(t)
	hook := webhooktest.Serve(t, webhook.Account{Name: "app"}, webhook.Account{Name: "reader"})
	serve(t, "Hooked", object{"format": users["format"], "accounts": []any{object{"kind": "Webhook", "webhook": hook.Reference(10)}}})
	install(t, ns, "Hooked")
	app, reader := awaitSecret(t, ns, "hooked-orders.app.account"), awaitSecret(t, ns, "hooked-orders.reader.account")

	before := len(hook.Asked())
	hook.Answer(fails)
	_, err := servers().InstallRelease(t.Context(), ns, "Hooked", "orders", object{"change": true})
	require.NoError(t, err)
	wait.True(t, func() bool { return longestPause(hook.Asked()[before:]) >= 800*time.Millisecond }, "the pauses grow")
	wait.True(t, func() bool { return len(events(t, ns, "AccountsUnknown")) == 1 }, "an Event")
	assert.Equal(t, 1.0, r.counted(t, "mintlog_accounts_problems_total"))
	assert.Equal(t, app, secret(t, ns, app.Name))
	assert.Equal(t, reader, secret(t, ns, reader.Name))
	assert.NotContains(t, r.log.String(), "WARN", "what an Event says is not logged at each try")
	done := r.reconciled(t, "ok")
	hook.Answer(nil)
	wait.True(t, func() bool { return r.reconciled(t, "ok") > done }, "that it answers again is noticed")
}

func longestPause(times []time.Time) time.Duration {
	var longest time.Duration
	for i := range len(times) - 1 {
		longest = max(longest, times[i+1].Sub(times[i]))
	}
	return longest
}

// A stuckWebhook does not answer for a kind before the test is over, whatever its timeout.
type stuckWebhook struct {
	definition.Webhooks
	kind  string
	over  chan struct{}
	asked atomic.Int64
}

func (s *stuckWebhook) Accounts(ctx context.Context, c webhook.Config, app webhook.Application) ([]webhook.Account, error) {
	if app.Kind != s.kind {
		return s.Webhooks.Accounts(ctx, c, app)
	}
	s.asked.Add(1)
	<-s.over
	return nil, errors.New("it is over")
}

func TestAWebhookThatHangsDelaysNoOtherKind(t *testing.T) {
	const workers = 3
	stuck := &stuckWebhook{kind: "Hanging", over: make(chan struct{})}
	runWith(t, as(t, "accounts"), func(o *controller.Options) {
		stuck.Webhooks, o.Webhooks, o.Workers = o.Webhooks, stuck, workers
	})
	t.Cleanup(func() { close(stuck.over) })
	hook := webhooktest.Serve(t, webhook.Account{Name: "app"})
	ns := tenant(t, "tenant-hanging")
	asking := object{"format": users["format"], "accounts": []any{object{"kind": "Webhook", "webhook": hook.Reference(10)}}}
	serve(t, "Hanging", asking)
	serve(t, "Answering", asking)
	serve(t, "Unhooked", users)
	for i := range 2 * workers {
		_, err := servers().InstallRelease(t.Context(), ns, "Hanging", fmt.Sprint("app", i), nil)
		require.NoError(t, err)
	}
	wait.True(t, func() bool { return stuck.asked.Load() == 1 }, "it is asked")
	install(t, ns, "Unhooked", "app")
	install(t, ns, "Answering")
	awaitSecret(t, ns, "unhooked-orders.app.account")
	awaitSecret(t, ns, "answering-orders.app.account")
	assert.EqualValues(t, 1, stuck.asked.Load(), "one worker in eight waits for it, and one at least")
}

func TestAnAccountWhoseFormatsWebhookFailsIsSeededWhenItAnswers(t *testing.T) {
	ns := tenant(t, "tenant-format")
	r := run(t)
	hook := webhooktest.Serve(t)
	hook.Answer(fails)
	serve(t, "Formatted", object{"format": object{"kind": "Webhook", "name": "ours", "webhook": hook.Reference(10)}, "accounts": users["accounts"], "valuesPath": valuesUsers["valuesPath"]})
	install(t, ns, "Formatted", "app")
	wait.True(t, func() bool { return len(events(t, ns, "FormatFailed")) == 1 }, "an Event")
	wait.True(t, func() bool { return len(hook.Asked()) >= 3 }, "it is asked again")
	assert.Contains(t, events(t, ns, "FormatFailed")[0].Message, `the account "app" has no Secret yet because its format failed: `)
	assert.Len(t, events(t, ns, "FormatFailed"), 1)
	assert.Nil(t, secret(t, ns, "formatted-orders.app.account"))
	assert.Equal(t, []string{"formatted-orders.app.account"}, granted(t, ns, "formatted-orders"), "for a mint")
	role, err := admin().RbacV1().Roles(ns).Get(t.Context(), "credentials-formatted-orders", metav1.GetOptions{})
	require.NoError(t, err)
	assert.NotContains(t, role.Annotations["credentials.cozystack.io/values"], "back", "nobody took its entry in the values away")
	hook.Answer(nil)
	assert.Contains(t, string(awaitSecret(t, ns, "formatted-orders.app.account").Data["password"]), "$turned$")
	assert.NotContains(t, r.log.String(), "WARN")
}

func TestTwoRolesAtOnceDoNoHarm(t *testing.T) {
	ns := tenant(t, "tenant-twice")
	one, other := run(t), run(t)
	serve(t, "Twin", valuesUsers)
	const applications = 12
	lay := func(i int, names ...string) {
		declared := object{}
		for _, n := range names {
			declared[n] = object{}
		}
		_, err := servers().InstallRelease(t.Context(), ns, "Twin", fmt.Sprint("app", i), object{"users": declared})
		require.NoError(t, err)
	}
	name := func(i int, account string) string { return fmt.Sprintf("twin-app%d.%s.account", i, account) }
	seen := observe(t, ns)
	for i := range applications {
		lay(i, "kept", "goes")
	}
	kept := map[string]types.UID{}
	for i := range applications {
		kept[name(i, "kept")] = awaitSecret(t, ns, name(i, "kept")).UID
		awaitSecret(t, ns, name(i, "goes"))
	}
	for i := range applications {
		lay(i, "kept", "comes")
	}
	for i := range applications {
		awaitSecret(t, ns, name(i, "comes"))
		awaitNoSecret(t, ns, name(i, "goes"))
		release := fmt.Sprint("twin-app", i)
		awaitEntries(t, ns, release, release+".comes.account", release+".kept.account")
	}
	for secretName, uid := range kept {
		assert.Equal(t, uid, secret(t, ns, secretName).UID)
	}
	versions := func() (all []string) {
		for i := range applications {
			all = append(all, helmRelease(t, ns, fmt.Sprint("twin-app", i)).GetResourceVersion())
		}
		return all
	}
	before := versions()
	both := func(verb string) int { return one.wrote(t, "secret", verb) + other.wrote(t, "secret", verb) }
	never(t, "they write against each other", func() bool { return !slices.Equal(before, versions()) })
	wait.True(t, func() bool {
		came, went := seen()
		return both("create") == sum(came) && both("delete") == sum(went) && sum(came) == sum(went)+2*applications
	}, "what was written is counted, and seen")
	// One whose watch of the HelmReleases is behind may seed what the other has just removed; then it goes as well.
	came, went := seen()
	for i := range applications {
		for _, account := range []string{"kept", "comes"} {
			assert.Equal(t, 1, came[name(i, account)], "each is created once")
			assert.Zero(t, went[name(i, account)])
		}
		assert.Equal(t, came[name(i, "goes")], went[name(i, "goes")])
	}
	for _, r := range []*role{one, other} {
		assert.NotContains(t, r.log.String(), "WARN")
	}
}

// observe tells how often each account Secret of a namespace has come since, and how often it has gone.
func observe(t *testing.T, namespace string) func() (came, went map[string]int) {
	t.Helper()
	list := metav1.ListOptions{LabelSelector: accountsecret.Label + "=true"}
	changes, err := admin().CoreV1().Secrets(namespace).Watch(t.Context(), list)
	require.NoError(t, err)
	t.Cleanup(changes.Stop)
	var mu sync.Mutex
	came, went := map[string]int{}, map[string]int{}
	go func() {
		for change := range changes.ResultChan() {
			s, ok := change.Object.(*corev1.Secret)
			if !ok {
				continue
			}
			mu.Lock()
			switch change.Type {
			case watch.Added:
				came[s.Name]++
			case watch.Deleted:
				went[s.Name]++
			}
			mu.Unlock()
		}
	}()
	return func() (map[string]int, map[string]int) {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(came), maps.Clone(went)
	}
}

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// awaitEntries waits until a HelmRelease has exactly these account Secrets in its valuesFrom, in any order.
func awaitEntries(t *testing.T, namespace, release string, want ...string) {
	t.Helper()
	wait.True(t, func() bool {
		var names []string
		for _, raw := range valuesFrom(t, namespace, release) {
			if name := raw.(object)["name"].(string); strings.HasSuffix(name, ".account") {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		return slices.Equal(want, names)
	}, "the entries of "+release)
}

// backup is what a backup holds of an application, in a form that a restore creates: without owners, as Velero leaves
// them out, and with Velero's label on the HelmRelease.
type backup struct {
	kind    string
	secret  *corev1.Secret
	role    *rbacv1.Role
	release object
}

func newBackup(t *testing.T, namespace, kind string) backup {
	t.Helper()
	name := strings.ToLower(kind) + "-orders"
	s := accountsecret.New(accountsecret.Application{Namespace: namespace, Release: name, Kind: kind, Name: "orders"}, name+".app.account", "app", nil)
	s.OwnerReferences = nil
	id, err := ledger.NewID(rand.Reader)
	require.NoError(t, err)
	s.Data["password"] = []byte(strings.Repeat("ab", 32))
	book := ledger.Ledger{Account: id}
	s.Annotations = map[string]string{ledger.OriginAnnotation: "Minted", ledger.Annotation: book.Append(ledger.Entry{
		ID: id, Operation: ledger.Mint, At: time.Now(), AuditID: id, Caller: book.CallerDigest(id, "jane"), Stored: book.StoredDigest(id, s.Data["password"]),
	}).Encode()}
	return backup{
		kind: kind, secret: s,
		role: &rbacv1.Role{
			ObjectMeta: metav1.ObjectMeta{Name: "credentials-" + name, Annotations: map[string]string{"credentials.cozystack.io/found": "[]"}},
			Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{s.Name}, Verbs: []string{"get", "patch"}}},
		},
		release: object{
			"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
			"metadata": object{"name": name, "labels": object{
				"velero.io/restore-name": "nightly", "apps.cozystack.io/application.kind": kind,
				"apps.cozystack.io/application.group": "apps.cozystack.io", "apps.cozystack.io/application.name": "orders",
			}},
			"spec": object{"interval": "5m", "values": object{"users": object{"app": object{}}}},
		},
	}
}

// restore brings one object back; what is there already is left as it is.
func (b backup) restore(t *testing.T, namespace, what string) {
	t.Helper()
	var err error
	switch what {
	case "definition":
		define(t, b.kind, users)
	case "secret":
		_, err = admin().CoreV1().Secrets(namespace).Create(t.Context(), b.secret, metav1.CreateOptions{})
	case "role":
		_, err = admin().RbacV1().Roles(namespace).Create(t.Context(), b.role, metav1.CreateOptions{})
	case "release":
		_, err = servers().Apply(t.Context(), namespace, b.release)
	}
	if !apierrors.IsAlreadyExists(err) {
		require.NoError(t, err)
	}
}

func orders(of []string) [][]string {
	if len(of) < 2 {
		return [][]string{of}
	}
	var all [][]string
	for i := range of {
		for _, rest := range orders(slices.Concat(of[:i], of[i+1:])) {
			all = append(all, append([]string{of[i]}, rest...))
		}
	}
	return all
}

func TestARestoreInWhateverOrderLocksNobodyOut(t *testing.T) {
	run(t)
	ns := tenant(t, "tenant-restored")
	sequences := orders([]string{"definition", "secret", "role", "release"})
	require.Len(t, sequences, 24)
	var backups []backup
	for i := range sequences {
		backups = append(backups, newBackup(t, ns, fmt.Sprint("Restored", string(rune('a'+i)))))
	}
	for step := range 4 {
		for i, sequence := range sequences {
			backups[i].restore(t, ns, sequence[step])
		}
		time.Sleep(2500 * time.Millisecond) // times of objects are whole seconds, and a tie makes an application the older
	}
	for i, b := range backups {
		wait.True(t, func() bool {
			s := secret(t, ns, b.secret.Name)
			return s != nil && len(s.OwnerReferences) == 1
		}, fmt.Sprintf("the account is its application's again (%q)", sequences[i]))
		s := secret(t, ns, b.secret.Name)
		assert.Equal(t, b.secret.Data, s.Data, "%q", sequences[i])
		assert.Equal(t, b.secret.Annotations, s.Annotations, "%q", sequences[i])
	}
}
