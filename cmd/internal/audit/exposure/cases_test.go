package exposure

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/store/event"
)

// offline runs mintlog-audit's command on a log, from a file and from standard input, which must agree.
func offline(t *testing.T, log string, arguments ...string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "audit.log")
	require.NoError(t, os.WriteFile(path, []byte(log), 0o600))
	var outputs [2]bytes.Buffer
	var err error
	for i, source := range []string{"-", path} {
		c := Command(nil)
		c.SilenceUsage, c.SilenceErrors = true, true
		c.SetArgs(append(arguments, "--log="+source))
		c.SetIn(strings.NewReader(log))
		c.SetOut(&outputs[i])
		c.SetErr(&bytes.Buffer{})
		err = c.Execute()
	}
	require.Equal(t, outputs[0].String(), outputs[1].String())
	return outputs[1].String(), err
}

// A script is a log whose requests are a second apart. It is long enough for the search to skip lines without decoding them.
type script []event.Event

func (s *script) send(who sender, verb string, o event.ObjectRef, code int, query string) *event.Event {
	*s = append(*s, newEvent(who, at(1).Add(time.Duration(len(*s))*time.Second), verb, o, code))
	e := &(*s)[len(*s)-1]
	e.RequestURI += query
	return e
}

func (s script) log(t *testing.T) string {
	read := logOf(t, newEvent(sender{user: "system:node:a"}, at(1), "get", secretRef("system", "ca"), 200))
	other := logOf(t, newEvent(sender{user: "system:node:a"}, at(1), "get", event.ObjectRef{Resource: "nodes"}, 200))
	return read + strings.Repeat(other, 2500) + logOf(t, s...) + other
}

func ref(resource, namespace, name string) event.ObjectRef {
	resource, subresource, _ := strings.Cut(resource, "/")
	resource, group, _ := strings.Cut(resource, ".")
	return event.ObjectRef{APIGroup: group, Resource: resource, Subresource: subresource, Namespace: namespace, Name: name}
}

// untilEnd limits a question to the period of a script.
var untilEnd = "--until=" + at(1).Add(30*time.Second).Format(time.RFC3339)

const oldLog = "Not covered: .*the log ended.*\nCovered"

var smtp = secretRef("shop", "smtp")

func TestIdentity(t *testing.T) {
	var s script
	for _, name := range []string{"oidc:marianne@x.org", "system:serviceaccount:shop:deployer"} {
		s.send(sender{user: name}, "get", smtp, 200, "")
	}
	s.send(sender{user: "kubernetes-admin"}, "get", smtp, 200, "").User.Extra["arn"] = []string{"arn:aws:iam::111122223333:user/omar"}
	for _, name := range []string{"oidc:Marianne@x.org", "system:serviceaccount:billing:deployer"} {
		s.send(sender{user: name}, "list", ref("pods", "shop", ""), 200, "")
	}
	const rotate = `\AROTATE\nshop +secret/smtp .*\n`
	for arguments, want := range map[string]string{
		"serviceaccount/deployer -n shop":     rotate + oldLog,
		"shop/deployer":                       rotate + oldLog,
		"arn:aws:iam::111122223333:user/omar": rotate + oldLog,
		"oidc:marianne@x.org":                 rotate + `CHECK\n- +user/oidc:Marianne@x.org .*similar name`,
		"serviceaccount/deployer":             `incomplete.\nNot covered: .*Did you mean billing/deployer or shop/deployer\?`,
		"marianne@x.org":                      `incomplete.\nNot covered: .*Did you mean oidc:Marianne@x.org or oidc:marianne@x.org\?`,
		"oidc:marainne@x.org":                 `incomplete.\nNot covered: .*Did you mean .*oidc:marianne@x.org\?`,
		"omar":                                `incomplete.\nNot covered: .*Did you mean arn:aws:iam::111122223333:user/omar\?`,
	} {
		t.Run(arguments, func(t *testing.T) {
			out, err := offline(t, s.log(t), strings.Fields(arguments+" --exit-code")...)
			assert.Error(t, err)
			assert.Regexp(t, want, out)
		})
	}
}

