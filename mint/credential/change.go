package credential

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	auditinternal "k8s.io/apiserver/pkg/apis/audit"
	"k8s.io/utils/lru"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/internal/refusal"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/internal/distinct"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	maxAttempts   = 5
	readBackPause = 100 * time.Millisecond
	// writeReserve is what is left of the budget for the write, and to read it back, when the webhooks have been asked.
	writeReserve = 2 * time.Second
)

// A minter changes passwords. It reads the account Secret live and writes upon what it read: password and ledger entry,
// in one conditional write.
type minter struct {
	Options
	evaluated *lru.Cache // of *definition.Declarations
	total     *prometheus.CounterVec
	seconds   *prometheus.HistogramVec
	unlogged  *prometheus.CounterVec
}

func newMinter(o Options) *minter {
	o.Limits = cmp.Or(o.Limits, accountsecret.DefaultLimits)
	auto := promauto.With(o.Registerer)
	return &minter{
		Options: o, evaluated: lru.New(cachedApplications),
		total: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_operations_total", Help: "Mints and revokes by response code, excluding dry runs.",
		}, []string{"operation", "code"}),
		seconds: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "mintlog_operation_duration_seconds", Help: "Time from receiving a mint or revoke to its response.",
			Buckets: prometheus.ExponentialBuckets(0.002, 2, 13),
		}, []string{"operation"}),
		unlogged: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_unlogged_requests_total",
			Help: "Mints and revokes refused in strict mode, by reason: late (the audit log did not have the request in time), stream (the stream was unavailable), user (the audit log names a different user).",
		}, []string{"reason"}),
	}
}

// A request is what a caller asked for, and as whom.
type request struct {
	operation     ledger.Operation
	namespace     string
	credential    string
	caller        string // the effective user that the front proxy named
	sender        string // its match.SenderDigest, or "" if the audit log cannot reproduce that
	auditID       string
	received      time.Time
	preconditions v1alpha1.Preconditions
	dryRun        bool
}

// A result is an operation that took effect, or in a dry run would have.
type result struct {
	entry    ledger.Entry
	username string
	password string
}

// do runs an operation to its end, whether or not its caller stays to hear of it.
func (m *minter) do(ctx context.Context, r request) (result, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ledger.WriteBudget-m.Now().Sub(r.received))
	defer cancel()
	done, err := m.change(ctx, r)
	code := http.StatusCreated
	if err != nil {
		code = http.StatusInternalServerError
		if status := apierrors.APIStatus(nil); errors.As(err, &status) {
			code = int(status.Status().Code)
		}
	}
	if code >= http.StatusInternalServerError { // the words of these errors are ours: none quotes a Secret or a webhook
		m.Log.Warn("an operation failed", "operation", r.operation, "namespace", r.namespace, "credential", r.credential,
			"dry run", r.dryRun, "code", code, "audit id", r.auditID, "error", err)
	}
	if !r.dryRun {
		m.total.WithLabelValues(string(r.operation), strconv.Itoa(code)).Inc()
		m.seconds.WithLabelValues(string(r.operation)).Observe(m.Now().Sub(r.received).Seconds())
	}
	return done, err
}

// change reads the account Secret, draws a password, and writes it upon what was read. Where somebody else wrote meanwhile,
// it writes upon that, unless it was another operation: that one came first, and this one is refused.
func (m *minter) change(ctx context.Context, r request) (result, error) {
	said := m.ask(ctx, r)
	release, err := m.release(ctx, r)
	if err != nil {
		return result{}, err
	}
	if release.Deleting {
		return result{}, conflict(r.credential, "its application is being deleted")
	}
	early := m.draftEarly(ctx, r, release)
	secret, err := m.read(ctx, r)
	d := <-early
	if err != nil {
		return result{}, m.explainDenial(ctx, r, release, err)
	}
	if err := m.check(r, secret, book(secret)); err != nil { // before any webhook is shown a password
		return result{}, err
	}
	if secret == nil {
		if err := m.room(ctx, r, release.Name); err != nil {
			return result{}, err
		}
	}
	if d.fresh == nil || secret == nil || accountsecret.Username(secret) != accountsecret.Username(d.fresh) {
		if d, err = m.draft(ctx, r, release, secret, m.Webhooks); err != nil {
			return result{}, err
		}
	}
	if d.logged, err = m.logged(r, <-said); err != nil {
		return result{}, err
	}
	for range maxAttempts {
		next, entry, err := m.next(d, secret)
		if err != nil {
			return result{}, err
		}
		if ctx.Err() != nil {
			return result{}, tryAgain(r.credential, "the request timed out; nothing was written")
		}
		stands, live, err := m.write(ctx, d, secret, next)
		if err != nil {
			return result{}, err
		}
		if stands {
			return result{entry: entry, username: accountsecret.Username(next), password: d.password}, nil
		}
		// The platform's seeding of the account is no rival: nobody saw that password.
		if rival := book(live).Newest(); rival.AuditID != "" && rival.ID != book(secret).Newest().ID {
			return result{}, conflict(r.credential, fmt.Sprintf("another %s came first (revision %d)", strings.ToLower(string(rival.Operation)), rival.Revision))
		}
		secret = live
	}
	return result{}, tryAgain(r.credential, "its Secret changed too often during the request; nothing was written")
}

