// Package seals maintains the mintlog-seals ConfigMap, which holds the newest seal of each day, the public keys and the
// gaps in the audit log. The projector writes it, so neither the archiver nor VictoriaLogs can erase what was signed.
package seals

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
)

// ConfigMapName is the name of the ConfigMap in mintlog's namespace.
const ConfigMapName = coverage.ConfigMapName

// RevokedKeysAnnotation lists leaked public keys. It is an annotation because the admission policy reserves the data for
// the projector.
const RevokedKeysAnnotation = "credentials.cozystack.io/revoked-keys"

const (
	headsKey      = "seals.json"
	publicKeysKey = "public-keys"
	gapsKey       = coverage.GapsKey
	changeRowsKey = "change-rows.json"
	versionKey    = "version"

	version = "1" // also the format of a ConfigMap without versionKey
)

// A Record is the content of the ConfigMap.
type Record struct {
	Created time.Time // zero if the ConfigMap does not exist
	Heads   archive.Heads
	Keys    []ed25519.PublicKey
	Revoked []ed25519.PublicKey
	Gaps    []gap.Gap // with the accepted losses, including those that only verify saw
	HasGaps bool      // the projector has written the list of gaps, which may be empty
	// BehindSince is always zero.
	//
	// Deprecated: The archive's watermarks show how far it has come.
	BehindSince time.Time
	// Probing is zero if the projector sends no probes. It is only for mintlog's own commands.
	Probing coverage.Probing
	// ChangeRows says which changes must have rows. A projector before 0.4.0 removes it. It is only for mintlog's own commands.
	ChangeRows change.Span
}

// Read returns the record. It is empty if the ConfigMap does not exist.
func Read(ctx context.Context, configMaps corev1client.ConfigMapInterface) (*Record, error) {
	configMap, err := configMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return &Record{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the %s ConfigMap: %w", ConfigMapName, err)
	}
	r, err := decodeWith(configMap, configMap.Annotations)
	if err != nil {
		return nil, err
	}
	r.Gaps = coverage.UpToNow(r.Gaps, time.Now())
	if r.Revoked, err = archive.ParsePublicKeys(configMap.Annotations[RevokedKeysAnnotation]); err != nil {
		return nil, fmt.Errorf("annotation %s of the %s ConfigMap: %w", RevokedKeysAnnotation, ConfigMapName, err)
	}
	return r, nil
}

// decode leaves out the accepted losses, which the projector must not write back as gaps.
func decode(configMap *corev1.ConfigMap) (*Record, error) { return decodeWith(configMap, nil) }

func decodeWith(configMap *corev1.ConfigMap, annotations map[string]string) (*Record, error) {
	if v, ok := configMap.Data[versionKey]; ok && v != version {
		return nil, fmt.Errorf("the %s ConfigMap has format %q: %w", ConfigMapName, v, archive.ErrNewerFormat)
	}
	keys, err := archive.ParsePublicKeys(configMap.Data[publicKeysKey])
	r := &Record{Created: configMap.CreationTimestamp.Time, Heads: archive.Heads{}, Keys: keys, HasGaps: configMap.Data[gapsKey] != ""}
	for key, into := range map[string]any{headsKey: &r.Heads, changeRowsKey: &r.ChangeRows} {
		if text, ok := configMap.Data[key]; ok {
			err = errors.Join(err, json.Unmarshal([]byte(text), into))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the %s ConfigMap is invalid: %w", ConfigMapName, err)
	}
	losses, err := coverage.Decode(configMap.Data, annotations)
	if err != nil {
		return nil, err
	}
	r.Gaps, r.Probing = losses.Gaps, losses.Probing
	return r, nil
}

func (r *Record) encode() (map[string]string, error) {
	var keys []string
	for _, key := range r.Keys {
		keys = append(keys, archive.EncodePublicKey(key))
	}
	heads, headsErr := json.Marshal(r.Heads)
	gaps, gapsErr := json.Marshal(r.Gaps)
	data := map[string]string{versionKey: version, publicKeysKey: strings.Join(keys, "\n"), headsKey: string(heads), gapsKey: string(gaps)}
	probing, probingErr := json.Marshal(r.Probing)
	if r.Probing.Series != 0 {
		data[coverage.ProbingKey] = string(probing)
	}
	span, spanErr := json.Marshal(r.ChangeRows)
	if !r.ChangeRows.Until.IsZero() {
		data[changeRowsKey] = string(span)
	}
	return data, errors.Join(headsErr, gapsErr, probingErr, spanErr)
}

// TrustedKeys returns the keys that are not revoked.
func (r *Record) TrustedKeys() []ed25519.PublicKey {
	return slices.DeleteFunc(slices.Clone(r.Keys), func(key ed25519.PublicKey) bool { return contains(r.Revoked, key) })
}

// Coverage returns what the record and the watermarks from from on say about the archive. It must come before the query for
// events, because a watermark vouches only for what VictoriaLogs shows after it. A deadline of zero is the default.
// It is only for mintlog's own commands.
func (r *Record) Coverage(ctx context.Context, archived *archive.Archive, from, now time.Time, deadline time.Duration) (known coverage.Archive, err error) {
	known = coverage.Archive{Now: now, Installed: r.Created, Gaps: r.Gaps, Lost: r.Probing.Lost, Patience: r.Probing.Patience(deadline)}
	if len(r.Keys) == 0 && !r.HasGaps { // the ConfigMap was not read
		return known, nil
	}
	keys := r.TrustedKeys()
	known.Watermarks, err = archived.Watermarks(ctx, from, func(key ed25519.PublicKey) bool { return contains(keys, key) })
	if r.HasGaps { // the ConfigMap knows better than rows that anyone with access to VictoriaLogs can delete
		known.Watermarks.RequiredFrom = r.Probing.RequiredFrom
	}
	return known, err
}

func contains(keys []ed25519.PublicKey, key ed25519.PublicKey) bool {
	return slices.ContainsFunc(keys, func(k ed25519.PublicKey) bool { return k.Equal(key) })
}

// OpenGaps returns the open gaps that may hide requests received in [start, end). A zero time is an open end.
func (r *Record) OpenGaps(start, end time.Time) []gap.Gap {
	return attribution.OpenGaps(r.Gaps, start, end)
}
