package doctor

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"math/big"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var now = time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)

// expect wants the worst of the findings to be a verdict, and what is seen or to be mended there to hold the words.
func expect(t *testing.T, findings []Finding, verdict Verdict, words ...string) {
	t.Helper()
	worst, text := OK, ""
	for _, f := range findings {
		worst = worst.Worse(f.Verdict)
		if f.Verdict != OK {
			assert.NotEmpty(t, f.Mend, "%s says what to mend", f.Seen)
		}
	}
	for _, f := range findings {
		if f.Verdict == worst {
			text += f.Seen + " | " + f.Mend + "\n"
		}
	}
	assert.Equal(t, verdict, worst, "%v", findings)
	for _, word := range words {
		assert.Contains(t, text, word)
	}
}

// doctor looks at a cluster that is in memory.
var doctor = Doctor{now: func() time.Time { return now }, Options: Options{
	Identities: enrolment.Identities{Namespace: "mintlog", Mint: "mint", Accounts: "accounts", Projector: "projector"},
}}

func TestAnAPIServiceIsJudgedByItsConditionAndItsTrust(t *testing.T) {
	f := func(verdict Verdict, text string, words ...string) {
		t.Helper()
		c := &cluster{}
		if text != "" {
			c.apiService = &apiService{}
			require.NoError(t, json.Unmarshal([]byte(text), c.apiService))
		}
		expect(t, doctor.lookAtAPIService(t.Context(), c), verdict, words...)
	}
	const service = `"service": {"namespace": "mintlog", "name": "mint", "port": 443}`
	available := func(condition string) string {
		return `{"spec": {` + service + `}, "status": {"conditions": [{"type": "Other", "status": "False"}, {"type": "Available", ` + condition + `}]}}`
	}
	f(OK, available(`"status": "True"`), "mintlog/mint:443")
	f(Fail, "", "there is no APIService", "install")
	f(Fail, `{}`, "names no Service")
	f(Fail, available(`"status": "False", "reason": "FailedDiscoveryCheck", "message": "connection refused"`), "FailedDiscoveryCheck", "connection refused", "mint server runs")
	f(Fail, `{"spec": {`+service+`}}`, "has not reported")
	f(Fail, `{"spec": {"insecureSkipTLSVerify": true, `+service+`}}`, "insecureSkipTLSVerify")
}

func TestAPodThatIsNotReadyAndVersionsSideBySideAreNamed(t *testing.T) {
	pod := func(name, version string, ready corev1.ConditionStatus) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "mintlog", Name: name, Labels: map[string]string{"app.kubernetes.io/version": version}},
			Status: corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}}}
	}
	f := func(verdict Verdict, words string, pods ...corev1.Pod) {
		t.Helper()
		expect(t, doctor.lookAtPods(t.Context(), &cluster{pods: pods}), verdict, words)
	}
	f(OK, "no pods in the namespace mintlog")
	f(OK, "2 pods are ready", pod("a", "1", corev1.ConditionTrue), pod("b", "1", corev1.ConditionTrue))
	f(Fail, "describe pod b", pod("a", "1", corev1.ConditionTrue), pod("b", "1", corev1.ConditionFalse))
	f(Warn, "several versions run: 1, 2", pod("a", "1", corev1.ConditionTrue), pod("b", "2", corev1.ConditionTrue))
	completed, terminating := pod("job", "1", corev1.ConditionFalse), pod("old", "1", corev1.ConditionTrue)
	completed.Status.Phase, terminating.DeletionTimestamp = corev1.PodSucceeded, new(metav1.Now())
	f(OK, "1 pod is ready", completed, terminating, pod("new", "2", corev1.ConditionTrue))
}

