package applier

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/store/ledger"
)

// stepTimeout limits each step separately, so that a database that does not respond can still be reported.
const stepTimeout = 10 * time.Second

// A password is the content of an account Secret.
type password struct {
	id             string
	revision       int64
	username, hash string
}

// readPassword identifies a password that was written directly by the version of its Secret.
func readPassword(secret *corev1.Secret) password {
	stored := secret.Data[corev1.BasicAuthPasswordKey]
	p := password{id: secret.ResourceVersion, username: accountsecret.Username(secret), hash: string(stored)}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if newest := book.Newest(); err == nil && book.StoredDigest(newest.AuditID, stored) == newest.Stored {
		p.id, p.revision = newest.ID, newest.Revision
	}
	return p
}

func withTimeout(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return step(ctx)
}

// reconcile makes one attempt for an account. Without an account Secret it changes nothing.
func (a *applier) reconcile(ctx context.Context, account string) (err error) {
	lockFailure := withTimeout(ctx, a.lock) // it must precede the read
	defer func() {
		if err != nil || lockFailure != nil || withTimeout(ctx, a.setter.Unlock) != nil {
			a.disconnect()
		}
	}()
	secret, set, err := a.read(ctx, account)
	if secret == nil || err != nil {
		return err
	}
	wanted, previous := readPassword(secret), set.Status.Passwords[account]
	var report accountset.Password
	failure := withTimeout(ctx, func(ctx context.Context) (err error) {
		report, err = a.apply(ctx, account, wanted, previous, lockFailure)
		return err
	})
	if failure != nil {
		report.Error = a.redact(failure)
		failure = errors.New(report.Error)
	}
	if repair := a.repairs[account]; repair.ID == report.ID {
		report.RepairedAt = max(report.RepairedAt, repair.RepairedAt)
	}
	if report == previous {
		return failure
	}
	return errors.Join(failure, a.writeReport(ctx, set, account, report))
}

// read bypasses every cache. The Secret is nil if it does not exist.
func (a *applier) read(ctx context.Context, account string) (secret *corev1.Secret, set *accountset.AccountSet, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var reads errgroup.Group
	reads.Go(func() (err error) {
		secret, err = a.Client.CoreV1().Secrets(a.Namespace).Get(ctx, a.secretName(account), metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			secret, err = nil, nil
		}
		return err
	})
	reads.Go(func() error {
		object, err := a.Objects.Resource(accountset.Resource).Namespace(a.Namespace).Get(ctx, a.AccountSet, metav1.GetOptions{})
		if err == nil {
			set = accountset.FromUnstructured(object)
		}
		return err
	})
	err = reads.Wait()
	return secret, set, err
}

// apply sets a password, unless it was applied and the server still shows it. The report is valid with an error too.
func (a *applier) apply(ctx context.Context, account string, wanted password, previous accountset.Password, lockFailure error) (accountset.Password, error) {
	report := accountset.Password{ID: wanted.id, Revision: wanted.revision}
	if previous.ID == wanted.id {
		report = previous
		report.Error = ""
	}
	if engine := a.Server.Engine; !engine.IsHash(wanted.hash) {
		return report, fmt.Errorf("the stored password must have the format %s: use the kind %s", database.Formats[engine], database.Kinds[engine])
	}
	if a.setter == nil {
		return report, lockFailure
	}
	if report.Applied && !report.Unverifiable {
		shown, err := a.setter.Shows(ctx, wanted.username, wanted.hash)
		if shown || err != nil {
			return report, cmp.Or(lockFailure, err)
		}
		report.Applied = false
		a.missing[account] = wanted.id
	}
	if lockFailure != nil {
		return report, lockFailure
	}
	if err := a.setter.Set(ctx, wanted.username, wanted.hash); err != nil {
		return report, err
	}
	if !report.Applied {
		a.Log.Info("set the password", "credential", a.credential(account), "revision", wanted.revision)
	}
	report.Applied = true
	shown, err := a.setter.Shows(ctx, wanted.username, wanted.hash)
	report.Unverifiable = !shown
	wasMissing := a.missing[account] == wanted.id
	if err == nil {
		delete(a.missing, account)
	}
	if wasMissing && shown { // otherwise the server may merely have stopped showing it
		a.Log.Warn("the database held another password", "credential", a.credential(account), "revision", wanted.revision)
		report.RepairedAt = time.Now().UTC().Format(time.RFC3339)
		a.repairs[account] = report
	}
	return report, err
}

// localAddress differs in each attempt, and would cause a write of the status each time.
var localAddress = regexp.MustCompile(`\S+:\d+->`)

// redact returns the text of an error without a password or a hash.
func (a *applier) redact(err error) string {
	text := err.Error()
	if a.setter != nil {
		text = strings.ReplaceAll(text, a.setter.Login.Password, "***")
	}
	text = localAddress.ReplaceAllString(database.Redact(text), "")
	return fmt.Sprintf("%.512s", strings.Join(strings.Fields(text), " "))
}

// writeReport fails if the AccountSet has changed since it was read, so that a slow applier cannot overwrite a later report.
func (a *applier) writeReport(ctx context.Context, set *accountset.AccountSet, account string, report accountset.Password) error {
	type operation struct {
		Op    string `json:"op"`
		Path  string `json:"path"`
		Value any    `json:"value"`
	}
	status := set.Status
	if status.Passwords == nil {
		status.Passwords = map[string]accountset.Password{}
	}
	status.Passwords[account] = report
	patch, err := json.Marshal([]operation{{"replace", "/metadata/resourceVersion", set.ResourceVersion}, {"add", "/status/passwords", status.Passwords}})
	if err != nil {
		return err
	}
	return withTimeout(ctx, func(ctx context.Context) error {
		_, err := a.Objects.Resource(accountset.Resource).Namespace(a.Namespace).
			Patch(ctx, a.AccountSet, types.JSONPatchType, patch, metav1.PatchOptions{FieldManager: "mintlog-applier"}, "status")
		if err != nil {
			return fmt.Errorf("writing the status of accountset/%s: %w", a.AccountSet, err)
		}
		return nil
	})
}