func TestSkippedLines(t *testing.T) {
	const name = "maria.lopez@x.org"
	binding := ref("clusterrolebindings.rbac.authorization.k8s.io", "", "x")
	for logged, want := range map[string]string{
		"Maria.Lopez@x.org":      "user/Maria.Lopez@x.org",
		"maria.lopez":            "user/maria.lopez ",
		`maria.lopez\u0040x.org`: "clusterrolebindings",
		"oidc:MARIA.LOPEZ@y.org": "user/oidc:MARIA.LOPEZ@y.org",
		`\u004Daria.lopez`:       "user/Maria.lopez ",
	} {
		t.Run(logged, func(t *testing.T) {
			var s script
			s.send(sender{user: name}, "get", smtp, 200, "") // a ROTATE row
			s.send(sender{user: "MARK"}, "create", binding, 201, "")
			out, err := offline(t, strings.Replace(s.log(t), "MARK", logged, 1), name)
			require.NoError(t, err)
			assert.Contains(t, out, want)
		})
	}
}

func TestEscapedNames(t *testing.T) {
	const name = "Al-B_7"
	for i, character := range name {
		var s script
		s.send(sender{user: name}, "get", smtp, 200, "")
		s.send(sender{user: "MARK"}, "create", ref("configmaps", "shop", "x"), 201, "")
		escaped := fmt.Sprintf(`%s\u%04X%s`, name[:i], character, name[i+1:])
		out, err := offline(t, strings.Replace(s.log(t), "MARK", escaped, 1), name)
		require.NoError(t, err)
		assert.Contains(t, out, "configmaps/x", escaped)
	}
}

func TestSpellingWithoutTheMailDomain(t *testing.T) {
	var s script
	s.send(sender{user: "kim@corporation.example"}, "get", smtp, 200, "")
	s.send(sender{user: "oidc:Kim"}, "create", ref("configmaps", "shop", "x"), 201, "")
	out, err := offline(t, s.log(t), "kim@corporation.example")
	require.NoError(t, err)
	assert.Contains(t, out, "user/oidc:Kim")
}

func TestTornEventOfAnUnknownSender(t *testing.T) {
	var s script
	s.send(sender{user: "marianne"}, "list", ref("pods", "shop", ""), 200, "")
	exec := newEvent(sender{user: "ops"}, at(1), "create", ref("pods/exec", "shop", "web"), 101)
	exec.SourceIPs = []string{"192.0.2.1"}
	line := logOf(t, exec)
	for end, isClear := range map[string]bool{`"username":"`: false, `"ops"`: false, `"192.0.2.1"`: true} {
		t.Run("after "+end, func(t *testing.T) {
			require.Contains(t, line, end)
			path := filepath.Join(t.TempDir(), "audit.log")
			require.NoError(t, os.WriteFile(path, []byte(s.log(t)+line[:strings.Index(line, end)+len(end)]+"\n"), 0o600))
			var out bytes.Buffer
			c := Command(nil)
			c.SetArgs([]string{"marianne", "--log", path, untilEnd})
			c.SetOut(&out)
			c.SetErr(&out)
			assert.Equal(t, isClear, c.Execute() == nil, out.String())
			assert.Equal(t, isClear, strings.Contains(out.String(), "Nothing to rotate."), out.String())
		})
	}
}

func TestShortAndForeignNames(t *testing.T) {
	for _, name := range []string{"al", "İvan", "ömer@x.org", "李"} {
		var s script
		s.send(sender{user: name}, "get", smtp, 200, "")
		s.send(sender{user: name}, "create", ref("configmaps", "shop", "x"), 201, "")
		out, err := offline(t, s.log(t), name)
		require.NoError(t, err)
		assert.Contains(t, out, "configmaps/x", name)
	}
}

func TestServiceAccountInOtherNamespaces(t *testing.T) {
	var s script
	s.send(sender{user: "system:serviceaccount:billing:deployer"}, "get", smtp, 200, "")
	out, err := offline(t, s.log(t), "serviceaccount/deployer", "-n=billing")
	require.NoError(t, err)
	assert.Regexp(t, `Other namespaces were not searched.* billing/deployer\.`, out)
}