// release is the application of the credential's name, if its namespace is enrolled.
func (m *minter) release(ctx context.Context, r request) (*informers.Release, error) {
	name, _, ok := accountsecret.SplitCredential(r.credential)
	if release, known := m.Cluster.Release(r.namespace, name); ok && known {
		return release, nil
	}
	if _, err := m.Cluster.AccountSecrets(ctx, r.namespace); err != nil {
		return nil, err
	}
	return nil, notFound(r.credential, "there is no such application, or it has no accounts")
}

// A draft is an operation on its way into an account Secret.
type draft struct {
	request
	release  *informers.Release
	fresh    *corev1.Secret // what to write upon where there is no Secret; nil: nothing
	id       string         // of its ledger entry
	format   string
	stored   []byte
	password string // of a mint
	logged   bool   // the audit log has the request, and who asked
}

// draft draws the password and its stored form. A revoke of an account that has a Secret needs nothing but that: neither
// the kind's definition nor a webhook.
func (m *minter) draft(ctx context.Context, r request, release *informers.Release, secret *corev1.Secret, webhooks definition.Webhooks) (draft, error) {
	d := draft{request: r, release: release}
	var err error
	if d.id, err = ledger.NewID(m.Random); err != nil {
		return draft{}, err
	}
	if r.operation == ledger.Revoke && secret != nil {
		d.format = book(secret).Newest().Format
		replacement, err := distinct.Draw(visibleUsername(d.format, string(secret.Data[corev1.BasicAuthUsernameKey])), func() (string, error) {
			stored, err := format.Replacement(d.format, m.Random, secret.Data[corev1.BasicAuthPasswordKey])
			return string(stored), err
		})
		d.stored = []byte(replacement)
		return d, err
	}
	deadline, _ := ctx.Deadline()
	asking, cancel := context.WithDeadline(ctx, deadline.Add(-writeReserve))
	defer cancel()
	block, account, err := m.declared(asking, r, release, secret, webhooks)
	if err != nil {
		return draft{}, err
	}
	generate := block.NewPassword
	if r.operation == ledger.Revoke && block.Format.Kind == definition.BuiltIn {
		generate = format.NewFourClassPassword // as for an account with a Secret
	}
	password, err := distinct.Draw(visibleUsername(block.Format.Name, account.Username), func() (string, error) { return generate(m.Random) })
	if err != nil {
		return draft{}, err
	}
	d.fresh, d.format = accountsecret.New(release.Identity(), account.SecretName, account.Username, block.Labels()), block.Format.Name
	if d.stored, err = block.Stored(asking, release.Kind, webhooks, m.Random, account, password); failed(err) {
		return draft{}, tryAgain(r.credential, fmt.Sprintf("%v; nothing was written", err))
	}
	if r.operation == ledger.Mint {
		d.password = password
	}
	return d, err
}

// visibleUsername returns the username if the engine receives the password itself, and so can compare the two.
func visibleUsername(formatName, username string) string {
	if formatName != "plaintext" {
		return ""
	}
	return username
}

// draftEarly hashes the password of a mint while the live Secret is being read. A draft depends on the Secret only through
// its username, which the caller compares. The result is the zero draft if that takes a webhook or fails.
func (m *minter) draftEarly(ctx context.Context, r request, release *informers.Release) <-chan draft {
	early := make(chan draft, 1)
	go func() {
		defer close(early)
		cached, err := m.Cluster.AccountSecret(ctx, r.namespace, secretName(r.credential))
		if err != nil || r.operation != ledger.Mint {
			return
		}
		if d, err := m.draft(ctx, r, release, cached, nil); err == nil {
			early <- d
		}
	}()
	return early
}

