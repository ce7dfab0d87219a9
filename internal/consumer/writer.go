package consumer

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
)

// IgnoredWriters is the annotation of a Secret that lists the Name of each Sign that is known to be harmless.
const IgnoredWriters = "mintlog.github.io/ignored-writers"

// A Sign suggests that something else writes or copies a Secret.
type Sign struct {
	Name        string
	Description string // a clause about the Secret
}

// synchronization matches the labels and annotations of tools that fill or copy Secrets. They outlast the managed fields,
// which a restore replaces.
var synchronization = regexp.MustCompile(`(?i)secret.*/|/.*(?:clone|sync$)`)

// Signs returns what the Secret shows of other writers, except those that it declares harmless.
func Signs(secret *corev1.Secret) (signs []Sign) {
	add := func(name, description string) {
		sign := Sign{name, description}
		if !annotation.Lists(secret.Annotations[IgnoredWriters], name) && !slices.Contains(signs, sign) {
			signs = append(signs, sign)
		}
	}
	for _, entry := range secret.ManagedFields {
		if !isPersonOrMintlog(entry.Manager) {
			add(entry.Manager, `was also written by "`+entry.Manager+`"`)
		}
	}
	for _, owner := range secret.OwnerReferences {
		add(owner.Kind+"/"+owner.Name, "is owned by the "+owner.Kind+" "+owner.Name)
	}
	for _, metadata := range []map[string]string{secret.Labels, secret.Annotations} {
		for _, key := range slices.Sorted(maps.Keys(metadata)) {
			if synchronization.MatchString(key) {
				add(key, "is marked with "+key)
			}
		}
	}
	if annotation.Copied(secret.Annotations) {
		add("copies", "is marked for copying to other namespaces")
	}
	return signs
}

// isPersonOrMintlog reports whether a field manager writes only when it is run. kube-apiserver gives the fields that predate
// its records to before-first-apply.
func isPersonOrMintlog(manager string) bool {
	program, _, _ := strings.Cut(manager, "-")
	return program == "kubectl" || program == "mintlog" || manager == "before-first-apply"
}

// Writer names the controller that is known to put an earlier login back into a Secret, or returns "".
func Writer(secret *corev1.Secret) string {
	if owner := metav1.GetControllerOf(secret); owner != nil {
		return "the " + owner.Kind + " " + owner.Name
	}
	switch {
	case annotation.IsCopy(secret.Annotations):
		return "the controller that copies it from another Secret"
	case secret.Labels["app.kubernetes.io/managed-by"] == "hashicorp-vso":
		return "the Vault Secrets Operator"
	case secret.Labels["secrets-store.csi.k8s.io/managed"] == "true":
		return "the Secrets Store CSI driver"
	case externalSecretsWritesLogin(secret):
		return "the External Secrets Operator"
	}
	return ""
}

// externalSecretsWritesLogin is false if the managed fields show that the operator only merges other keys.
func externalSecretsWritesLogin(secret *corev1.Secret) bool {
	const prefix = "reconcile.external-secrets.io/"
	hasSynced := secret.Annotations[prefix+"data-hash"] != ""
	if !hasSynced && secret.Labels[prefix+"managed"] != "true" {
		return false
	}
	data := DataOf(secret)
	loginKeys := Rules{}.Find(data, data.Login()).Names(Key.HoldsLogin)
	merges := false
	for _, entry := range secret.ManagedFields {
		if !strings.Contains(entry.Manager, "external-secrets") || entry.FieldsV1 == nil {
			continue
		}
		owns := func(field string) bool { return bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:`+field+`"`)) }
		createdIt := len(loginKeys) == 0 && owns("type") // it replaces such a Secret as a whole
		if createdIt || slices.ContainsFunc(loginKeys, owns) {
			return true
		}
		merges = merges || owns("data")
	}
	return hasSynced && !merges
}