func TestPortForwardDoesNotHideExec(t *testing.T) {
	var s script
	s.send(jane, "get", ref("pods/exec", "shop", "web"), 101, "")
	s.send(jane, "get", ref("pods/portforward", "shop", "web"), 101, "")
	out, _ := offline(t, s.log(t), "jane")
	assert.Regexp(t, `pod/web +exec .*pod's Secrets`, out)
}

func TestRoutes(t *testing.T) {
	for _, c := range []struct {
		verb, resource string
		code           int
		query, want    string // want is empty if the request is harmless
	}{
		{"get", "nodes/proxy", 101, "", "nodes/x +proxy .*every pod"},
		{"get", "pods/portforward", 101, "?dryRun=All", "pod/x +portforward .*its ports"},
		{"patch", "pods", 201, "", "pod/x +created .*pod's Secrets"},
		{"patch", "pods", 200, "", "pod/x +changed"},
		{"update", "certificatesigningrequests.certificates.k8s.io/approval", 200, "", "/x +approval .*cannot be revoked"},
		{"create", "clusterrolebindings.rbac.authorization.k8s.io", 201, "", "/x +created .*may grant"},
		{"create", "widgets.example.org", 504, "", "widgets.example.org/x +created"},
		{"get", "machines.example.org/console", 200, "", "machines.example.org/x +console"},
		{"create", "events.example.org", 201, "", "events.example.org/x +created"},
		{"create", "serviceaccounts/token", 201, "?dryRun=All", "serviceaccount/x +token"},
		{"patch", "pods/ephemeralcontainers", 200, "", "pod/x +debugged"},
		{"create", "credentials.credentials.cozystack.io/mint", 201, "?dryRun=All", ""},
		{"create", "widgets.example.org", 403, "", ""},
		{"create", "widgets.example.org", 201, "?dryRun=All", ""},
		{"get", tenantSecrets, 200, "", "cozystack.io/x +get .*values of Secrets"},
		{"get", tenantSecrets, 403, "", ""},
		{"get", "pods/log", 200, "", ""},
		{"delete", "pods", 200, "", ""},
		{"patch", "deployments.apps/scale", 200, "", ""},
		{"update", "leases.coordination.k8s.io", 200, "", ""},
		{"create", "selfsubjectaccessreviews.authorization.k8s.io", 201, "", ""},
	} {
		t.Run(fmt.Sprint(c.verb, " ", c.resource, " ", c.code), func(t *testing.T) {
			var s script
			s.send(jane, c.verb, ref(c.resource, "shop", "x"), c.code, c.query)
			out, err := offline(t, s.log(t), "jane", "--exit-code", untilEnd)
			require.NoError(t, err)
			if _, err = offline(t, s.log(t), "jane", "--strict", untilEnd); c.want == "" {
				assert.NoError(t, err)
				assert.Regexp(t, `\ANothing to rotate.`, out)
			} else {
				assert.EqualError(t, err, "--strict: 1 item left to check")
				assert.Regexp(t, `\ACHECK\n.*`+c.want, out)
			}
		})
	}
}

func TestWritesAfterARead(t *testing.T) {
	for write, want := range map[string]string{
		`"userAgent":"Helm/4.0.0"`:                                         "ROTATE",
		`"userAgent":"helm-controller/v0.0.0"`:                             "ROTATE",
		`"requestObject":{"metadata":{"labels":{"a":"b"}}}`:                "ROTATE",
		`"requestObject":[{"op":"add","path":"/metadata/labels/a"}]`:       "ROTATE",
		`"requestObject":{"metadata":{},"data":{}}`:                        "CHECK",
		`"requestObject":[{"path":"/data/a"},{"path":"/metadata/labels"}]`: "CHECK",
		`"userAgent":"kubectl/v1.34.1"`:                                    "CHECK",
	} {
		t.Run(write, func(t *testing.T) {
			var s script
			s.send(jane, "get", smtp, 200, "")
			s.send(ops, "patch", smtp, 200, "").UserAgent = "MARK"
			out, err := offline(t, strings.Replace(s.log(t), `"userAgent":"MARK"`, write, 1), "jane")
			require.NoError(t, err)
			assert.Regexp(t, `\A`+want+`\nshop +secret/smtp`, out)
		})
	}
}

