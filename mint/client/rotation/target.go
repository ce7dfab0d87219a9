package rotation

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

const (
	stateAnnotation = annotation.Switch // holds a planner.Record
	stateVersion    = 1
	// remoteStateVersion marks a Secret whose logins are in another namespace or cluster. Releases before 0.7.0 refuse it, and
	// so cannot take it for one of the logins beside it.
	remoteStateVersion = 2
	// Flux removes fields whose manager's name starts with "kubectl".
	fieldManager = "mintlog-switch"
	// rollbackKey is the key of the target Secret that holds a rollback while a switch is unfinished.
	rollbackKey = annotation.RollbackKey
)

// A rollback is what a switch overwrote. Without it, the old password would exist only in running pods.
type rollback struct {
	MintID string            `json:"mintID"`
	Data   map[string][]byte `json:"data"`
	Digest string            `json:"digest,omitempty"`
	// Revoking replaces the other fields if an abort is impossible from the start. It is the password of the record's Previous,
	// kept so that a resumed run can confirm the revoke. Without a MintID, no release restores it.
	Revoking   []byte `json:"revoking,omitempty"`
	RevokingID string `json:"revokingID,omitempty"`
}

// digest is salted with the ID of the mint. It must be stored only for minted passwords, which are too random to guess.
func digest(mintID string, plaintext []byte) string {
	mac := hmac.New(sha256.New, []byte(mintID))
	mac.Write(plaintext)
	return hex.EncodeToString(mac.Sum(nil))
}

// passwordWriter returns the newest entry of managedFields that owns the password. Its time is not before the password's write.
func passwordWriter(secret *corev1.Secret) (manager string, at time.Time) {
	for _, entry := range secret.ManagedFields {
		if entry.Time != nil && entry.Time.After(at) && entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:password"`)) {
			manager, at = entry.Manager, entry.Time.Time
		}
	}
	return manager, at
}

func (s *switcher) readSecret(ctx context.Context) (*corev1.Secret, error) {
	secret, err := s.secrets.Get(ctx, s.Secret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: s.Secret}}, nil
	}
	return secret, err
}

// targetOf describes the Secret without its passwords, and decodes its rollback into saved.
func (o Options) targetOf(secret *corev1.Secret, saved *rollback) (planner.Target, error) {
	password := secret.Data[corev1.BasicAuthPasswordKey]
	writer, writtenAt := passwordWriter(secret)
	t := planner.Target{Username: string(secret.Data[corev1.BasicAuthUsernameKey]), HasPassword: len(password) > 0, PasswordAt: writtenAt}
	t.Copied = annotation.Copied(secret.Annotations)
	t.Controller = consumer.Writer(secret)
	if text, found := secret.Annotations[stateAnnotation]; found {
		switch err := json.Unmarshal([]byte(text), &t.Record); {
		case t.Version > remoteStateVersion:
			return t, fmt.Errorf("the %s annotation of secret/%s has version %d, which requires a newer release", stateAnnotation, o.Secret, t.Version)
		case err != nil || t.Version < stateVersion:
			return t, fmt.Errorf("the %s annotation of secret/%s is invalid: remove it to start over", stateAnnotation, o.Secret)
		}
	}
	if text, found := secret.Data[rollbackKey]; found {
		t.Rollback = &planner.Rollback{} // an unreadable one belongs to no mint
		if json.Unmarshal(text, saved) == nil {
			t.Rollback = &planner.Rollback{MintID: saved.MintID, Username: string(saved.Data[corev1.BasicAuthUsernameKey]), Digest: saved.Digest}
		}
		spent := saved.Revoking != nil || t.Committed
		if spent && t.Unfinished() {
			t.Rollback = nil
		}
	}
	if t.Written() {
		t.WrittenAt = cmp.Or(t.WrittenAt, writtenAt, t.Active.At).UTC()
		if secret.CreationTimestamp.After(t.WrittenAt) { // restored from a backup
			t.WrittenAt, t.TiesListed = secret.CreationTimestamp.UTC(), false
		}
	}
	recorded := t.Active.Credential != ""
	otherPassword := t.Digest != "" && t.Digest != digest(t.Active.ID, password)
	t.Modified = recorded && (t.Active.Username != t.Username || !t.HasPassword || otherPassword)
	dependsOnWriter := recorded && t.Digest == "" && len(secret.ManagedFields) > 0
	switch {
	case dependsOnWriter && writer != fieldManager:
		t.Doubt = fmt.Sprintf("its password was last written by %q, and the last switch recorded no digest to compare it with", writer)
	case o.URI != nil && !hasLogin(string(secret.Data[o.URIKey]), t.Username, string(password)):
		t.Doubt = fmt.Sprintf("its key %q does not hold a URI with the current login", o.URIKey)
	}
	return t, nil
}

