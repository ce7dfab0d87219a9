package migrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/store/ledger"
)

// receiptPrefix and an account's segment name an annotation on the legacy Secret. It ties the plaintext there to the
// stored form that a format webhook returned for it, which may be salted and so cannot be computed again.
const receiptPrefix = "converted.credentials.cozystack.io/"

func receipt(accountSecret *corev1.Secret, password string) string {
	mac := hmac.New(sha256.New, accountSecret.Data[corev1.BasicAuthPasswordKey])
	mac.Write([]byte(password))
	return hex.EncodeToString(mac.Sum(nil))
}

// errChanged is the one finding of verify that Convert fixes.
var errChanged = errors.New("its password changed after it was converted, and the new chart applies the previous one: run mintlog migrate convert")

// book is the account's ledger, or the zero Ledger.
func (of account) book() ledger.Ledger {
	if of.secret == nil {
		return ledger.Ledger{}
	}
	book, _ := ledger.Parse(of.secret.Annotations[ledger.Annotation])
	return book
}

// replaced reports whether a mint or a revoke wrote the account's current password.
func (of account) replaced() bool {
	operation := of.book().Newest().Operation
	return operation == ledger.Mint || operation == ledger.Revoke
}

// verify returns nil if an account that has a Secret can do without its plaintext: every copy matches the stored form, or
// a later mint or revoke replaced it.
func (m *Migration) verify(ctx context.Context, a *application, of account) error {
	if wrong := a.objection(of); wrong != "" {
		return errors.New(wrong)
	}
	if of.replaced() {
		return m.unchangedSince(ctx, a, of, of.book().Newest().At)
	}
	if of.key != "" {
		switch same, err := m.matches(ctx, a, of, string(a.kept.Data[of.key])); {
		case err != nil:
			return err
		case same:
		case a.kept.Annotations[finishedAnnotation] != "" && a.reads(of):
			return fmt.Errorf("the new chart still generates a password in the Secret %s: remove that from the chart, then delete the key %s", a.kept.Name, of.key)
		case a.reads(of) && a.renders(of):
			return fmt.Errorf("the new chart still writes a different password to the key %s of the Secret %s: remove that from the chart; "+
				"then run mintlog migrate convert if clients use that password, or delete the key if they do not", of.key, a.kept.Name)
		case untouched(of.secret):
			return errChanged
		default:
			return errors.New("its account Secret does not match its legacy password: mint a new password")
		}
	}
	if place, chosen := a.inValues(of.Account); place != nil {
		if same, err := m.matches(ctx, a, of, chosen); !same {
			return cmp.Or(err, fmt.Errorf("the value %s differs from the converted password: under the old chart, run mintlog migrate convert "+
				"after Flux has applied it; under the new chart, remove the value or mint a new password", dotted(place)))
		}
	}
	return nil
}

// matches reports whether the account Secret holds the stored form of a password.
func (m *Migration) matches(ctx context.Context, a *application, of account, password string) (bool, error) {
	stored := of.secret.Data[corev1.BasicAuthPasswordKey]
	if name := cmp.Or(of.book().Newest().Format, a.block.Format.Name); slices.Contains(format.Names(), name) {
		return format.Matches(name, stored, of.Username, password), nil
	}
	if a.kept != nil && a.kept.Annotations[receiptPrefix+of.Segment] == receipt(of.secret, password) {
		return true, nil
	}
	again, err := a.block.Stored(ctx, a.Kind, m.Webhooks, m.Random, of.Account, password)
	return err == nil && bytes.Equal(again, stored), err
}

// unchangedSince returns an error if Helm's history shows that the legacy password is newer than a mint or revoke.
func (m *Migration) unchangedSince(ctx context.Context, a *application, of account, replaced time.Time) error {
	if of.key == "" {
		return nil
	}
	rendered := false // by a revision after the mint or revoke
	for number := a.storage.revision; ; number-- {
		r, err := m.readRevision(ctx, a.storage, number)
		if r == nil && err == nil && rendered {
			return errors.New("its legacy password may be newer than the last mint or revoke, and Helm's history is too short to tell: mint a new password for its clients")
		}
		if r == nil {
			return err
		}
		if r.Info.LastDeployed.After(replaced) {
			_, found := r.secrets[a.kept.Name][of.key]
			rendered = rendered || found
			continue
		}
		if then, ok := r.secrets[a.kept.Name][of.key]; ok && then != string(a.kept.Data[of.key]) {
			return errors.New("its legacy password changed after the last mint or revoke, and does not work under the new chart: mint a new password for its clients")
		}
		return nil
	}
}