func TestWriters(t *testing.T) {
	controller, proxy := sender{user: "system:serviceaccount:eso:sync"}, sender{user: "system:serviceaccount:auth:proxy", as: "ann"}
	for name, c := range map[string]struct {
		writers []sender
		want    string
	}{
		"a controller":                {[]sender{controller}, "eso:sync; probably unchanged"},
		"a person, then a controller": {[]sender{ops, controller}, "eso:sync\n"},
		"a person through a proxy":    {[]sender{proxy}, "auth:proxy, acting as ann\n"},
		"a person in a shared role":   {[]sender{{user: "admin", session: "ann"}}, "admin, acting as ann\n"},
	} {
		t.Run(name, func(t *testing.T) {
			var s script
			s.send(jane, "update", smtp, 200, "")
			for _, writer := range c.writers {
				s.send(writer, "update", smtp, 200, "")
			}
			out, err := offline(t, s.log(t), "jane", "--exit-code")
			require.NoError(t, err)
			assert.Regexp(t, `\ACHECK\nshop +secret/smtp .* written .*`+c.want, out)
			row, last := rowsIn(t, s.log(t), nil, "jane")[object{Secret, "shop", "smtp"}], c.writers[len(c.writers)-1]
			assert.Equal(t, []string{last.user, last.as + last.session}, []string{row.ChangedBy, row.ChangedFor})
		})
	}
}

func TestFieldManagersThatKeepTheValue(t *testing.T) {
	for _, manager := range []string{"helm", "helm-controller", "kubectl-label", "kubectl-annotate"} {
		var s script
		s.send(jane, "get", smtp, 200, "")
		s.send(ops, "patch", smtp, 200, "?fieldManager="+manager)
		out, _ := offline(t, s.log(t), "jane")
		assert.Regexp(t, `\AROTATE\n.*no sign of a new value`, out, manager)
	}
}

func TestHelmReleases(t *testing.T) {
	revision := func(n int) event.ObjectRef { return secretRef("shop", fmt.Sprint("sh.helm.release.v1.web.v", n)) }
	var s script
	s.send(ops, "create", revision(9), 201, "")
	s.send(jane, "list", secretRef("shop", ""), 200, "?labelSelector=name%3Dweb%2Cowner%3Dhelm")
	s.send(ops, "create", revision(10), 201, "")
	s.send(ops, "update", revision(9), 200, "")
	s.send(ops, "delete", revision(9), 200, "")
	out, _ := offline(t, s.log(t), "jane")
	assert.Regexp(t, `\AROTATE\nshop +Helm release web +listed .* holds its values and rendered Secrets\n`+oldLog, out)
	s.send(ops, "delete", revision(10), 200, "")
	out, _ = offline(t, s.log(t), "jane")
	assert.Regexp(t, `\ACHECK\nshop +Helm release web +listed .* deleted `, out)

	t.Run("a stuck revision is deleted", func(t *testing.T) {
		var s script
		s.send(jane, "get", revision(9), 200, "")
		s.send(ops, "create", revision(10), 201, "")
		s.send(ops, "delete", revision(10), 200, "")
		out, _ := offline(t, s.log(t), "jane")
		assert.Regexp(t, `\AROTATE\nshop +Helm release web `, out)
	})
	t.Run("the release is installed again", func(t *testing.T) {
		var s script
		s.send(jane, "get", revision(1), 200, "")
		s.send(ops, "delete", revision(1), 200, "")
		s.send(ops, "create", revision(1), 201, "")
		out, _ := offline(t, s.log(t), "jane")
		assert.Regexp(t, `\AROTATE\nshop +Helm release web `, out)
	})
}