// room refuses to create an account Secret where the accounts role would seed no more: all of them are in memory here, and
// a tenant declares as many as he likes. Those that are being created at this moment are not counted.
func (m *minter) room(ctx context.Context, r request, release string) error {
	secrets, err := m.Cluster.AccountSecrets(ctx, r.namespace)
	if err != nil {
		return tryAgain(r.credential, "the accounts of its namespace are not known yet; nothing was written")
	}
	if m.Limits.Room(len(accountsecret.Of(release, secrets)), len(secrets)) > 0 {
		return nil
	}
	return apierrors.NewForbidden(v1alpha1.Resource(event.Resource), r.credential, fmt.Errorf(
		"an application has at most %d accounts with a password, and a namespace %d: remove unused accounts or raise the limit; nothing was written",
		m.Limits.PerApplication, m.Limits.PerNamespace))
}

// next is the account Secret with the draft on top of its ledger, or why it must not be written.
func (m *minter) next(d draft, base *corev1.Secret) (*corev1.Secret, ledger.Entry, error) {
	next := base.DeepCopy()
	if base == nil {
		next = d.fresh.DeepCopy()
	} else if err := ours(d, base); err != nil {
		return nil, ledger.Entry{}, err
	}
	if next == nil {
		return nil, ledger.Entry{}, notFound(d.credential, "its Secret was deleted meanwhile")
	}
	book := book(base)
	if err := m.check(d.request, base, book); err != nil {
		return nil, ledger.Entry{}, err
	}
	if book.Account == "" {
		var err error
		if book.Account, err = ledger.NewID(m.Random); err != nil {
			return nil, ledger.Entry{}, err
		}
	}
	book = book.Append(ledger.Entry{
		ID: d.id, Operation: d.operation, At: m.Now(), AuditID: d.auditID,
		Caller: book.CallerDigest(d.auditID, d.caller), Stored: book.StoredDigest(d.auditID, d.stored), Format: d.format, Logged: d.logged,
		Sender: d.sender,
		After:  ledger.Version{UID: string(next.UID), ResourceVersion: next.ResourceVersion},
	})
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, ledger.Annotation, book.Encode())
	metav1.SetMetaDataAnnotation(&next.ObjectMeta, ledger.OriginAnnotation, d.operation.Origin())
	if next.Data == nil {
		next.Data = map[string][]byte{}
	}
	next.Data[corev1.BasicAuthPasswordKey] = d.stored
	if size := history.AnnotationBytes(next.Annotations); size > history.MaxAnnotationBytes {
		return nil, ledger.Entry{}, apierrors.NewRequestEntityTooLargeError(fmt.Sprintf(
			"the annotations of the account Secret %s would hold %d bytes, more than the %d that kube-apiserver allows: remove third-party annotations; nothing was written",
			next.Name, size, history.MaxAnnotationBytes))
	}
	return next, book.Newest(), nil
}

// book is a Secret's ledger, the zero Ledger where there is none that can be read: the next entry begins it anew.
func book(secret *corev1.Secret) ledger.Ledger {
	if secret == nil {
		return ledger.Ledger{}
	}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		return ledger.Ledger{}
	}
	return book
}

// ours refuses a Secret of the account's name that is not the account Secret of this very application.
func ours(d draft, secret *corev1.Secret) error {
	switch {
	case secret.Labels[accountsecret.Label] != "true":
		return conflict(d.credential, fmt.Sprintf("the Secret %s is not an account Secret: the label %s is missing", secret.Name, accountsecret.Label))
	case secret.Type != corev1.SecretTypeBasicAuth:
		return conflict(d.credential, fmt.Sprintf("the Secret %s is not of type %s", secret.Name, corev1.SecretTypeBasicAuth))
	case d.fresh != nil && accountsecret.Username(secret) != accountsecret.Username(d.fresh):
		return conflict(d.credential, fmt.Sprintf("the Secret %s belongs to another username", secret.Name))
	case secret.DeletionTimestamp != nil, !d.release.Identity().Owns(secret):
		return conflict(d.credential, fmt.Sprintf(
			"the Secret %s is not owned by this application: it is about to be deleted with an earlier application, or was restored without its owner; try again", secret.Name))
	}
	return nil
}

