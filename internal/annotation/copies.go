package annotation

const (
	reflector  = "reflector.v1.k8s.emberstack.com/"
	replicator = "replicator.v1.mittwald.de/"
)

// Copied reports whether a Secret's annotations let Reflector, kubernetes-replicator or Config Syncer copy it to other
// namespaces.
func Copied(annotations map[string]string) bool {
	for _, key := range []string{
		reflector + "reflection-allowed", "kubed.appscode.com/sync",
		replicator + "replication-allowed", replicator + "replicate-to", replicator + "replicate-to-matching",
	} {
		if value, found := annotations[key]; found && value != "false" {
			return true
		}
	}
	return false
}

// IsCopy reports whether one of those tools overwrites the Secret from another one.
func IsCopy(annotations map[string]string) bool {
	return annotations[reflector+"reflects"]+annotations[replicator+"replicate-from"]+annotations["kubed.appscode.com/origin"] != ""
}