func TestListNamesSecrets(t *testing.T) {
	var s script
	s.send(ops, "create", secretRef("shop", "created"), 201, "")
	s.send(ops, "delete", secretRef("shop", "deleted"), 200, "")
	s.send(ops, "get", secretRef("shop", "absent"), 404, "")
	s.send(jane, "list", secretRef("shop", ""), 200, "")
	s.send(ops, "create", secretRef("shop", "later"), 201, "")
	s.send(ops, "get", smtp, 200, "")
	out, err := offline(t, s.log(t), "jane", "--exit-code")
	require.NoError(t, err)
	assert.Regexp(t, `all Secrets +listed \S+ \S+ +created, smtp; there may be more\n`, out)
}

func TestIssuedTokens(t *testing.T) {
	first, second := sender{user: "system:serviceaccount:shop:a", token: "JTI=1"}, sender{user: "system:serviceaccount:shop:b", token: "JTI=2"}
	var s script
	s.send(second, "get", ref("pods/exec", "shop", "web"), 101, "")
	s.send(first, "create", ref("serviceaccounts/token", "shop", "b"), 201, "").Annotations[event.IssuedCredentialAnnotation] = second.token
	s.send(sender{user: "marianne"}, "create", ref("serviceaccounts/token", "shop", "a"), 201, "").Annotations[event.IssuedCredentialAnnotation] = first.token
	s.send(sender{user: first.user, token: "JTI=11"}, "get", smtp, 200, "")
	out, err := offline(t, s.log(t), "marianne", "-o=wide")
	require.NoError(t, err)
	assert.Regexp(t, `\nCHECK\nshop +pod/web .* JTI=2\nshop +serviceaccount/a .* JTI=1\nshop +serviceaccount/b .* JTI=1 +JTI=2\nFound`, strings.ReplaceAll(out, `"`, ""))
}

func TestTokensOfSeveralServiceAccounts(t *testing.T) {
	var s script
	for _, name := range []string{"a", "b"} {
		issued := sender{user: "system:serviceaccount:shop:" + name, token: "JTI=" + name}
		s.send(sender{user: "marianne"}, "create", ref("serviceaccounts/token", "shop", name), 201, "").Annotations[event.IssuedCredentialAnnotation] = issued.token
		s.send(issued, "get", ref("pods/exec", "shop", name), 101, "")
	}
	s.send(sender{user: "marianne"}, "get", smtp, 200, "") // or else every line is read
	out, _ := offline(t, s.log(t), "marianne")
	assert.Regexp(t, `pod/a .*\n.*pod/b `, out)
}

func TestOnlyRegularFilesAreReadAgain(t *testing.T) {
	assert.True(t, canReadAgain([]string{"testdata/workdays.log.gz"}))
	assert.False(t, canReadAgain([]string{"testdata/workdays.log.gz", os.DevNull}))
}