// check holds the preconditions against the Secret, nil if there is none, and refuses an audit id that is spent, and what
// would make the ledger forget one too soon.
func (m *minter) check(r request, secret *corev1.Secret, book ledger.Ledger) error {
	if secret != nil && book.Account == "" {
		if _, err := ledger.Parse(secret.Annotations[ledger.Annotation]); errors.Is(err, ledger.ErrNewerVersion) {
			return conflict(r.credential, "its ledger was written by a newer release: upgrade mintlog; nothing was written")
		}
	}
	if book.HasAuditID(r.auditID) {
		return conflict(r.credential, "an operation with this Audit-ID is already in the ledger: send another, or none")
	}
	if delay := book.RetryAfter(m.Now()); delay > 0 {
		seconds := int(math.Ceil(delay.Seconds()))
		return apierrors.NewTooManyRequests(fmt.Sprintf(
			"credentials %q: its password was changed too often: try again in %d s; nothing was written", r.credential, seconds), seconds)
	}
	var uid, version string
	if secret != nil {
		uid, version = string(secret.UID), secret.ResourceVersion
	}
	unmet := func(field, want, got string) error {
		return conflict(r.credential, fmt.Sprintf("precondition %s is %s, the account has %q: it was changed concurrently; nothing was written", field, want, got))
	}
	newest, p := book.Newest(), r.preconditions
	switch {
	case p.ID != nil && *p.ID != newest.ID:
		return unmet("id", *p.ID, newest.ID)
	case p.Revision != nil && *p.Revision == 0 && secret != nil:
		return unmet("revision", "0 (no account Secret)", fmt.Sprint(newest.Revision))
	case p.Revision != nil && *p.Revision != newest.Revision:
		return unmet("revision", fmt.Sprint(*p.Revision), fmt.Sprint(newest.Revision))
	case p.ResourceVersion != nil && *p.ResourceVersion != version:
		return unmet("resourceVersion", *p.ResourceVersion, version)
	case p.UID != nil && string(*p.UID) != uid:
		return unmet("uid", string(*p.UID), uid)
	}
	return nil
}

// read is the live account Secret, nil if there is none.
func (m *minter) read(ctx context.Context, r request) (*corev1.Secret, error) {
	secret, err := m.Client.Secrets(r.namespace).Get(ctx, secretName(r.credential), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case apierrors.IsForbidden(err):
		return nil, forbidden(r, "read")
	case err != nil:
		return nil, tryAgain(r.credential, "kube-apiserver did not return its account Secret; nothing was written")
	}
	return secret, nil
}

// write writes next upon base and says whether it stands. If it does not, live is the Secret that does, nil if there is
// none.
func (m *minter) write(ctx context.Context, d draft, base, next *corev1.Secret) (stands bool, live *corev1.Secret, err error) {
	err = m.send(ctx, d, next)
	switch {
	case err == nil:
		return true, next, nil
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err), apierrors.IsNotFound(err):
		// It stands all the same if the transport had repeated a write whose answer was lost.
		live, err = m.read(ctx, d.request)
		return holds(live, d.id), live, err
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return false, nil, conflict(d.credential, "its namespace is being deleted")
	case apierrors.IsForbidden(err):
		return false, nil, withCause(forbidden(d.request, "write"), d.credential, err)
	case apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsRequestEntityTooLargeError(err):
		return false, nil, withCause(notAdmitted(d.credential), d.credential, err)
	case apierrors.IsTooManyRequests(err), apierrors.IsUnauthorized(err):
		return false, nil, tryAgain(d.credential, "kube-apiserver did not accept the write; nothing was written")
	case d.dryRun:
		return false, nil, tryAgain(d.credential, "kube-apiserver did not respond")
	}
	return m.readBack(ctx, d, base)
}

