package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/pager"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/internal/legacy"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// A right is what it takes to read a part of the cluster, as in "an identity that may …".
type right string

const (
	getAPIService   right = "get the APIService " + apiServiceName
	getFrontProxy   right = "get the configmap extension-apiserver-authentication in the namespace kube-system"
	getKinds        right = "get the configmap " + kindsRecord + " in mintlog's namespace"
	listPods        right = "list pods in mintlog's namespace"
	listWorkloads   right = "list deployments, statefulsets and daemonsets in mintlog's namespace"
	listPolicies    right = "list validatingadmissionpolicybindings and validatingadmissionpolicies"
	listDefinitions right = "list applicationdefinitions.cozystack.io"
	listReleases    right = "list helmreleases and accountsets in all namespaces"
	listSecrets     right = "list secrets in all namespaces"
	listBindings    right = "list rolebindings in all namespaces"
	listRoles       right = "list roles in all namespaces"
	listTemplates   right = "list credentialtemplates.cozystack.io"
)

// A cluster is what the checks look at. Each part of it is read when the first check needs it, and once.
type cluster struct {
	reads map[right]func() error

	runsCozystack bool // read with the templates

	apiService  *apiService       // nil: there is none
	frontProxy  map[string]string // as kube-apiserver publishes it
	kinds       map[string]string // when the accounts role first saw the block of each
	pods        []corev1.Pod
	workloads   []workload
	policies    map[string]*admissionv1.ValidatingAdmissionPolicy
	bound       map[string]bool // policies, to deny
	definitions []*informers.Definition
	releases    []release
	secrets     []secret                           // of accounts
	passwords   map[types.NamespacedName]passwords // kept by others, by their application
	templates   map[string]bool                    // namespaces in which Cozystack makes account Secrets itself
	enrolled    []enrolment.Enrolment
	bindings    []rbacv1.RoleBinding
	roles       []rbacv1.Role // grants

	hasAccountSetCRD bool
}

// the reads a part of the cluster, if nobody has.
func (c *cluster) the(right right) error { return c.reads[right]() }

func (d *Doctor) newCluster(background context.Context) *cluster {
	c := &cluster{reads: map[right]func() error{}}
	for right, read := range map[right]func(context.Context, *cluster) error{
		getAPIService: d.readAPIService, getFrontProxy: d.readFrontProxy, getKinds: d.readKinds, listPods: d.readPods, listWorkloads: d.readWorkloads,
		listPolicies: d.readPolicies, listDefinitions: d.readDefinitions, listReleases: d.readReleases,
		listSecrets: d.readSecrets, listBindings: d.readBindings, listRoles: d.readRoles, listTemplates: d.readTemplates,
	} {
		c.reads[right] = sync.OnceValue(func() error {
			ctx, cancel := context.WithTimeout(background, checkTimeout)
			defer cancel()
			return read(ctx, c)
		})
	}
	return c
}

func (d *Doctor) readFrontProxy(ctx context.Context, c *cluster) (err error) {
	c.frontProxy, err = d.readConfigMap(ctx, metav1.NamespaceSystem, "extension-apiserver-authentication")
	return err
}

func (d *Doctor) readKinds(ctx context.Context, c *cluster) (err error) {
	c.kinds, err = d.readConfigMap(ctx, d.Identities.Namespace, kindsRecord)
	return err
}

// readConfigMap is what a ConfigMap holds: nothing if there is none.
func (d *Doctor) readConfigMap(ctx context.Context, namespace, name string) (map[string]string, error) {
	is, err := d.client.CoreV1().ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return is.Data, nil
}

func (d *Doctor) readPods(ctx context.Context, c *cluster) error {
	list, err := d.client.CoreV1().Pods(d.Identities.Namespace).List(ctx, metav1.ListOptions{LabelSelector: installation.Selector})
	if err == nil {
		c.pods = slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.Labels[batchv1.JobNameLabel] != "" })
	}
	return err
}

func (d *Doctor) readDefinitions(ctx context.Context, c *cluster) error {
	list, err := d.objects.Resource(informers.DefinitionResource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for i := range list.Items {
		c.definitions = append(c.definitions, informers.ReadDefinition(&list.Items[i]))
	}
	return nil
}

func (d *Doctor) readBindings(ctx context.Context, c *cluster) error {
	list, err := d.client.RbacV1().RoleBindings(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	c.bindings = list.Items
	c.enrolled, err = (&enrolment.Enroller{Client: d.client, Identities: d.Identities}).Enrolled(ctx)
	return err
}

func (d *Doctor) readRoles(ctx context.Context, c *cluster) error {
	list, err := d.client.RbacV1().Roles(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: enrolment.GrantLabel + "=true"})
	if err != nil {
		return err
	}
	named, err := d.client.RbacV1().Roles(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + namedaccess.ProjectorRole})
	if err == nil {
		c.roles = append(list.Items, named.Items...)
	}
	return err
}

