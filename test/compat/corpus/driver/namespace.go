package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const target = "db"

var credentials = [2]string{"orders.first", "orders.second"}

// A namespace serves a setup from memory, because a real server would need an hour for all of them. Each Deployment has one
// pod, which a restart replaces at once.
type namespace struct {
	setup
	accounts [2]account
	version  int
	started  metav1.Time
}

type account struct {
	revision int64
	origin   string
}

func newNamespace(s setup) *namespace {
	n := &namespace{setup: s, version: 1, started: metav1.NewTime(time.Now().Add(-time.Hour))}
	n.accounts = [2]account{{2, v1alpha1.OriginMinted}, {1, v1alpha1.OriginNotIssued}}
	s.Secrets[target].ResourceVersion = "1"
	return n
}

func (n *namespace) RoundTrip(r *http.Request) (*http.Response, error) {
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", "application/json")
	body, err := n.serve(r)
	if err != nil {
		return nil, err
	}
	if body == nil {
		response.WriteHeader(http.StatusNotFound)
		return response.Result(), nil
	}
	err = json.NewEncoder(response).Encode(body)
	return response.Result(), err
}

// serve returns nil for an object that does not exist.
func (n *namespace) serve(r *http.Request) (any, error) {
	_, path, _ := strings.Cut(r.URL.Path, "/namespaces/shop/")
	resource, name, _ := strings.Cut(path, "/")
	writes := r.Method != http.MethodGet && !r.URL.Query().Has("dryRun")
	switch resource {
	case "secrets":
		if writes {
			return n.updateSecret(r)
		}
		return find(n.Secrets, name), nil
	case "configmaps":
		return find(n.ConfigMaps, name), nil
	case "deployments":
		if writes { // the patch adds an annotation
			return n.Deployments[name], json.NewDecoder(r.Body).Decode(n.Deployments[name])
		}
		return find(n.Deployments, name), nil
	case "pods":
		return n.pods(), nil
	case "credentials":
		return n.credential(name, writes), nil
	}
	if strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews") {
		return authorizationv1.SelfSubjectAccessReview{Status: authorizationv1.SubjectAccessReviewStatus{Allowed: true}}, nil
	}
	return nil, fmt.Errorf("unexpected request for %s", r.URL.Path)
}

func find[T any](objects map[string]*T, name string) any {
	if objects[name] == nil {
		return nil
	}
	return objects[name]
}

func (n *namespace) updateSecret(r *http.Request) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := json.NewDecoder(r.Body).Decode(secret)
	n.version++
	secret.ResourceVersion = strconv.Itoa(n.version)
	n.Secrets[target] = secret
	return secret, err
}

func (n *namespace) pods() (list corev1.PodList) {
	for _, name := range slices.Sorted(maps.Keys(n.Deployments)) {
		template := n.Deployments[name].Spec.Template
		pod := corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
		pod.Name, pod.UID, pod.CreationTimestamp = name+"-1", types.UID(name), n.started
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(n.Deployments[name], appsv1.SchemeGroupVersion.WithKind("Deployment"))}
		list.Items = append(list.Items, pod)
	}
	return list
}

func (n *namespace) credential(path string, writes bool) any {
	name, verb, _ := strings.Cut(path, "/")
	i := slices.Index(credentials[:], name)
	a := &n.accounts[i]
	if writes {
		a.revision, a.origin = a.revision+1, map[string]string{"mint": v1alpha1.OriginMinted, "revoke": v1alpha1.OriginRevoked}[verb]
	}
	id, at := fmt.Sprint(name, "-", a.revision), metav1.NewMicroTime(n.started.Add(-time.Hour))
	if verb != "" {
		password := fmt.Sprintf("Minted%dRevision%dXq7Lm3Vc9Rt5Yb2N", i, a.revision)
		return v1alpha1.CredentialMint{Status: v1alpha1.MintStatus{Username: n.Usernames[i], Password: password, ID: id, Revision: a.revision, At: at}}
	}
	return v1alpha1.Credential{
		TypeMeta:   metav1.TypeMeta{Kind: v1alpha1.CredentialKind},
		ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)},
		Spec:       v1alpha1.CredentialSpec{Application: v1alpha1.ApplicationReference{Kind: "Postgres", Name: "orders"}, Format: "scram-sha-256"},
		Status: v1alpha1.CredentialStatus{
			Password: v1alpha1.PasswordStatus{Origin: a.origin, Revision: a.revision},
			Engine:   &v1alpha1.EngineStatus{State: v1alpha1.EngineApplied},
			History:  []v1alpha1.Operation{{ID: id, Revision: a.revision, At: at}},
		},
	}
}
