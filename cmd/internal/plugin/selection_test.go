package plugin

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// aged returns a credential as a 0.3.0 server does, without status.password.age.
func aged(name, origin string, days int, by string) v1alpha1.Credential {
	c, changed := credential(), at(time.Duration(days)*24*time.Hour)
	c.Name = name
	c.Status = v1alpha1.CredentialStatus{
		Password: v1alpha1.PasswordStatus{Origin: origin, At: &changed},
		History:  []v1alpha1.Operation{{ID: "id-" + name, Operation: "Mint", At: changed, By: by, Attribution: "AuditLog"}},
	}
	return c
}

func overwritten(name string, days int) v1alpha1.Credential {
	c := aged(name, "Minted", 200, "jane")
	c.Status.Findings, c.Status.Writers = []v1alpha1.Finding{{Type: "OutOfBand"}}, []v1alpha1.Writer{{By: "eve", ImpersonatedBy: "root"}}
	c.Status.DirectWrites = []v1alpha1.DirectWrite{{At: at(time.Duration(days) * 24 * time.Hour), By: "eve", ImpersonatedBy: "root"}}
	c.Status.Password.Age, c.Status.Password.ChangedAt = v1alpha1.AgeUnknown, &c.Status.DirectWrites[0].At
	return c
}

func TestListSelection(t *testing.T) {
	list, rows := credentials(), table()
	list.Items = []v1alpha1.Credential{
		aged("fresh", "Minted", 1, "jane"), aged("migrated", "Migrated", 2, ""), aged("never", "NotIssued", 400, ""), aged("old", "Minted", 100, "jane"),
		aged("older", "Minted", 300, "=cmd()"), aged("revoked", "Revoked", 400, "jane"), overwritten("written", 3),
	}
	rows.ColumnDefinitions, rows.Rows = rows.ColumnDefinitions[:1], nil
	for i, c := range list.Items {
		rows.Rows = append(rows.Rows, metav1.TableRow{Cells: []any{c.Name}, Object: runtime.RawExtension{Object: &list.Items[i]}})
	}
	s := newServer(t)
	s.answers["GET "+collection] = func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Accept") == acceptTable {
			sends(200, rows)(w, r)
		} else {
			sends(200, list)(w, r)
		}
	}
	run := func(t *testing.T, flags string) result { return s.command(t, strings.Fields("list "+flags)...) }

	for flags, want := range map[string]string{
		"--older-than 90d":                "migrated old older written",
		"--older-than 1y":                 "migrated written",
		"--older-than 90d --by jane":      "old",
		"--by jane":                       "fresh old revoked",
		"--by jane --older-than 0":        "fresh old",
		"--by root":                       "written",
		"--by jan":                        "",
		"--sort-by age":                   "written migrated older old fresh never revoked",
		"--sort-by user --older-than 90d": "migrated older written old",
	} {
		t.Run(flags, func(t *testing.T) {
			r := run(t, flags+" -o json --exit-code")
			var got v1alpha1.CredentialList
			require.NoError(t, json.Unmarshal([]byte(r.out), &got), r.err)
			var names []string
			for _, c := range got.Items {
				names = append(names, c.Name)
			}
			assert.Equal(t, want, strings.Join(names, " "))
			assert.Equal(t, map[bool]int{true: exitOK, false: exitListed}[want == ""], r.code)
			assert.Equal(t, exitOK, run(t, flags).code)
		})
	}
	t.Run("table", func(t *testing.T) {
		assert.Equal(t, strings.Fields("NAME PASSWORD AGE migrated unknown old 100d older 300d written unknown"), strings.Fields(run(t, "--older-than 90d").out))
		assert.Contains(t, run(t, "--by jan").err, "whose user is unknown, not listed: 1.")
	})
	t.Run("csv", func(t *testing.T) { golden(t, "list.csv", run(t, "-o csv").out) })
	t.Run("invalid flags", func(t *testing.T) {
		for _, flags := range []string{"--older-than=", "--older-than=-1d", "--older-than=90", "--by=", "--sort-by=", "--sort-by=.metadata.name", "--strict"} {
			assert.Equal(t, exitUsage, run(t, flags).code, flags)
		}
	})
	t.Run("a login without a Secret fails only --strict", func(t *testing.T) {
		const overdue = "--older-than 36500d --by nobody "
		const request = "GET /apis/mintlog.github.io/v1alpha1/namespaces/tenant-acme/accountsets"
		sets := func(ready string) http.HandlerFunc {
			return sends(200,
				`{"items": [{"metadata": {"name": "orders"}, "status": {"conditions": [{"type": "Ready", "status": "`+ready+`", "message": "mint orders.blue"}]}}]}`)
		}
		for warning, response := range map[string]http.HandlerFunc{
			"mint orders.blue":             sets("False"),
			"you may not list AccountSets": refuses(apierrors.NewForbidden(v1alpha1.Resource("accountsets"), "", errors.New("no"))),
			"etcd is down":                 refuses(apierrors.NewInternalError(errors.New("etcd is down"))),
		} {
			s.answers[request] = response
			r := run(t, overdue+"--exit-code")
			assert.Equal(t, exitOK, r.code, warning)
			assert.Contains(t, r.err, warning)
			assert.Equal(t, exitOther, run(t, overdue+"--strict").code, warning)
		}
		s.answers[request] = sets("False")
		assert.Equal(t, exitOther, run(t, overdue+"--strict -l team=shop").code)
		assert.Equal(t, exitOK, run(t, overdue+"--strict -l apps.cozystack.io/application.name=cache").code)
		assert.Equal(t, exitListed, run(t, "--older-than 90d --strict").code)
		s.answers[request] = sets("True")
		assert.Equal(t, exitOK, run(t, overdue+"--strict").code)
	})
	t.Run("a forbidden namespace does not pass", func(t *testing.T) {
		forbidden := refuses(apierrors.NewForbidden(v1alpha1.Resource("credentials"), "", errors.New("no")))
		s.answers["GET "+strings.Replace(collection, "tenant-acme", "other", 1)] = forbidden
		s.answers["GET /api/v1/namespaces"] = sends(200, `{"items": [{"metadata": {"name": "other"}}, {"metadata": {"name": "tenant-acme"}}]}`)
		assert.Equal(t, exitRefused, run(t, "-A --by jan --exit-code").code)
		assert.Equal(t, exitListed, run(t, "-A --by jane --exit-code").code)
		assert.Regexp(t, `tenant-acme +written`, run(t, "-A --by eve").out)
	})
	t.Run("a namespace that the server skips does not pass", func(t *testing.T) {
		everywhere := "GET " + strings.Replace(collection, "/namespaces/tenant-acme", "", 1)
		s.answers[everywhere] = s.answers["GET "+collection]
		assert.Equal(t, exitOK, run(t, "-A --by jan --exit-code").code)
		s.answers[everywhere] = func(w http.ResponseWriter, r *http.Request) {
			w.Header().Add("Warning", `299 - "namespace other is not listed: its RoleBinding does not authorize the mint server"`)
			s.answers["GET "+collection](w, r)
		}
		r := run(t, "-A --by jan --exit-code")
		assert.Equal(t, exitRefused, r.code)
		assert.Contains(t, r.err, "namespace other is not listed")
		assert.Equal(t, exitListed, run(t, "-A --by jane --exit-code").code)
		assert.Equal(t, exitOK, run(t, "-A --by jan").code)
	})
}