// authority is the certificate of one that lasts until an end, PEM.
func authority(t *testing.T, name string, end time.Time) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: end, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestTheFrontProxyMustKeepOthersOut(t *testing.T) {
	year := now.Add(365 * 24 * time.Hour)
	proxy, clients := authority(t, "front-proxy", year), authority(t, "clients", year)
	f := func(verdict Verdict, data map[string]string, words ...string) {
		t.Helper()
		expect(t, doctor.lookAtFrontProxy(t.Context(), &cluster{frontProxy: data}), verdict, words...)
	}
	names := `["front-proxy-client"]`
	f(OK, map[string]string{"requestheader-client-ca-file": proxy, "requestheader-allowed-names": names, "client-ca-file": clients}, "front-proxy-client")
	f(Fail, nil, "does not call other API servers as a front proxy", "--requestheader-client-ca-file")
	f(Fail, map[string]string{"requestheader-client-ca-file": proxy, "requestheader-allowed-names": names, "client-ca-file": proxy}, "signs both", "--client-ca-file")
}

func TestAPolicyMustBeThereBoundCompiledAndInForce(t *testing.T) {
	const name = policyprobe.Grants
	f := func(words string, policy *admissionv1.ValidatingAdmissionPolicy, bound bool) {
		t.Helper()
		c := &cluster{policies: map[string]*admissionv1.ValidatingAdmissionPolicy{name: policy}, bound: map[string]bool{name: bound}}
		expect(t, []Finding{c.judgePolicy(name)}, Fail, words, name, "chart")
	}
	f("there is no ValidatingAdmissionPolicy", nil, false)
	f("not bound", &admissionv1.ValidatingAdmissionPolicy{}, false)
	f("does not compile at spec.validations[2].expression", &admissionv1.ValidatingAdmissionPolicy{Status: admissionv1.ValidatingAdmissionPolicyStatus{
		TypeChecking: &admissionv1.TypeChecking{ExpressionWarnings: []admissionv1.ExpressionWarning{{FieldRef: "spec.validations[2].expression"}}},
	}}, true)
	expect(t, []Finding{judgeTry(name, nil)}, OK, "denied the test write")
	expect(t, []Finding{judgeTry(name, policyprobe.ErrOpen)}, Fail, "not in force")
	expect(t, []Finding{judgeTry(name, errors.New("timeout"))}, Warn, "could not be tested")
}

func TestADefinitionThatIsNotServedIsNamedWithTheReason(t *testing.T) {
	served := &informers.Definition{Name: "postgres", Kind: "Postgres", HasBlock: true}
	plain := &informers.Definition{Name: "bucket", Kind: "Bucket"}
	f := func(verdict Verdict, kinds map[string]string, words string, definitions ...*informers.Definition) {
		t.Helper()
		expect(t, doctor.lookAtDefinitions(t.Context(), &cluster{definitions: definitions, kinds: kinds}), verdict, words)
	}
	seen := map[string]string{"Postgres": "2026-01-01T00:00:00Z"}
	f(OK, seen, "1 kind is served: Postgres", served, plain)
	f(Fail, nil, "has not seen the kinds Postgres", served)
	f(Fail, seen, "the kind Redis is not served, by the definition redis: unknown format", served, &informers.Definition{Name: "redis", Kind: "Redis", HasBlock: true, Err: errors.New("unknown format")})
	f(Fail, seen, "it has several definitions: other, postgres", served, &informers.Definition{Name: "other", Kind: "Postgres"})
	f(Warn, seen, "no kind is served", plain)
}

// acme is an enrolled namespace with one application that has two accounts and the right grant.
func acme(change func(*cluster)) *cluster {
	meta := metav1.ObjectMeta{Namespace: "acme", Name: "credentials-postgres-a", Labels: map[string]string{enrolment.GrantLabel: "true"}}
	c := &cluster{
		definitions: []*informers.Definition{{Name: "postgres", Kind: "Postgres", HasBlock: true}},
		enrolled:    []enrolment.Enrolment{{Namespace: "acme", Mint: true, Accounts: true}},
		releases:    []release{application("acme", "postgres-a")},
		secrets:     []secret{account("acme", "postgres-a", "one"), account("acme", "postgres-a", "two")},
		roles: []rbacv1.Role{{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{{
			APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{"postgres-a.one.account", "postgres-a.two.account"}, Verbs: []string{"get", "patch"},
		}}}},
		bindings: []rbacv1.RoleBinding{{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: meta.Name}, Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "mintlog", Name: "projector"}}}},
	}
	change(c)
	return c
}

