package consumer

import (
	"bytes"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

// Writer names the controller that would put an earlier login back into a Secret, or returns "".
func Writer(secret *corev1.Secret) string {
	if owner := metav1.GetControllerOf(secret); owner != nil {
		return "the " + owner.Kind + " " + owner.Name
	}
	for _, owner := range secret.OwnerReferences {
		if strings.HasPrefix(owner.APIVersion, "secrets.hashicorp.com/") {
			return "the " + owner.Kind + " " + owner.Name
		}
	}
	switch {
	case annotation.IsCopy(secret.Annotations):
		return "the controller that copies it from another Secret"
	case secret.Labels["app.kubernetes.io/managed-by"] == "hashicorp-vso":
		return "the Vault Secrets Operator"
	case secret.Labels["secrets-store.csi.k8s.io/managed"] == "true":
		return "the Secrets Store CSI driver"
	case hasExternalSecretsMark(secret) && !mergesOtherKeys(secret):
		return "the External Secrets Operator"
	}
	return ""
}

func hasExternalSecretsMark(secret *corev1.Secret) bool {
	const prefix = "reconcile.external-secrets.io/"
	return secret.Labels[prefix+"managed"] == "true" || secret.Annotations[prefix+"data-hash"] != ""
}

// mergesOtherKeys reports whether the managed fields show that External Secrets writes only keys without the login.
func mergesOtherKeys(secret *corev1.Secret) bool {
	data := DataOf(secret)
	loginKeys := data.Find(data.Login()).Names(Key.HoldsLogin)
	merges := false
	for _, entry := range secret.ManagedFields {
		if !strings.Contains(entry.Manager, "external-secrets") || entry.FieldsV1 == nil {
			continue
		}
		owns := func(field string) bool { return bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:`+field+`"`)) }
		if slices.ContainsFunc(loginKeys, owns) {
			return false
		}
		merges = merges || owns("data")
	}
	return merges && len(loginKeys) > 0 // a Secret that it has filled alone is replaced as a whole
}
