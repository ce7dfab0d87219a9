package consumer

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// AllKeys is the key of a read that names none.
const AllKeys = "*"

// A Reference is one use of a Secret in a pod spec.
type Reference struct {
	Secret   string
	NamePath string // the JSON pointer to the Secret's name, from the pod spec
	Reads    []Read // empty for a volume that no container mounts
}

// A Read is one container's use of a key.
type Read struct {
	Container, Key string
	Pinned         bool // the value never changes in a running container
	Optional       bool
}

// References returns every use of a Secret in a pod spec.
func References(spec *corev1.PodSpec) (references []Reference) {
	containers := containersOf(spec)
	for _, c := range containers {
		references = append(references, c.environmentReferences()...)
	}
	for i, volume := range spec.Volumes {
		if source := volume.Secret; source != nil {
			reads := mountReads(containers, volume.Name, source.Items, source.Optional)
			references = append(references, Reference{source.SecretName, fmt.Sprintf("/volumes/%d/secret/secretName", i), reads})
		}
		if volume.Projected == nil {
			continue
		}
		for j, projection := range volume.Projected.Sources {
			if source := projection.Secret; source != nil {
				reads := mountReads(containers, volume.Name, source.Items, source.Optional)
				references = append(references, Reference{source.Name, fmt.Sprintf("/volumes/%d/projected/sources/%d/secret/name", i, j), reads})
			}
		}
	}
	return references
}

// ReadsBySecret groups the reads of some references.
func ReadsBySecret(references []Reference) map[string][]Read {
	reads := map[string][]Read{}
	for _, r := range references {
		if len(r.Reads) > 0 {
			reads[r.Secret] = append(reads[r.Secret], r.Reads...)
		}
	}
	return reads
}

type container struct {
	corev1.Container
	path string
}

func containersOf(spec *corev1.PodSpec) (containers []container) {
	for i, c := range spec.InitContainers {
		containers = append(containers, container{c, fmt.Sprint("/initContainers/", i)})
	}
	for i, c := range spec.Containers {
		containers = append(containers, container{c, fmt.Sprint("/containers/", i)})
	}
	for i, c := range spec.EphemeralContainers {
		containers = append(containers, container{corev1.Container(c.EphemeralContainerCommon), fmt.Sprint("/ephemeralContainers/", i)})
	}
	return containers
}

func (c container) environmentReferences() (references []Reference) {
	for i, variable := range c.Env {
		if variable.ValueFrom == nil || variable.ValueFrom.SecretKeyRef == nil {
			continue
		}
		source := variable.ValueFrom.SecretKeyRef
		read := Read{Container: c.Name, Key: source.Key, Pinned: true, Optional: isTrue(source.Optional)}
		references = append(references, Reference{source.Name, fmt.Sprintf("%s/env/%d/valueFrom/secretKeyRef/name", c.path, i), []Read{read}})
	}
	for i, from := range c.EnvFrom {
		if source := from.SecretRef; source != nil {
			read := Read{Container: c.Name, Key: AllKeys, Pinned: true}
			references = append(references, Reference{source.Name, fmt.Sprintf("%s/envFrom/%d/secretRef/name", c.path, i), []Read{read}})
		}
	}
	return references
}

func isTrue(flag *bool) bool { return flag != nil && *flag }

func mountReads(containers []container, volume string, items []corev1.KeyToPath, optional *bool) (reads []Read) {
	for _, c := range containers {
		for _, mount := range c.VolumeMounts {
			if mount.Name != volume {
				continue
			}
			pinned := mount.SubPath != "" || mount.SubPathExpr != ""
			for _, key := range mountedKeys(items, c.subPath(mount)) {
				reads = append(reads, Read{Container: c.Name, Key: key, Pinned: pinned, Optional: isTrue(optional)})
			}
		}
	}
	return reads
}

// subPath returns the part of a volume that a mount shows. It is empty if that is all of it, or known only at run time.
func (c container) subPath(mount corev1.VolumeMount) string {
	path := mount.SubPathExpr
	for _, variable := range c.Env {
		if variable.ValueFrom == nil {
			path = strings.ReplaceAll(path, "$("+variable.Name+")", variable.Value)
		}
	}
	if strings.Contains(path, "$(") {
		return ""
	}
	return mount.SubPath + path // a mount has only one of them
}

// mountedKeys returns the keys that a mount of a Secret's volume shows.
func mountedKeys(items []corev1.KeyToPath, subPath string) (keys []string) {
	if len(items) == 0 && subPath == "" {
		return []string{AllKeys}
	}
	if len(items) == 0 {
		return []string{subPath}
	}
	for _, item := range items {
		if subPath == "" || strings.HasPrefix(item.Path+"/", strings.TrimSuffix(subPath, "/")+"/") {
			keys = append(keys, item.Key)
		}
	}
	return keys
}