func application(namespace, name string) release {
	return release{NamespacedName: types.NamespacedName{Namespace: namespace, Name: name}, kind: "Postgres", created: now.Add(-time.Hour)}
}

func account(namespace, release, name string) secret {
	s, _ := readSecret(&metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: release + "." + name + ".account", Labels: map[string]string{"credentials.cozystack.io/account": "true"}, CreationTimestamp: metav1.NewTime(now.Add(-time.Hour)),
	}})
	return s
}

func TestEnrolmentsMustMatchWhereApplicationsAre(t *testing.T) {
	f := func(verdict Verdict, change func(*cluster), words ...string) {
		t.Helper()
		expect(t, doctor.lookAtEnrolments(t.Context(), acme(change)), verdict, words...)
	}
	f(OK, func(*cluster) {}, "1 namespace is")
	f(Fail, func(c *cluster) { c.enrolled[0].Namespace = "beta" }, "acme is not enrolled and has 2 account Secrets", "mintlog enroll acme")
	f(Warn, func(c *cluster) { c.releases = append(c.releases, application("beta", "b")) }, "beta (1)", "mintlog enroll NAMESPACE")
	f(Warn, func(c *cluster) { c.releases, c.secrets = nil, nil }, "without an application of a served kind: acme", "mintlog unenroll")
	f(Fail, func(c *cluster) { c.enrolled[0].Accounts = false }, "partially enrolled: the accounts controller", "mintlog enroll acme")
	f(Fail, func(c *cluster) { c.enrolled[0].Mint = false }, "partially enrolled: the mint server")
	f(Warn, func(c *cluster) { c.enrolled[0].Others = []string{"user eve"} }, "user eve")
	f(Warn, func(c *cluster) { c.enrolled, c.releases, c.secrets = nil, nil, nil }, "no namespace is enrolled")
}

func TestANamespaceThatCozystackServesItselfIsNamedWhereMintlogDoesToo(t *testing.T) {
	expect(t, doctor.lookAtEnrolments(t.Context(), acme(func(c *cluster) { c.templates = map[string]bool{"acme": true} })), Fail,
		"both Cozystack and mintlog manage account Secrets in: acme", "its upgrade stops", "mintlog unenroll")
	theirs := acme(func(c *cluster) {
		c.templates = map[string]bool{"theirs": true}
		c.secrets = append(c.secrets, account("theirs", "postgres-b", "app"))
	})
	expect(t, doctor.lookAtEnrolments(t.Context(), theirs), OK)
	expect(t, doctor.lookAtGrants(t.Context(), theirs), OK)
}

func TestTheProjectorMustReachEachAccountSecret(t *testing.T) {
	f := func(verdict Verdict, change func(*cluster), words ...string) {
		t.Helper()
		expect(t, doctor.lookAtGrants(t.Context(), acme(change)), verdict, words...)
	}
	f(OK, func(*cluster) {}, "the projector can access 2 account Secrets")
	f(Fail, func(c *cluster) { c.roles = nil }, "acme/postgres-a.one.account, acme/postgres-a.two.account", "accounts controller")
	f(Fail, func(c *cluster) {
		c.bindings[0].Subjects = append(c.bindings[0].Subjects, rbacv1.Subject{Kind: "User", Name: "eve"})
	}, "other than the projector", "acme/credentials-postgres-a")
	f(Fail, func(c *cluster) { c.bindings = nil }, "acme/postgres-a.one.account, acme/postgres-a.two.account")
	f(Fail, func(c *cluster) { c.secrets = append(c.secrets, account("acme", "postgres-a", "three")) }, "cannot access", "acme/postgres-a.three.account")
	f(Fail, func(c *cluster) { c.secrets[1].labelled = false }, "without their label", "acme/postgres-a.two.account", "break-glass")
	f(Warn, func(c *cluster) { c.secrets = append(c.secrets, account("acme", "postgres-gone", "app")) }, "acme/postgres-gone.app.account")

	f(OK, func(c *cluster) { c.enrolled, c.roles, c.bindings = nil, nil, nil }, "can access 0")
	f(OK, func(c *cluster) { c.secrets = c.secrets[:1] }, "1 account predates mintlog and keeps the existing password until the first mint or a migration: acme/postgres-a.two")
	f(OK, func(c *cluster) {
		young := account("acme", "postgres-a", "new")
		young.created = now
		c.secrets = append(c.secrets, young)
	})
}

