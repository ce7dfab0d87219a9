package rotation

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

const (
	stateAnnotation = "mintlog.github.io/switch"
	stateVersion    = 1
	// Flux removes fields whose manager's name starts with "kubectl".
	fieldManager = "mintlog-switch"
)

// state is stored as JSON in an annotation of the target Secret.
type state struct {
	Version int `json:"version"`
	// Active is the password in the Secret, and Previous the one it replaced.
	Active   password `json:"active,omitzero"`
	Previous password `json:"previous,omitzero"`
	// Restart is set from the update of the Secret until Previous is revoked.
	Restart []string `json:"restart,omitempty"`
	// Claim is set from before the mint until the update of the Secret.
	Claim claim `json:"claim,omitzero"`
}

// A claim entitles one run to mint a login and write it to the Secret.
type claim struct {
	Run      string   `json:"run"`
	Replaces password `json:"replaces"`
}

// A password identifies one password of a credential without revealing it.
type password struct {
	Credential string    `json:"credential"`
	Username   string    `json:"username"`
	UID        types.UID `json:"uid,omitempty"`
	ID         string    `json:"id,omitempty"`
	Revision   int64     `json:"revision"`
	At         time.Time `json:"at,omitzero"`
}

func passwordOf(c *v1alpha1.Credential) password {
	p := password{Credential: c.Name, Username: c.Spec.Username, UID: c.UID, Revision: c.Status.Password.Revision}
	if len(c.Status.History) > 0 {
		p.ID, p.At = c.Status.History[0].ID, c.Status.History[0].At.UTC()
	}
	return p
}

// isCurrent reports whether c still has this password.
func (p password) isCurrent(c *v1alpha1.Credential) bool {
	return p.Credential == c.Name && p.ID == passwordOf(c).ID && !client.Overwritten(c)
}

// covers reports whether at most the claimant's own mint has changed c since the claim.
func (cl claim) covers(c *v1alpha1.Credential) bool {
	p := cl.Replaces
	operations := c.Status.Password.Revision - p.Revision
	return p.Credential == c.Name && (p.UID == "" || p.UID == c.UID) && (operations == 0 || operations == 1) && !client.Overwritten(c)
}

// A target is one version of the target Secret. Its resourceVersion is empty if the Secret does not exist.
type target struct {
	secret *corev1.Secret
	state  state
}

func (t target) username() string { return string(t.secret.Data[corev1.BasicAuthUsernameKey]) }

func (s *switcher) readTarget(ctx context.Context) (target, error) {
	secret, err := s.secrets.Get(ctx, s.Secret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return target{secret: &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: s.Secret}}}, nil
	}
	if err != nil {
		return target{}, err
	}
	t := target{secret: secret}
	text, found := secret.Annotations[stateAnnotation]
	if !found {
		return t, nil
	}
	err = json.Unmarshal([]byte(text), &t.state)
	switch {
	case t.state.Version > stateVersion:
		return t, fmt.Errorf("the %s annotation of secret/%s has version %d, which requires a newer release", stateAnnotation, s.Secret, t.state.Version)
	case err != nil || t.state.Version != stateVersion:
		return t, fmt.Errorf("the %s annotation of secret/%s is invalid: remove it to start over", stateAnnotation, s.Secret)
	case t.state.Active.ID != "" && (t.state.Active.Username != t.username() || len(secret.Data[corev1.BasicAuthPasswordKey]) == 0):
		t.state = state{} // after a manual rollback, the record no longer says which login is idle
	}
	return t, nil
}

// writeTarget stores the state and merges data into the Secret, provided that the Secret is unchanged since it was read.
func (s *switcher) writeTarget(ctx context.Context, t target, data map[string][]byte, dryRun ...string) error {
	t.state.Version = stateVersion
	text, err := json.Marshal(t.state)
	if err != nil {
		return err
	}
	secret := t.secret.DeepCopy()
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, stateAnnotation, string(text))
	if secret.Data == nil {
		secret.Data = map[string][]byte{}
	}
	maps.Copy(secret.Data, data)
	if secret.ResourceVersion == "" {
		_, err = s.secrets.Create(ctx, secret, metav1.CreateOptions{FieldManager: fieldManager, DryRun: dryRun})
	} else {
		_, err = s.secrets.Update(ctx, secret, metav1.UpdateOptions{FieldManager: fieldManager, DryRun: dryRun})
	}
	return err
}