// readTemplates finds where Cozystack makes account Secrets itself, under the names that mintlog uses. Most cannot.
func (d *Doctor) readTemplates(ctx context.Context, c *cluster) error {
	err := d.client.Discovery().RESTClient().Get().AbsPath("/apis/core.cozystack.io").Do(ctx).Error()
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	c.runsCozystack, c.templates = err == nil, map[string]bool{}
	err = d.each(ctx, informers.DefinitionResource.GroupVersion().WithResource("credentialtemplates"), metav1.ListOptions{}, func(m *metav1.PartialObjectMetadata) {
		c.templates[m.Namespace] = true
	})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// A release is one application.
type release struct {
	types.NamespacedName
	kind    string
	created time.Time
	leaving bool
	isSet   bool // an AccountSet
}

func (d *Doctor) readReleases(ctx context.Context, c *cluster) error {
	err := d.each(ctx, informers.ReleaseResource, metav1.ListOptions{LabelSelector: accountsecret.KindLabel}, func(m *metav1.PartialObjectMetadata) {
		c.releases = append(c.releases, release{
			NamespacedName: types.NamespacedName{Namespace: m.Namespace, Name: m.Name}, kind: m.Labels[accountsecret.KindLabel],
			created: m.CreationTimestamp.Time, leaving: m.DeletionTimestamp != nil,
		})
	})
	if err != nil && !apierrors.IsNotFound(err) { // either CRD may be absent
		return err
	}
	sets, err := d.objects.Resource(informers.AccountSetResource).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	c.hasAccountSetCRD = true
	for i := range sets.Items {
		set := informers.ReadAccountSet(&sets.Items[i])
		c.releases = append(c.releases, release{
			NamespacedName: types.NamespacedName{Namespace: set.Namespace, Name: set.Name}, kind: set.Kind, created: set.CreationTimestamp, leaving: set.Deleting, isSet: true,
		})
	}
	return nil
}

// each lists the metadata of objects in all namespaces, and nothing of what is in them.
func (d *Doctor) each(ctx context.Context, resource schema.GroupVersionResource, o metav1.ListOptions, handle func(*metav1.PartialObjectMetadata)) error {
	return pager.New(func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
		return d.metadata.Resource(resource).List(ctx, o)
	}).EachListItem(ctx, o, func(object runtime.Object) error {
		m, ok := object.(*metav1.PartialObjectMetadata)
		if !ok {
			return fmt.Errorf("kube-apiserver listed a %T", object)
		}
		handle(m)
		return nil
	})
}

// A secret is the metadata of one account Secret.
type secret struct {
	types.NamespacedName
	release  types.NamespacedName
	account  string // the account's part in its name
	labelled bool
	created  time.Time
	leaving  bool
	newest   ledger.Entry // the zero entry if there is none
	named    bool         // its history says who asked for the newest
	judged   bool         // or has a finding about it

	writtenDirectly time.Time // when the audit log last shows that
}

func (s secret) credential() string { return s.release.Name + "." + s.account }

// passwords are those that a chart makes itself and keeps beside the application: when each was written, by the account's
// part in a Secret's name. "" stands for every account.
type passwords map[string]time.Time

func (d *Doctor) readSecrets(ctx context.Context, c *cluster) error {
	secrets := corev1.SchemeGroupVersion.WithResource("secrets")
	err := d.each(ctx, secrets, metav1.ListOptions{FieldSelector: "type=" + string(corev1.SecretTypeBasicAuth)}, func(m *metav1.PartialObjectMetadata) {
		if s, ok := readSecret(m); ok {
			c.secrets = append(c.secrets, s)
		}
	})
	if err != nil {
		return err
	}
	c.passwords = map[types.NamespacedName]passwords{}
	return d.each(ctx, secrets, metav1.ListOptions{FieldSelector: "type=" + string(corev1.SecretTypeOpaque)}, func(m *metav1.PartialObjectMetadata) {
		if name, ok := legacy.Release(m.Name); ok {
			of := types.NamespacedName{Namespace: m.Namespace, Name: name}
			if c.passwords[of] == nil {
				c.passwords[of] = passwords{}
			}
			c.passwords[of].read(m)
		}
	})
}

func readSecret(m *metav1.PartialObjectMetadata) (secret, bool) {
	of, account, ok := accountsecret.Split(m.Name)
	s := secret{
		NamespacedName: types.NamespacedName{Namespace: m.Namespace, Name: m.Name}, release: types.NamespacedName{Namespace: m.Namespace, Name: of}, account: account,
		labelled: m.Labels[accountsecret.Label] == "true", created: m.CreationTimestamp.Time, leaving: m.DeletionTimestamp != nil,
	}
	if book, err := ledger.Parse(m.Annotations[ledger.Annotation]); err == nil && len(book.Entries) > 0 {
		s.newest = book.Entries[0]
	}
	if written, err := history.Parse(m.Annotations[history.Annotation]); err == nil {
		s.named = slices.ContainsFunc(written.Entries, func(e history.Entry) bool { return e.ID == s.newest.ID && e.By != "" })
		s.judged = slices.ContainsFunc(written.Findings, func(f history.Finding) bool { return f.Revision == s.newest.Revision })
	}
	if writes := annotation.ParseWrites(m.Annotations[annotation.DirectWrites]); len(writes) > 0 {
		s.writtenDirectly = writes[0].At
	}
	return s, ok
}

// read finds the keys of a Secret, and when they were written, in what kube-apiserver notes of its writers: so no password is
// read.
func (p passwords) read(m *metav1.PartialObjectMetadata) {
	for _, writer := range m.ManagedFields {
		var fields struct {
			Data       map[string]any `json:"f:data"`
			StringData map[string]any `json:"f:stringData"`
		}
		if writer.FieldsV1 == nil || writer.Time == nil || json.Unmarshal(writer.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		for _, field := range slices.AppendSeq(slices.Collect(maps.Keys(fields.Data)), maps.Keys(fields.StringData)) {
			key := strings.TrimPrefix(field, "f:")
			account, err := accountsecret.Segment(key)
			if legacy.Shared(m.Name, key) {
				account = ""
			}
			if err == nil && writer.Time.After(p[account]) {
				p[account] = writer.Time.Time
			}
		}
	}
}