func TestAChartThatGoesOnMakingPasswordsIsNamed(t *testing.T) {
	written := func(name, key string, at time.Time) func(c *cluster) {
		return func(c *cluster) {
			m := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{{
				Time: &metav1.Time{Time: at}, FieldsV1: metav1.NewFieldsV1(`{"f:data": {".": {}, "f:` + key + `": {}}, "f:type": {}}`),
			}}}}
			p := passwords{}
			m.Name = "postgres-a" + name
			p.read(m)
			c.passwords = map[types.NamespacedName]passwords{{Namespace: "acme", Name: "postgres-a"}: p}
		}
	}
	seeded := now.Add(-time.Hour)
	f := func(verdict Verdict, change func(c *cluster), words ...string) {
		t.Helper()
		expect(t, doctor.lookAtGrants(t.Context(), acme(change)), verdict, words...)
	}
	f(Fail, written("-credentials", "One", seeded.Add(time.Minute)), "a mint reaches no engine: acme/postgres-a", "docs/guides/add-a-kind.md")
	f(Fail, written("-auth", "password", seeded.Add(time.Minute)), "a mint reaches no engine: acme/postgres-a")
	f(OK, written("-credentials", "One", seeded.Add(-time.Minute))) // what a migration leaves behind
	f(OK, written("-credentials", "root", seeded.Add(time.Minute))) // the platform's own
}

func TestTheEventsOfADryRunTellWhichPartHoldsThemBack(t *testing.T) {
	f := func(verdict Verdict, change func(*eventFacts), words ...string) {
		t.Helper()
		both := arrival{asked: true, received: true, final: true, after: 2 * time.Second}
		facts := eventFacts{credential: types.NamespacedName{Namespace: "acme", Name: "postgres-a.app"}, auditID: "id", answer: answer{code: http.StatusCreated}, waited: 30 * time.Second, stream: both, archive: both}
		change(&facts)
		expect(t, judgeEvents(facts), verdict, words...)
	}
	none := arrival{asked: true}
	f(OK, func(*eventFacts) {}, "arrived in the archive, the last after 2s")
	f(OK, func(e *eventFacts) { e.stream = arrival{} })
	f(Warn, func(e *eventFacts) { e.stream, e.archive = arrival{}, arrival{} }, "--victorialogs or --nats")
	f(Fail, func(e *eventFacts) { e.stream, e.archive = none, none }, "none of its audit events arrived in the stream within 30s", "ingest runs")
	f(Fail, func(e *eventFacts) { e.archive = none }, "arrived in the archive", "the archiver runs")
	f(Fail, func(e *eventFacts) { e.stream, e.archive = arrival{}, none }, "ingest, the stream and the archiver", "--nats")
	f(Warn, func(e *eventFacts) { e.archive.received, e.stream.received = false, false }, "attribution works")
	f(Fail, func(e *eventFacts) { e.stream.received, e.archive = false, none }, "the archiver runs")
	f(Warn, func(e *eventFacts) { e.stream, e.archive, e.delayExpected = none, none, true }, "inside the attribution deadline")
	f(Fail, func(e *eventFacts) { e.archive.received, e.stream.received, e.strict = false, false, true }, "RequestReceived did not", "policy.yaml")
	f(Fail, func(e *eventFacts) { e.archive.final = false }, "the final audit event did not")
	f(Warn, func(e *eventFacts) { e.archive = arrival{asked: true, err: errors.New("connection refused")} }, "see the archive check", "connection refused")
	f(Warn, func(e *eventFacts) { e.stream = arrival{asked: true, err: errors.New("no responders")} }, "see the stream check")
	f(Warn, func(e *eventFacts) { e.answer = answer{code: http.StatusForbidden} }, "missing permission to create credentials/mint for acme/postgres-a.app")
	f(Fail, func(e *eventFacts) {
		e.answer = answer{code: http.StatusServiceUnavailable, message: "the format's webhook is down"}
	}, "503: the format's webhook is down")
}

