package kms

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	reportTimeout = 10 * time.Second
	// shownSync is how old lastSyncTime may become while nothing changes: a look that finds nothing to do writes nothing.
	shownSync = time.Hour
)

// report writes the status if it says something new, and tells of it in an Event.
func (o *Operator) report(ctx context.Context, k *KMSSecret, r result, p *problem) error {
	status := k.Status
	status.Conditions = slices.Clone(k.Status.Conditions)
	status.ObservedGeneration, status.ObservedRefresh = k.Generation, k.Annotations[RefreshAnnotation]
	ready := metav1.Condition{
		Type: "Ready", Status: metav1.ConditionTrue, Reason: reasonSynced, ObservedGeneration: k.Generation,
		Message: fmt.Sprintf("The Secret %s is in sync with the KMS.", k.Spec.ManagedSecretReference.SecretName),
	}
	if p != nil {
		ready.Status, ready.Reason, ready.Message = metav1.ConditionFalse, p.reason, p.message
	}
	before := meta.FindStatusCondition(k.Status.Conditions, ready.Type)
	news := before == nil || before.Reason != ready.Reason || before.Message != ready.Message
	meta.SetStatusCondition(&status.Conditions, ready)
	encryptionChanged := r.encrypted != nil && meta.SetStatusCondition(&status.Conditions, *r.encrypted)
	if r.encrypted == nil {
		meta.RemoveStatusCondition(&status.Conditions, conditionEncrypted)
	}
	if p == nil || r.auditID != "" {
		status.Keys = r.keys
	}
	if p == nil {
		if news || r.auditID != "" || status.LastSyncTime == nil || time.Since(status.LastSyncTime.Time) > shownSync {
			now := metav1.Now()
			status.LastSyncTime = &now
		}
	}
	if r.auditID != "" {
		status.AuditID = r.auditID
	}
	if reflect.DeepEqual(status, k.Status) {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err = o.Objects.Resource(Resource).Namespace(k.Namespace).Patch(ctx, k.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: FieldManager}, "status")
	switch {
	case apierrors.IsNotFound(err):
		return nil // it was deleted meanwhile
	case err == nil:
		o.tell(k, ready, news, encryptionChanged, r)
	}
	return err
}

func (o *Operator) tell(k *KMSSecret, ready metav1.Condition, news, encryptionChanged bool, r result) {
	about := &corev1.ObjectReference{APIVersion: Resource.GroupVersion().String(), Kind: Kind, Namespace: k.Namespace, Name: k.Name, UID: k.UID}
	if encryptionChanged && r.encrypted.Status == metav1.ConditionFalse && o.impliesTLS(k) {
		o.recorder.Event(about, corev1.EventTypeWarning, r.encrypted.Reason, r.encrypted.Message)
	}
	if news && ready.Status == metav1.ConditionFalse {
		o.recorder.Event(about, corev1.EventTypeWarning, ready.Reason, ready.Message)
	}
	switch {
	case r.auditID != "":
		o.recorder.Eventf(about, corev1.EventTypeNormal, "Written", "The Secret %s was written, with %d keys.", k.Spec.ManagedSecretReference.SecretName, r.keys)
	case news && ready.Status == metav1.ConditionTrue:
		o.recorder.Event(about, corev1.EventTypeNormal, ready.Reason, ready.Message)
	}
}
