package consumer

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// The kinds of a Source.
const (
	ConfigMap = "configmap"
	Secret    = "secret"
)

// A Source is an object from which a pod takes settings.
type Source struct{ Kind, Name string }

func (s Source) String() string { return s.Kind + "/" + s.Name }

// clusterCA is in the service account's volume of every pod.
var clusterCA = Source{ConfigMap, "kube-root-ca.crt"}

// A Reader returns the data of a source, or false if it cannot be read. A source that does not exist is empty.
type Reader func(Source) (data Data, readable bool)

// A Setting is a text that a container gets: a variable, its command line or a file.
type Setting struct {
	Container string
	Variable  string // empty unless it is one
	Source    Source // zero if it is in the pod's own spec
	Key       string // within Source
	value     string
	unknown   bool // its source cannot be read
}

// Describe returns where the setting is, without its value.
func (s Setting) Describe() string {
	switch {
	case s.Source != Source{}:
		return `the key "` + s.Key + `" of ` + s.Source.String()
	case s.Variable != "":
		return "its variable " + s.Variable
	}
	return "its command line"
}

// Settings are everything that the containers of a pod get from Kubernetes.
type Settings struct {
	pod    *corev1.PodTemplateSpec
	read   Reader
	all    []Setting
	Unread []Source
}

// SettingsOf resolves the references of a pod.
func SettingsOf(pod *corev1.PodTemplateSpec, read Reader) *Settings {
	s := &Settings{pod: pod, read: read}
	for _, c := range containersOf(&pod.Spec) {
		commandLine := Setting{value: strings.Join(slices.Concat(c.Command, c.Args), " ")}
		for _, setting := range slices.Concat(s.variables(c), []Setting{commandLine}, s.files(c)) {
			setting.Container = c.Name
			s.all = append(s.all, setting)
		}
	}
	return s
}

// keysOf returns some keys of a source, or all of them.
func (s *Settings) keysOf(source Source, keys ...string) (settings []Setting) {
	if source == clusterCA {
		return nil
	}
	data, readable := s.read(source)
	if !readable && !slices.Contains(s.Unread, source) {
		s.Unread = append(s.Unread, source)
	}
	if slices.Contains(keys, AllKeys) {
		keys = slices.Sorted(maps.Keys(data))
	}
	for _, key := range keys {
		settings = append(settings, Setting{Source: source, Key: key, value: string(data[key]), unknown: !readable})
	}
	return settings
}

// variables returns a container's variables, without those that a later one overrides.
func (s *Settings) variables(c container) (settings []Setting) {
	byName := map[string]Setting{}
	for _, from := range c.EnvFrom {
		var imported []Setting
		if from.ConfigMapRef != nil {
			imported = s.keysOf(Source{ConfigMap, from.ConfigMapRef.Name}, AllKeys)
		}
		if from.SecretRef != nil {
			imported = s.keysOf(Source{Secret, from.SecretRef.Name}, AllKeys)
		}
		for _, setting := range imported {
			byName[from.Prefix+setting.Key] = setting
		}
	}
	for _, variable := range c.Env {
		for _, setting := range s.resolve(variable) {
			byName[variable.Name] = setting
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		setting := byName[name]
		setting.Variable = name
		settings = append(settings, setting)
	}
	return settings
}

var metadataField = regexp.MustCompile(`^metadata\.(labels|annotations)\['(.*)'\]$`)

func (s *Settings) resolve(variable corev1.EnvVar) []Setting {
	switch from := variable.ValueFrom; {
	case from == nil:
		return []Setting{{value: variable.Value}}
	case from.ConfigMapKeyRef != nil:
		return s.keysOf(Source{ConfigMap, from.ConfigMapKeyRef.Name}, from.ConfigMapKeyRef.Key)
	case from.SecretKeyRef != nil:
		return s.keysOf(Source{Secret, from.SecretKeyRef.Name}, from.SecretKeyRef.Key)
	case from.FieldRef != nil:
		if field := metadataField.FindStringSubmatch(from.FieldRef.FieldPath); field != nil {
			values := map[string]map[string]string{"labels": s.pod.Labels, "annotations": s.pod.Annotations}[field[1]]
			return []Setting{{value: values[field[2]]}}
		}
	}
	return []Setting{{unknown: true}}
}

// files returns the keys of the ConfigMaps and Secrets that a container mounts.
func (s *Settings) files(c container) (settings []Setting) {
	for _, mount := range c.VolumeMounts {
		for _, volume := range s.pod.Spec.Volumes {
			if volume.Name != mount.Name {
				continue
			}
			for _, p := range projectionsOf(volume) {
				settings = append(settings, s.keysOf(p.source, mountedKeys(p.items, c.subPath(mount))...)...)
			}
		}
	}
	return settings
}

type projection struct {
	source Source
	items  []corev1.KeyToPath
}

func projectionsOf(volume corev1.Volume) (projections []projection) {
	switch {
	case volume.ConfigMap != nil:
		return []projection{{Source{ConfigMap, volume.ConfigMap.Name}, volume.ConfigMap.Items}}
	case volume.Secret != nil:
		return []projection{{Source{Secret, volume.Secret.SecretName}, volume.Secret.Items}}
	case volume.Projected == nil:
		return nil
	}
	for _, p := range volume.Projected.Sources {
		if p.ConfigMap != nil {
			projections = append(projections, projection{Source{ConfigMap, p.ConfigMap.Name}, p.ConfigMap.Items})
		}
		if p.Secret != nil {
			projections = append(projections, projection{Source{Secret, p.Secret.Name}, p.Secret.Items})
		}
	}
	return projections
}