func TestAMintIsTriedThroughEveryAPIServerThatTheClusterNames(t *testing.T) {
	const balancer = "https://kubernetes.example.org:6443"
	f := func(host string, addresses []string, want ...string) {
		t.Helper()
		slice := discoveryv1.EndpointSlice{Ports: []discoveryv1.EndpointPort{{Port: new(int32(6443))}}}
		for _, address := range addresses {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{Addresses: []string{address}})
		}
		assert.Equal(t, want, apiServersOf(host, []discoveryv1.EndpointSlice{slice}))
	}
	f(balancer, []string{"10.0.0.11", "fd00::12"}, balancer, "https://10.0.0.11:6443", "https://[fd00::12]:6443")
	f("https://10.0.0.11:6443", []string{"10.0.0.11", "10.0.0.12"}, "https://10.0.0.11:6443", "https://10.0.0.12:6443")
	f(balancer, []string{"10.0.0.11"}, balancer)
}

func TestOnlyEventsOfTheDryRunCount(t *testing.T) {
	a := arrival{asked: true}
	of := func(list ...event.Event) func() ([]event.Event, error) {
		return func() ([]event.Event, error) { return list, nil }
	}
	mint := auditlog.Mint(now, 0)
	assert.False(t, a.see(mint.AuditID, now, of(auditlog.Received(auditlog.Mint(now, 1)), mint)))
	assert.False(t, a.received)
	assert.True(t, a.see(mint.AuditID, now, of(auditlog.Received(mint))))
}

func TestAStreamIsJudgedByWhatWaitsAndHowFullItIs(t *testing.T) {
	f := func(verdict Verdict, change func(*streamFacts), words ...string) {
		t.Helper()
		facts := streamFacts{
			streams: []stream.StreamState{{Name: "MINTLOG_EVENTS", Bytes: 100, MaxBytes: 1000, Replicas: 1}},
			before:  []stream.ConsumerState{{Name: stream.ArchiverEvents, Readers: 1}}, after: []stream.ConsumerState{{Name: stream.ArchiverEvents, Readers: 1}},
		}
		change(&facts)
		expect(t, judgeStream(facts), verdict, words...)
	}
	f(OK, func(*streamFacts) {}, "no gap open")
	f(Fail, func(s *streamFacts) { s.streams[0].Missing = true }, "MINTLOG_EVENTS is missing")
	f(OK, func(s *streamFacts) { s.streams[0].Bytes = 700 })
	f(Fail, func(s *streamFacts) { s.streams[0].Bytes = 900 }, "90 % full", "--stream-max-bytes")
	f(OK, func(s *streamFacts) { s.streams[0].Bytes = 1000; s.streams[0].Discards = true })
	f(Warn, func(s *streamFacts) { s.streams[0].Replicas, s.streams[0].Current, s.streams[0].Offline = 3, 2, 1 }, "2 of 3 replicas")
	f(Fail, func(s *streamFacts) { s.after[0].Missing = true }, "archiver-events is missing")
	pending := func(s *streamFacts) { s.before[0].Pending, s.after[0].Pending = 7, 7 }
	f(Warn, pending, "7 events wait for the archiver", "log of the archiver")
	f(Fail, func(s *streamFacts) { pending(s); s.before[0].Readers, s.after[0].Readers = 0, 0 }, "nobody reads them", "archiver runs")
	f(OK, func(s *streamFacts) { pending(s); s.after[0].Handled = 5 })
	f(OK, func(s *streamFacts) { s.after[0].Pending = 7 })
	f(Warn, func(s *streamFacts) { s.before[0].Unsettled, s.after[0].Unsettled = 3, 3 }, "3 events wait")
	intents := func(s *streamFacts) {
		s.before[0].Name, s.after[0].Name = stream.ProjectorIntents, stream.ProjectorIntents
	}
	f(OK, func(s *streamFacts) { intents(s); s.before[0].Unsettled, s.after[0].Unsettled = 3, 3 })
	f(OK, func(s *streamFacts) { intents(s); pending(s); s.after[0].Delivered = 5 })
	f(Warn, func(s *streamFacts) { intents(s); pending(s) }, "7 events wait for the projector")
	f(Warn, func(s *streamFacts) {
		s.gaps = []gap.Gap{{Source: "file:audit.log", Reason: "rotated file is gone", FoundAt: now}, {Source: "x", FoundAt: now, ClosedAt: now}}
	}, "1 gap is open", "file:audit.log from the beginning to 2026-07-01T12:00:00Z", "mintlog replay")
}