func TestSwitchedLogins(t *testing.T) {
	target := secretRef("shop", targetName)
	var s script
	switchTo := func(login, claim string, gets ...string) {
		start := len(s)
		for _, name := range gets {
			s.send(ops, "get", credentialRef("shop", name, ""), 200, "")
		}
		s.send(ops, claim, target, 200, "")
		s.send(ops, "create", credentialRef("shop", login, "mint"), 201, "")
		s.send(ops, "update", target, 200, "")
		for i := start; i < len(s); i++ {
			s[i].UserAgent, s[i].AuditID = "kubectl-credentials/0.4.0", fmt.Sprint(i)
		}
	}
	expect := func(t *testing.T, user, want string) {
		t.Helper()
		out, _ := offline(t, s.log(t), user)
		assert.Regexp(t, want, out)
	}
	const command = "To rotate the passwords:\n  kubectl credentials switch db.blue db.green --to-secret orders-db -n shop --leaked db.blue\n"
	t.Run("a login is held until it is revoked", func(t *testing.T) {
		s = nil
		switchTo("db.blue", "create", loginNames[:]...)
		expect(t, "ops", command)
		s.send(jane, "get", target, 200, "")
		switchTo("db.green", "update", loginNames[:]...)
		expect(t, "jane", `\AROTATE\nshop +db.blue +read .* was in secret/orders-db\nCHECK\n.*orders-db.*\n`+command)
		s.send(ops, "create", credentialRef("shop", "db.blue", "revoke"), 201, "")
		expect(t, "jane", `\ACHECK\n.*secret/orders-db.*\nFound nothing`)
	})
	t.Run("the previous login is only checked", func(t *testing.T) {
		s = nil
		switchTo("db.green", "create", loginNames[:]...)
		switchTo("db.blue", "update", loginNames[:]...)
		s.send(jane, "get", target, 200, "")
		expect(t, "jane", `\AROTATE\nshop +db.blue .*\nshop +secret/orders-db .*\nCHECK\nshop +db.green .*\n`+command)
	})
	t.Run("the login was minted before the log starts", func(t *testing.T) {
		s = nil
		s.send(jane, "get", target, 200, "")
		switchTo("db.green", "update", loginNames[:]...)
		expect(t, "jane", `\AROTATE\nshop +db.blue .*\nCHECK\n.*\n`+command)
	})
	t.Run("the log does not name that login", func(t *testing.T) {
		s = nil
		s.send(jane, "get", target, 200, "")
		switchTo("db.green", "update")
		expect(t, "jane", `\AROTATE\nshop +secret/orders-db .*switched from an unknown login`)
	})
	byPlugin := func(verb string, o event.ObjectRef) {
		e := s.send(ops, verb, o, 200, "")
		e.UserAgent, e.AuditID = "kubectl-credentials/0.4.0", fmt.Sprint(len(s))
	}
	t.Run("the next command mints another login", func(t *testing.T) {
		s = nil
		s.send(jane, "get", target, 200, "")
		switchTo("db.green", "update")
		byPlugin("update", target)
		byPlugin("create", credentialRef("shop", "queue.app", "mint"))
		expect(t, "jane", `\AROTATE\nshop +secret/orders-db .*switched from an unknown login`)
		expect(t, "ops", `db.green .*needs the pair of logins(?s:.*)passwords:\n.* mint queue.app -n shop --unless-switched\n`)
		for format, want := range map[string]string{
			"csv":  `mint queue.app -n shop,.*mint queue.app -n shop --unless-switched,\n`,
			"json": `(?s)"command": ?"[^"]*mint queue.app -n shop".*"safeCommand": ?"[^"]*mint queue.app -n shop --unless-switched"`,
		} {
			out, _ := offline(t, s.log(t), "ops", "-o="+format)
			assert.Regexp(t, want, out)
		}
	})
	t.Run("the next command mints a login that was read before", func(t *testing.T) {
		s = nil
		switchTo("db.blue", "create", "queue.app", "db.blue", "db.green")
		byPlugin("update", target)
		byPlugin("create", credentialRef("shop", "queue.app", "mint"))
		s.send(jane, "get", target, 200, "")
		expect(t, "jane", command)
	})
	t.Run("the engine has not applied the revoke", func(t *testing.T) {
		s = nil
		switchTo("db.blue", "create", loginNames[:]...)
		s.send(jane, "get", target, 200, "")
		revoked := &audit.Account{Namespace: "shop", Name: "db.blue", Hashed: true, Revoked: true, NotApplied: true, Entries: make([]audit.Entry, 1)}
		out, _ := run(logOf(t, s...), []*audit.Account{revoked}, "jane")
		assert.Regexp(t, `\AROTATE\nshop +db.blue +read .*replaced, but not applied yet`, out)
	})
	t.Run("one client switches two Secrets at once", func(t *testing.T) {
		s = nil
		byPlugin("update", target)
		byPlugin("create", credentialRef("shop", "db.blue", "mint"))
		byPlugin("create", credentialRef("shop", "queue.blue", "mint"))
		byPlugin("update", target)
		out, _ := offline(t, s.log(t), "ops", "-o=json")
		assert.Contains(t, out, "needs the pair of logins")
		assert.NotContains(t, out, "kubectl credentials")
	})
	t.Run("the engine does not report its state", func(t *testing.T) {
		s = nil
		switchTo("db.blue", "create", loginNames[:]...)
		s.send(jane, "get", target, 200, "")
		expect(t, "jane", "a switch also needs --address or --settle")
		for _, isSilent := range []bool{true, false} {
			out, _ := run(logOf(t, s...), []*audit.Account{
				{Namespace: "shop", Name: "db.blue", EngineSilent: true}, {Namespace: "shop", Name: "db.green", EngineSilent: isSilent},
				{Namespace: "billing", Name: "db.green", EngineSilent: true},
			}, "jane")
			assert.Equal(t, isSilent, strings.Contains(out, "needs --address or --settle"), out)
			assert.Contains(t, out, command, "a script appends the missing flag")
		}
	})
	t.Run("only the mint is logged", func(t *testing.T) {
		s = nil
		s.send(jane, "create", credentialRef("shop", "db.blue", "mint"), 201, "").UserAgent = "kubectl-credentials/0.5.0 switch-target/orders-db"
		expect(t, "jane", `db.blue .*needs the pair of logins.*\nNot covered`)
	})
}