// send creates or updates the Secret under the caller's audit id, so that the log holds the commit beside the request.
// Clients choose audit IDs, so the URI also identifies the caller.
// Neither client-go nor kube-apiserver goes on with it past the budget.
func (m *minter) send(ctx context.Context, d draft, secret *corev1.Secret) error {
	call, body := m.Client.RESTClient().Post(), any(secret)
	if secret.UID != "" {
		call = m.Client.RESTClient().Put().Name(secret.Name)
	} else if grant := m.Cluster.NamedAccess(d.namespace); grant.Exclusive || grant.Names(secret.Name) {
		patch, err := namedaccess.CreatePatch(secret)
		if err != nil {
			return err
		}
		call, body = m.Client.RESTClient().Patch(types.ApplyPatchType).Name(secret.Name), patch
	}
	if d.dryRun {
		call = call.Param("dryRun", metav1.DryRunAll)
	}
	if deadline, ok := ctx.Deadline(); ok {
		call = call.Timeout(time.Until(deadline))
	}
	return call.Namespace(d.namespace).Resource("secrets").Param("fieldManager", "mintlog").
		Param(match.CallerParameter, match.CallerDigest(d.auditID, d.operation, d.caller)).Param(match.SenderParameter, d.sender).
		SetHeader(auditinternal.HeaderAuditID, d.auditID).MaxRetries(0).Body(body).Do(ctx).Error()
}

// readBack looks, until the budget is spent, whether a write without an answer has landed: its ledger entry tells. A
// Secret that has moved on without the entry can never take it any more.
func (m *minter) readBack(ctx context.Context, d draft, base *corev1.Secret) (stands bool, live *corev1.Secret, err error) {
	err = wait.PollUntilContextCancel(ctx, readBackPause, true, func(ctx context.Context) (bool, error) {
		read, err := m.read(ctx, d.request)
		if err != nil {
			return false, nil
		}
		stands, live = holds(read, d.id), read
		return stands || resourceVersion(live) != resourceVersion(base), nil
	})
	if err != nil {
		return false, nil, inDoubt(d.credential)
	}
	return stands, live, nil
}

func holds(secret *corev1.Secret, entryID string) bool {
	for _, e := range book(secret).Entries {
		if e.ID == entryID {
			return true
		}
	}
	return false
}

func resourceVersion(secret *corev1.Secret) string {
	if secret == nil {
		return ""
	}
	return secret.ResourceVersion
}

// failed reports whether an error is a webhook's, and may not come again.
func failed(err error) bool {
	var w *definition.WebhookError
	return errors.As(err, &w)
}

func notFound(credential, why string) error {
	err := apierrors.NewNotFound(v1alpha1.Resource(event.Resource), credential)
	err.ErrStatus.Message += ": " + why
	return err
}

func conflict(credential, why string) error {
	return apierrors.NewConflict(v1alpha1.Resource(event.Resource), credential, errors.New(why))
}

func forbidden(r request, verb string) error {
	return apierrors.NewForbidden(v1alpha1.Resource(event.Resource), r.credential,
		fmt.Errorf("mintlog may not %s account Secrets in %s: the namespace is not enrolled, a policy denies it, or its quota is used up", verb, r.namespace))
}

// notAdmitted is the answer when kube-apiserver, or a policy in it, did not admit the account Secret. Its own text is
// left out: it may quote the Secret.
func notAdmitted(credential string) error {
	return &apierrors.StatusError{ErrStatus: metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusUnprocessableEntity, Reason: metav1.StatusReasonInvalid,
		Message: fmt.Sprintf("credentials %q: kube-apiserver did not admit its account Secret, because it is invalid or violates a policy; nothing was written", credential),
	}}
}

// withCause keeps the code of a response, and replaces its message if it is known what refused the write.
func withCause(response error, credential string, writeErr error) error {
	status, isStatus := errors.AsType[*apierrors.StatusError](response)
	if cause := refusal.Cause(writeErr); isStatus && cause != "" {
		status.ErrStatus.Message = fmt.Sprintf("credentials %q: kube-apiserver did not admit its account Secret; nothing was written, because %s", credential, cause)
	}
	return response
}

// tryAgain is a 503 that a client may repeat by itself after a second: nothing was written.
func tryAgain(credential, why string) error {
	err := apierrors.NewServiceUnavailable(fmt.Sprintf("credentials %q: %s", credential, why))
	err.ErrStatus.Details = &metav1.StatusDetails{Name: credential, RetryAfterSeconds: 1}
	return err
}

// inDoubt is a 503 that no client repeats by itself: it would collide with what the first may have written.
func inDoubt(credential string) error {
	return apierrors.NewServiceUnavailable(fmt.Sprintf(
		"credentials %q: kube-apiserver did not confirm in time whether it stored the password: check the history, and mint again if you need a password", credential))
}