func TestTheArchiveMustKeepEventsForAsLongAsTheMintServerCountsOnThem(t *testing.T) {
	const day = 24 * time.Hour
	expect(t, []Finding{judgeRetention(30*day, 30*day)}, OK, "30 days")
	expect(t, []Finding{judgeRetention(7*day, 30*day)}, Fail, "7 days", "-retentionPeriod", "--retention")
	expect(t, []Finding{judgeRetention(0, 30*day)}, Warn, "does not report")
}

func TestANewestOperationWithoutANameIsTold(t *testing.T) {
	f := func(verdict Verdict, change func(*secret), words ...string) {
		t.Helper()
		s := account("acme", "postgres-a", "one")
		s.newest = ledger.Entry{ID: "x", Revision: 2, Operation: ledger.Mint, AuditID: "a", At: now.Add(-time.Hour)}
		change(&s)
		expect(t, doctor.lookAtHistories(t.Context(), &cluster{secrets: []secret{s}}, nil), verdict, words...)
	}
	f(OK, func(s *secret) { s.named = true }, "1 account has its newest")
	f(Warn, func(*secret) {}, "1 account whose newest operation is unattributed: acme/postgres-a.one", "kubectl credentials history")
	f(OK, func(s *secret) { s.newest.At = now.Add(-time.Minute) }, "not checked: no account")
	f(OK, func(s *secret) { s.newest.Operation = ledger.Create })
	f(OK, func(s *secret) { s.labelled = false })
}

func TestWhatCannotBeLookedAtNamesTheRightThatIsMissing(t *testing.T) {
	secrets := schema.GroupResource{Resource: "secrets"}
	expect(t, []Finding{unseen(apierrors.NewForbidden(secrets, "", errors.New("no")), listSecrets)}, Warn, "missing permission to list secrets in all namespaces", "can list secrets")
	expect(t, []Finding{unseen(context.DeadlineExceeded, listSecrets)}, Fail, "timed out")
	quoting := apierrors.NewInvalid(schema.GroupKind{Kind: "Secret"}, "x", nil)
	quoting.ErrStatus.Message = "the stored password hunter2"
	assert.NotContains(t, words(quoting), "hunter2")
}

func TestManyObjectsAreCountedBehindTheFirst(t *testing.T) {
	assert.Equal(t, "a, b", some([]string{"b", "a"}))
	assert.Equal(t, "a, b, c, d, e and 2 more", some(strings.Split("g f e d c b a", " ")))
}