func TestContext(t *testing.T) {
	var s script
	for i, query := range []string{"?command=sh&command=-c&command=cat+%2Fkey", "?command=env"} {
		e := s.send(jane, "get", ref("pods/exec", "shop", "web"), 101, query)
		e.SourceIPs, e.UserAgent, e.RequestReceivedTimestamp = []string{"forged", fmt.Sprint("192.0.2.", i)}, "k9s/1", time.Date(2026, 3, 1, i, 0, 0, 0, time.UTC)
	}
	out, err := offline(t, s.log(t), "jane", "-o=csv")
	require.NoError(t, err)
	records, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	require.NoError(t, err)
	assert.Equal(t, []string{
		"2026-03-01T00:00:00.000Z", "2026-03-01T01:00:00.000Z", "192.0.2.0; 192.0.2.1", "k9s/1", jane.token, "", "env; sh -c 'cat /key'", "", "",
	}, records[1][14:])
	for _, format := range []string{"wide", "json"} {
		out, _ = offline(t, s.log(t), "jane", "-o="+format)
		assert.Regexp(t, `(?s)192.0.2.0.*192.0.2.1.*k9s.*1eaced00.*env.*cat /key`, out)
	}
}

func TestUntil(t *testing.T) {
	log := logOf(t, newEvent(ops, at(1), "get", smtp, 200), newEvent(jane, at(2), "list", ref("pods", "shop", ""), 200), newEvent(ops, at(3), "get", smtp, 200))
	since, until := "--since="+at(1).Format(time.RFC3339), "--until="+at(3).Format(time.RFC3339)
	_, err := offline(t, log, "jane", "--strict", since)
	assert.ErrorContains(t, err, "incomplete")
	_, err = offline(t, log, "jane", "--strict", since, until)
	assert.NoError(t, err)
	out, _ := offline(t, log+logOf(t, newEvent(jane, at(4), "get", smtp, 200)), "jane", since, until)
	assert.Regexp(t, `\ACHECK\n- +user/jane .*has requests after --until\n`, out)
}

func TestOthersSecretsAreSpooled(t *testing.T) {
	var s script
	s.send(jane, "get", smtp, 200, "")
	s.send(ops, "update", smtp, 200, "")
	for i := range 2 * maxRecent {
		s.send(ops, "update", secretRef("shop", fmt.Sprint("s", i)), 200, "")
	}
	c := NewCollector(Subject{User: "jane"}, time.Time{}, time.Time{})
	defer c.Close()
	feed(t, c, s)
	assert.Less(t, len(c.everyone.recent), maxRecent)
	rows, _, err := c.Rows(nil, own, "")
	require.NoError(t, err)
	require.Len(t, rows, 1)
	assert.Equal(t, Written, rows[0].State)
	assert.Len(t, c.histories, 1)

	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "absent"))
	c = NewCollector(Subject{User: "jane"}, time.Time{}, time.Time{})
	feed(t, c, s)
	inMemory, _, err := c.Rows(nil, own, "")
	require.NoError(t, err)
	assert.Equal(t, rows, inMemory)
}

func feed(t *testing.T, c *Collector, s script) {
	merger := audit.NewMerger(c)
	for _, e := range s {
		merger.Add(e, "")
	}
	require.NoError(t, merger.Flush())
}
