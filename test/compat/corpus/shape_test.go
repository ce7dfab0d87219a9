package corpus

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// A shape is the Secret db, its clients and what they truly mean.
//
// In its texts, <U> and <P> are the login. In Keys, they must become the new login, and nothing else may change. <U%> and <%U>
// are the username with its dots or its first letter percent-encoded, and <base64:TEXT> encodes a text. <u> is the word
// "blue" in another meaning, and <T> is the restart annotation for the old password.
type shape struct {
	Name string
	// Ordinary means that --strict must accept it.
	Ordinary bool
	// Hazard is "write" if no switch can be right, and "revoke" if a client needs the old login afterwards.
	Hazard string
	// Usernames are those of the pair. By default the shape runs with common ones, and with distinctive ones.
	Usernames []string
	// Login is what the keys username and password hold: the first of the pair, a "legacy" login, or "none".
	Login    string
	Keys     map[string]string
	Metadata metav1.ObjectMeta
	// Writers has the keys that each field manager owns.
	Writers map[string][]string
	// Pods has one template for each Deployment. The default reads the Secret with envFrom.
	Pods                []corev1.PodTemplateSpec
	ConfigMaps, Secrets map[string]map[string]string
	// Auto means --restart auto. Otherwise --restart names each Deployment.
	Auto bool
}

func readShapes(t *testing.T, path string) (shapes []shape) {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalStrict(text, &shapes))
	return shapes
}

// withUsernames returns each shape once for each pair of usernames.
func withUsernames(shapes []shape) (all []shape) {
	for _, s := range shapes {
		if s.Usernames != nil {
			all = append(all, s)
			continue
		}
		common, distinctive := s, s
		common.Usernames = []string{"blue", "green"}
		distinctive.Usernames, distinctive.Name = []string{"orders_blue", "orders_green"}, s.Name+"/distinctive"
		all = append(all, common, distinctive)
	}
	return all
}

type login struct{ username, password string }

func (s shape) oldLogin() login {
	if s.Login == "legacy" {
		return login{"app", "u8Jd2KpX5wQn7BvC3zRt6YhM"}
	}
	return login{s.Usernames[0], "Hw4Zk8Qs2Dn6Fp1Gt9Jc3Lx7Mv5Rb0Ye"}
}

var encoded = regexp.MustCompile(`<base64:((?:[^<>]|<[UPu]>)*)>`)

func (l login) fill(text string) string {
	text = strings.NewReplacer(
		"<U>", l.username, "<P>", l.password, "<u>", "blue", "<T>", "orders.first-2",
		"<U%>", strings.ReplaceAll(l.username, ".", "%2E"), "<%U>", fmt.Sprintf("%%%02x%s", l.username[0], l.username[1:]),
	).Replace(text)
	return encoded.ReplaceAllStringFunc(text, func(match string) string {
		return base64.StdEncoding.EncodeToString([]byte(encoded.FindStringSubmatch(match)[1]))
	})
}

func (l login) data(keys map[string]string) map[string][]byte {
	data := map[string][]byte{}
	for key, value := range keys {
		data[key] = []byte(l.fill(value))
	}
	return data
}

// setup is the input of the driver.
func (s shape) setup(t *testing.T, strict bool) map[string]any {
	old := s.oldLogin()
	secrets, configMaps := map[string]*corev1.Secret{"db": s.target(t)}, map[string]*corev1.ConfigMap{}
	for name, keys := range s.Secrets {
		secrets[name] = &corev1.Secret{Data: old.data(keys)}
	}
	for name, keys := range s.ConfigMaps {
		configMaps[name] = &corev1.ConfigMap{Data: map[string]string{}}
		for key, value := range keys {
			configMaps[name].Data[key] = old.fill(value)
		}
	}
	deployments := s.deployments(t)
	restart := slices.Sorted(maps.Keys(deployments))
	if s.Auto {
		restart = nil
	}
	return map[string]any{
		"Usernames": s.Usernames, "Secrets": secrets, "ConfigMaps": configMaps, "Deployments": deployments, "Restart": restart,
		"Options": map[string]bool{"Strict": strict, "AutoRestart": s.Auto},
	}
}

