package plugin

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const clusterWideList = "/apis/credentials.cozystack.io/v1alpha1/credentials"

func TestMintFormatsHostsAndDatabases(t *testing.T) {
	s := holding(t, "NotIssued")
	f := func(want string, args ...string) {
		t.Helper()
		r := s.command(t, append([]string{"mint", "postgres-orders.app", "-o"}, args...)...)
		assert.Equal(t, want+"\n", strings.ReplaceAll(r.out, made, "PW"), r.err)
	}
	f("postgresql://app:PW@db.example.org:5432", "uri", "--host=db.example.org:5432")
	f("postgresql://app:PW@[::1]:5432", "uri", "--host=[::1]:5432", "--port=5432")
	f("postgresql://app:PW@[::1]", "uri", "--host=[::1]")
	f("postgresql://app:PW@[fe80::1%25eth0]/a%20b%2F%3F", "uri", "--host=fe80::1%eth0", "--database=a b/?")
	f(`db:5432:a\:b:app:PW`, "pgpass", "--host=db:5432", "--database=a:b")
	f("USERNAME=app\nPASSWORD=PW\nHOST=db\nPORT=5432", "dotenv", "--env-prefix=", "--host=db:5432")
	f("USERNAME='app'\nPASSWORD='PW'\nHOST='db:5432'\nDATABASE='it'\\''s'", "env", "--env-prefix=", "--host=db:5432", "--database=it's")
}

func TestListPrintsNamesYAMLAndTablesWithoutHeaders(t *testing.T) {
	s := newServer(t)
	s.answers["GET "+collection] = sends(200, credentials())
	assert.Equal(t, "credential.credentials.cozystack.io/postgres-orders.app\ncredential.credentials.cozystack.io/postgres-orders.report-reader\n",
		s.command(t, "list", "-o", "name").out)

	out := s.command(t, "list", "-o", "yaml").out
	assert.Contains(t, out, "\nkind: CredentialList\n")
	var list v1alpha1.CredentialList
	require.NoError(t, yaml.UnmarshalStrict([]byte(out), &list))
	assert.Equal(t, credentials(), list)

	s.answers["GET "+collection] = sends(200, table())
	_, rows, _ := strings.Cut(s.command(t, "list").out, "\n")
	assert.Equal(t, rows, s.command(t, "list", "--no-headers").out)
}

func TestHistoryAsYAMLRoundTripsAndIsSafeToPrint(t *testing.T) {
	for _, name := range []string{"jane", "no", "007", "a\u202eb", "a\u0085b", hostile} {
		s := newServer(t)
		c := newest("AuditLog", name, "")
		c.Status.Findings = nil
		s.answers["GET "+app] = sends(200, c)
		out := s.command(t, "history", "postgres-orders.app", "-o", "yaml").out
		assertSafe(t, out)
		var got v1alpha1.Credential
		require.NoError(t, yaml.UnmarshalStrict([]byte(out), &got))
		require.NotEmpty(t, got.Status.History)
		assert.Equal(t, name, got.Status.History[0].By)
	}
}

func TestListAllPrefersTheClusterWideList(t *testing.T) {
	s := many(t, "/api/v1/namespaces", table())
	all, c := table(), credential()
	all.Rows = all.Rows[:1]
	all.Rows[0].Object.Object = &c
	s.answers["GET "+clusterWideList] = sends(200, all)
	assert.Regexp(t, `^NAMESPACE .*\ntenant-acme +postgres-orders.app .*\n$`, s.command(t, "list", "-A").out)
	assert.Len(t, s.requests(), 1)

	for _, refusal := range []*apierrors.StatusError{
		apierrors.NewForbidden(v1alpha1.Resource("credentials"), "", errors.New("no rule")), apierrors.NewBadRequest("one namespace at a time"),
	} {
		s.answers["GET "+clusterWideList] = refuses(refusal)
		assert.Contains(t, s.command(t, "list", "-A").out, "tenant-beta")
	}
	s.answers["GET "+clusterWideList] = refuses(apierrors.NewServiceUnavailable("not synced"))
	assert.Equal(t, exitLater, s.command(t, "list", "-A").code)
}

func TestListWarnsIfARevokedPasswordStillWorks(t *testing.T) {
	s, rows, c := newServer(t), table(), credential()
	c.Status.Password = v1alpha1.PasswordStatus{Origin: v1alpha1.OriginRevoked, Waiting: "the revoked password still works"}
	rows.Rows[0].Object.Object = &c
	s.answers["GET "+collection] = sends(200, rows)
	assert.Equal(t, "Warning: postgres-orders.app: the revoked password still works\n", s.command(t, "list").err)
}

func TestHistoryNamesEveryCandidateForADirectWrite(t *testing.T) {
	c := credential()
	c.Status.Writers = []v1alpha1.Writer{{By: "jane", ImpersonatedBy: "cluster-admin"}}
	assert.Contains(t, describe(c, now, 0), "\nWritten by: cluster-admin, acting as jane\n")
	c.Status.Writers = append(c.Status.Writers, v1alpha1.Writer{By: hostile})
	assert.Contains(t, describe(c, now, 0), `Written by: cluster-admin, acting as jane or "mallory`)
	assertSafe(t, describe(c, now, 0))
}