func hasLogin(uri, username, password string) bool {
	parsed, err := url.Parse(uri)
	return err == nil && parsed.User.String() == url.UserPassword(username, password).String()
}

// publish writes the new login to the Secret and releases the claim, in one update. It returns the keys that it wrote.
func (s *switcher) publish(ctx context.Context, seen *observation, step *planner.Step) (keys []string, err error) {
	record := step.Record
	record.Digest = digest(record.Active.ID, []byte(s.plaintext))
	data, err := s.publishedData(seen, consumer.Login{Username: record.Active.Username, Password: s.plaintext})
	if err != nil {
		return nil, err
	}
	keys = slices.Sorted(maps.Keys(data))
	if step.Rollback {
		saved := rollback{MintID: record.Active.ID, Data: map[string][]byte{}, Digest: seen.Target.Digest}
		for key := range data {
			saved.Data[key] = seen.secret.Data[key]
		}
		if data[rollbackKey], err = json.Marshal(saved); err != nil {
			return nil, err
		}
	}
	written, err := s.writeTarget(ctx, seen, record, step.Rollback, data)
	if err == nil && !s.run.Restarts() { // no token will tell the pods apart
		s.podsAtWrite = s.listPodsAt(ctx, written.ResourceVersion, seen.podsVersion)
	}
	return keys, err
}

// restore puts the previous login back, and returns the keys that it wrote.
func (s *switcher) restore(ctx context.Context, seen *observation, step *planner.Step) (keys []string, err error) {
	data, err := s.restoredData(seen)
	if err != nil {
		return nil, err
	}
	_, err = s.writeTarget(ctx, seen, step.Record, false, data)
	return slices.Sorted(maps.Keys(data)), err
}

// writeTarget stores the record and merges data into the Secret, provided that the Secret is unchanged since it was read.
// A nil value removes its key. Without keepRollback, no abort is possible afterwards.
func (s *switcher) writeTarget(ctx context.Context, seen *observation, record planner.Record, keepRollback bool, data map[string][]byte, dryRun ...string) (*corev1.Secret, error) {
	secret := seen.secret.DeepCopy()
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	for key, value := range data {
		secret.Data[key] = value
		if value == nil {
			delete(secret.Data, key)
		}
	}
	if !keepRollback {
		if err := s.retireRollback(secret.Data, &seen.rollback, &record); err != nil {
			return nil, err
		}
	}
	record.Version, record.Placement = stateVersion, s.run.Placement()
	if s.run.Ref.IsRemote() {
		record.Version = remoteStateVersion
	}
	record.Usage = s.usageOf(&record)
	record.PreviousDigest = seen.Target.DigestOf(record.Previous)
	record.PreviousWorked = record.Revoke && s.verdicts[s.knownLogin(record.Previous)] == accepted
	text, err := json.Marshal(record)
	if err != nil {
		return nil, err
	}
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, stateAnnotation, string(text))
	if secret.ResourceVersion == "" {
		return s.secrets.Create(ctx, secret, metav1.CreateOptions{FieldManager: fieldManager, DryRun: dryRun})
	}
	return s.secrets.Update(ctx, secret, metav1.UpdateOptions{FieldManager: fieldManager, DryRun: dryRun})
}

// retireRollback makes an abort impossible. While the revoke is outstanding, the old password stays in the Secret, so that a
// resumed run can list its connections and confirm its refusal.
func (s *switcher) retireRollback(data map[string][]byte, saved *rollback, record *planner.Record) (err error) {
	record.Committed = record.Revoke && saved.MintID != "" && saved.MintID == record.Active.ID
	switch {
	case record.Committed:
	case record.Revoke && s.canCheckRefusal(record.Previous):
		data[rollbackKey], err = json.Marshal(rollback{RevokingID: record.Previous.ID, Revoking: []byte(s.known[keyOf(record.Previous)])})
	default:
		delete(data, rollbackKey)
	}
	return err
}