func TestRevokeIfOlder(t *testing.T) {
	for name, c := range map[string]struct {
		current v1alpha1.Credential
		revoked bool
		code    int
	}{
		"old":               {aged("x", "Minted", 31, "jane"), true, exitOK},
		"new":               {aged("x", "Minted", 29, "jane"), false, exitOK},
		"revoked":           {aged("x", "Revoked", 31, "jane"), false, exitOK},
		"never issued":      {aged("x", "NotIssued", 31, ""), false, exitOK},
		"migrated long ago": {aged("x", "Migrated", 31, ""), true, exitOK},
		"migrated recently": {aged("x", "Migrated", 1, ""), false, exitConflict},
		"written recently":  {overwritten("x", 1), false, exitConflict},
		"minted meanwhile":  {aged("x", "Minted", 31, "jane"), true, exitConflict},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			answer := minted()
			answer["kind"] = "CredentialRevoke"
			s.answers["GET "+app], s.answers["POST "+app+"/revoke"] = sends(200, c.current), sends(201, answer)
			if c.code == exitConflict {
				s.answers["POST "+app+"/revoke"] = refuses(apierrors.NewConflict(v1alpha1.Resource("credentials"), "x", errors.New("another ID")))
			}
			r := s.command(t, "revoke", "postgres-orders.app", "--yes", "--if-older=30d")
			assert.Equal(t, c.code, r.code, r.err)
			if !c.revoked {
				assert.Len(t, s.requests(), 1)
				assert.Contains(t, r.err, "Nothing was changed.")
				return
			}
			require.Len(t, s.requests(), 2)
			assert.Contains(t, s.requests()[1].body, `"preconditions":{"id":"id-x","uid":"uid-1"}`)
		})
	}
	s := newServer(t)
	for _, flag := range []string{"--if-older=", "--if-id=a", "--if-revision=1"} {
		assert.Equal(t, exitUsage, s.command(t, "revoke", "postgres-orders.app", "--yes", "--if-older=1h", flag).code, flag)
	}
	assert.Empty(t, s.requests())
}

func TestHistoryListsDirectWrites(t *testing.T) {
	c := aged("x", "Minted", 2, "jane")
	c.Status.DirectWrites = []v1alpha1.DirectWrite{{At: at(time.Hour), By: hostile}, {At: at(72 * time.Hour), By: "eve", ImpersonatedBy: "root"}}
	text := describe(c, now, 0)
	assertSafe(t, text)
	assert.Regexp(t, `\n60m .* written directly +"mallory.*\n2d .* new password +jane .*\n3d .* written directly +root, acting as eve `, text)
}