func (s shape) target(t *testing.T) *corev1.Secret {
	old := s.oldLogin()
	secret := &corev1.Secret{ObjectMeta: s.Metadata, Data: old.data(s.Keys)}
	secret.Name = "db"
	if s.Login != "none" {
		secret.Data["username"], secret.Data["password"] = []byte(old.username), []byte(old.password)
	}
	for manager, keys := range s.Writers {
		owned := map[string]struct{}{}
		for _, key := range keys {
			owned["f:"+key] = struct{}{}
		}
		fields, err := json.Marshal(map[string]any{"f:data": owned})
		require.NoError(t, err)
		entry := metav1.ManagedFieldsEntry{Manager: manager, Time: new(metav1.NewTime(time.Now().Add(-2 * time.Hour))), FieldsV1: metav1.NewFieldsV1(string(fields))}
		secret.ManagedFields = append(secret.ManagedFields, entry)
	}
	return secret
}

func (s shape) deployments(t *testing.T) map[string]*appsv1.Deployment {
	templates := s.Pods
	if templates == nil {
		source := corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "db"}}}
		templates = []corev1.PodTemplateSpec{{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{source}}}}}}
	}
	deployments := map[string]*appsv1.Deployment{}
	for i, template := range templates {
		var text strings.Builder
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false)
		require.NoError(t, encoder.Encode(template))
		d := &appsv1.Deployment{TypeMeta: metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"}}
		d.Name = fmt.Sprint("client", i)
		require.NoError(t, json.Unmarshal([]byte(s.oldLogin().fill(text.String())), &d.Spec.Template))
		deployments[d.Name] = d
	}
	return deployments
}

// A result is the output of the driver.
type result struct {
	Error   string
	Output  []string
	Data    map[string][]byte
	Revoked bool
}

func (r result) String() string {
	data := maps.Clone(r.Data)
	delete(data, ".mintlog-rollback")
	return fmt.Sprintf("error: %s\n%s\ndata: %q", r.Error, strings.Join(r.Output, "\n"), data)
}

func (r result) warns() bool {
	return slices.ContainsFunc(r.Output, func(line string) bool { return strings.HasPrefix(line, "Warning:") })
}

// A verdict is how well a switch served a shape. They are ordered from the worst.
type verdict int

const (
	wrongSilently verdict = iota
	wrongWithWarning
	refused // or finished without a revoke that was safe
	right
)

func (v verdict) String() string {
	return [...]string{"wrong without a warning", "wrong with a warning", "refused", "right"}[v]
}

func (v verdict) isWrong() bool { return v < refused }

// judge uses only the shape's own meaning. If no switch can be right, a refusal is.
func (s shape) judge(r result) verdict {
	now := login{string(r.Data["username"]), string(r.Data["password"])}
	isUnchanged := now.username != s.Usernames[1]
	if isUnchanged {
		now = s.oldLogin()
	}
	wrong := wrongSilently
	if r.warns() {
		wrong = wrongWithWarning
	}
	needsRevoke := s.Login == "" && s.Hazard == ""
	switch {
	case !s.holds(r.Data, now):
		return wrong
	case s.Hazard == "write" && !isUnchanged, s.Hazard == "revoke" && r.Revoked:
		return wrong
	case s.Hazard != "":
		return right
	case r.Error != "", needsRevoke && !r.Revoked:
		return refused
	}
	return right
}

// holds reports whether each key has a login where the shape says, and is otherwise unchanged.
func (s shape) holds(data map[string][]byte, l login) bool {
	for key, value := range s.Keys {
		withoutOptionalEscapes := strings.NewReplacer("<U%>", "<U>", "<%U>", "<U>").Replace(value)
		if !slices.Contains([]string{l.fill(value), l.fill(withoutOptionalEscapes)}, string(data[key])) {
			return false
		}
	}
	return true
}

// keepsOldUsername reports whether the Secret has a new login, and a key has fewer new usernames than it must.
func (s shape) keepsOldUsername(r result) bool {
	if string(r.Data["username"]) != s.Usernames[1] {
		return false
	}
	for key, value := range s.Keys {
		plain := encoded.ReplaceAllString(value, "")
		if strings.Count(string(r.Data[key]), s.Usernames[1]) < strings.Count(plain, "<U>") {
			return true
		}
	}
	return false
}
