package plugin

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// holding is a server whose credential is of an origin, with findings, and lets everybody mint.
func holding(t *testing.T, origin string, findings ...string) *server {
	s := newServer(t)
	c := credential()
	at := at(0)
	c.Status.Password = v1alpha1.PasswordStatus{Origin: origin, Revision: 6, At: &at}
	c.Status.Findings = nil
	for _, f := range findings {
		c.Status.Findings = append(c.Status.Findings, v1alpha1.Finding{Type: f})
	}
	s.answers["GET "+app] = sends(200, c)
	s.answers["POST "+app+"/mint"] = sends(201, minted())
	return s
}

// mints are the mints that were asked for and were no dry run.
func (s *server) mints() []asked {
	var all []asked
	for _, r := range s.requests() {
		if r.method == http.MethodPost && r.query.Get("dryRun") == "" {
			all = append(all, r)
		}
	}
	return all
}

func TestAScriptMintsWithoutBeingAskedWhereNobodyCanBeUsingThePassword(t *testing.T) {
	f := func(origin string, findings ...string) {
		t.Helper()
		s := holding(t, origin, findings...)
		r := s.command(t, "mint", "postgres-orders.app")
		assert.Equal(t, exitOK, r.code, r.err)
		assert.Equal(t, made+"\n", r.out)
		require.Len(t, s.mints(), 1)
		assert.Contains(t, s.mints()[0].body, `"spec":{"preconditions":{"id":"id-6","uid":"uid-1"}}`, "what was read is what is replaced")
	}
	f("NotIssued")
	f("Revoked")
	f("NotIssued", "Unattributed")
}

func TestAScriptThatWouldLockClientsOutIsRefusedUnlessItsFlagsSayWhatItReplaces(t *testing.T) {
	refused := func(origin string, findings ...string) {
		t.Helper()
		s := holding(t, origin, findings...)
		r := s.command(t, "mint", "postgres-orders.app")
		assert.Equal(t, exitUsage, r.code)
		assert.Empty(t, r.out)
		assert.Contains(t, r.err, "pass --yes")
		assert.Contains(t, r.err, "locked out")
		assert.Contains(t, r.err, origin)
		assert.Empty(t, s.mints())
	}
	refused("Minted")
	refused("Migrated")
	refused("Unknown")
	refused("NotIssued", "OutOfBand")
	refused("Revoked", "Restored")
	refused("NotIssued", "BrokenLedger")
}

func TestWhoeverMayNotMintIsToldSoAndNotAsked(t *testing.T) {
	s := holding(t, "Minted")
	s.answers["POST "+app+"/mint"] = refuses(apierrors.NewForbidden(v1alpha1.Resource("credentials"), "postgres-orders.app", errors.New("no rule")))
	r := s.command(t, "mint", "postgres-orders.app")
	assert.Equal(t, exitRefused, r.code)
	assert.Contains(t, r.err, "--subresource=mint")
	assert.Empty(t, s.mints())
}

func TestWhoeverMayMintAndNotReadSaysThatItMayReplaceAPassword(t *testing.T) {
	s := holding(t, "NotIssued")
	s.answers["GET "+app] = refuses(apierrors.NewForbidden(v1alpha1.Resource("credentials"), "postgres-orders.app", errors.New("no rule")))
	assert.Equal(t, exitUsage, s.command(t, "mint", "postgres-orders.app").code)
	assert.Empty(t, s.mints())
	assert.Equal(t, exitOK, s.command(t, "mint", "postgres-orders.app", "--yes").code)
	assert.Len(t, s.mints(), 1)
}

func TestOnATerminalTheQuestionSaysWhatBreaksAndTheAnswerHoldsForWhatWasShown(t *testing.T) {
	f := func(answer string, confirmed bool) {
		t.Helper()
		s := holding(t, "Minted")
		r := s.onTerminal(t, terminal{in: strings.NewReader(answer), interactive: true}, "mint", "postgres-orders.app")
		assert.Contains(t, r.err, "The current password (Minted, 0s ago) may be in use. Clients that use it are locked out once the engine has applied a new one.\n"+
			"Mint a new password for postgres-orders.app in tenant-acme? [y/N] ")
		if confirmed {
			assert.Equal(t, made+"\n", r.out)
			require.Len(t, s.mints(), 1)
			assert.Contains(t, s.mints()[0].body, `{"id":"id-6","uid":"uid-1"}`)
		} else {
			assert.Equal(t, exitOther, r.code)
			assert.Empty(t, r.out)
			assert.Empty(t, s.mints())
		}
	}
	f("y\n", true)
	f("\n", false)
	f("", false)
}

func TestAMintSaysOfThePasswordBeforeWhatIsTrue(t *testing.T) {
	const none, one = "It works once", "The old one stops working"
	f := func(origin, says, not string, arguments ...string) {
		t.Helper()
		s := holding(t, origin)
		if origin == "" {
			s.answers["GET "+app] = refuses(apierrors.NewNotFound(v1alpha1.Resource("credentials"), "postgres-orders.app"))
		}
		r := s.command(t, append([]string{"mint", "postgres-orders.app"}, arguments...)...)
		assert.Equal(t, exitOK, r.code, r.err)
		assert.Contains(t, r.err, says, "%s %v", origin, arguments)
		assert.NotContains(t, r.err, not, "%s %v", origin, arguments)
	}
	f("NotIssued", none, one)
	f("NotIssued", none, one, "--if-origin=NotIssued")
	f("", one, none, "--if-revision=0") // no account Secret
	f("Revoked", one, none)
	f("Minted", one, none, "--if-origin=Minted")
	f("NotIssued", one, none, "--yes") // nothing was read
}

// seeded is a server on which an account is seeded after the first read.
func seeded(t *testing.T, then string) *server {
	s := holding(t, then)
	s.answers["GET "+app] = inTurn(refuses(apierrors.NewNotFound(v1alpha1.Resource("credentials"), "postgres-orders.app")), s.answers["GET "+app])
	return s
}

func TestAFirstMintOutlastsTheSeedingOfTheAccountAndNothingElse(t *testing.T) {
	for _, more := range [][]string{nil, {"--if-origin=NotIssued"}} {
		s := seeded(t, "NotIssued")
		r := s.command(t, append([]string{"mint", "postgres-orders.app"}, more...)...)
		assert.Equal(t, exitOK, r.code, r.err)
		require.Len(t, s.mints(), 1)
		assert.Contains(t, s.mints()[0].body, `"id":"id-6"`)

		s = seeded(t, "Minted")
		r = s.command(t, append([]string{"mint", "postgres-orders.app"}, more...)...)
		assert.NotEqual(t, exitOK, r.code)
		assert.Empty(t, r.out)
		assert.Contains(t, r.err, "Minted")
		assert.Empty(t, s.mints())
	}
}

func TestAConflictIsNotRepeatedForeverNorWhereSomebodySaidWhatToReplace(t *testing.T) {
	f := func(want int, args ...string) {
		t.Helper()
		s := holding(t, "NotIssued")
		s.answers["POST "+app+"/mint"] = refuses(apierrors.NewConflict(v1alpha1.Resource("credentials"), "postgres-orders.app", errors.New("id")))
		r := s.command(t, append([]string{"mint", "postgres-orders.app"}, args...)...)
		assert.Equal(t, exitConflict, r.code)
		assert.Contains(t, r.err, "Nothing was changed")
		assert.Len(t, s.mints(), want)
	}
	f(firstMints)
	f(1, "--yes")
	f(1, "--if-id=id-6")
	f(1, "--if-id=id-6", "--if-origin=NotIssued")
}

func TestAnOriginThatIsAnotherIsAConflictAndNothingIsAsked(t *testing.T) {
	f := func(origin, wanted string) {
		t.Helper()
		s := holding(t, origin)
		r := s.command(t, "mint", "postgres-orders.app", "--yes", "--if-origin", wanted)
		assert.Equal(t, exitConflict, r.code)
		assert.Contains(t, r.err, "is "+origin+", not "+wanted)
		assert.Empty(t, s.mints())
	}
	f("Minted", "NotIssued")
	f("NotIssued", "Minted")
	f("Revoked", "NotIssued")

	s := newServer(t)
	s.answers["GET "+app] = refuses(apierrors.NewNotFound(v1alpha1.Resource("credentials"), "postgres-orders.app"))
	assert.Equal(t, exitNotFound, s.command(t, "mint", "postgres-orders.app", "--if-origin=Minted").code)
	assert.Empty(t, s.mints())
}

func TestAnOriginIsHeldByTheRecordThatWasReadEvenWhereNoneCanBeRead(t *testing.T) {
	s := holding(t, "NotIssued")
	c := credential()
	c.Status = v1alpha1.CredentialStatus{Password: v1alpha1.PasswordStatus{Origin: "NotIssued"}, Findings: []v1alpha1.Finding{{Type: "BrokenLedger"}}}
	s.answers["GET "+app] = sends(200, c)
	assert.Equal(t, exitOK, s.command(t, "mint", "postgres-orders.app", "--if-origin=NotIssued").code)
	assert.Contains(t, s.mints()[0].body, `{"preconditions":{"resourceVersion":"700","uid":"uid-1"}}`)
}

func TestFlagsOfAMintThatCannotStandTogetherAreToldBeforeAnythingIsAsked(t *testing.T) {
	s := newServer(t)
	f := func(want string, args ...string) {
		t.Helper()
		r := s.command(t, append([]string{"mint", "x", "--yes"}, args...)...)
		assert.Equal(t, exitUsage, r.code, args)
		assert.Empty(t, r.out)
		assert.Contains(t, r.err, want)
	}
	f("--output must be", "-o", "yaml")
	f("./-", "--to-file=-")
	f("requires --host", "-o", "uri")
	f("requires --host", "-o", "netrc")
	f("only", "--host", "h")
	f("only", "-o", "json", "--database", "d")
	f("only", "-o", "netrc", "--host", "h", "--port", "1")
	f("must be HOST", "-o", "uri", "--host", "a@b")
	f("must be HOST", "-o", "netrc", "--host", "a login b")
	f("URI scheme", "-o", "uri", "--host", "h", "--scheme", "a/b")
	f("variable", "-o", "env", "--env-prefix", "1X")
	f("variable", "-o", "env", "--env-prefix", "X;rm ")
	f("control characters", "-o", "pgpass", "--database", "a\nb")
	f("no quoting", "-o", "dotenv", "--database", "a b")
	f("different ports", "-o", "uri", "--host", "h:1", "--port", "2")
	for _, host := range []string{"db:", ":5432", "db:pg", "db:0", "db:65536", "a:b:c", "[::1", "postgres://db", "fe80::1%a b"} {
		f("must be HOST", "-o", "uri", "--host", host)
	}
	f("invalid argument", "-o", "uri", "--host", "h", "--port", "65536")
	f("--to-file must not be empty", "--to-file=")
	f("--if-origin", "--if-origin=Issued")
	f("--if-origin", "--if-origin=")
	f("--to-kms", "--to-kms=")
	f("--to-kms", "--to-kms=kms.kms:9999")
	f("--to-kms", "--to-kms=ftp://kms.kms/tenant-acme")
	f("--to-kms", "--to-kms=kms.kms/tenant-acme", "--to-file=password")
	f("--kms-credentials", "--kms-credentials="+t.TempDir())
	f("tls.crt", "--to-kms=kms.kms/tenant-acme", "--kms-credentials="+t.TempDir())
	assert.Empty(t, s.requests())
}

func TestAPasswordInAFileIsItsOwnersAloneAndNowhereElse(t *testing.T) {
	s := holding(t, "NotIssued")
	file := filepath.Join(t.TempDir(), "password")
	r := s.command(t, "mint", "postgres-orders.app", "--to-file", file)
	assert.Equal(t, exitOK, r.code, r.err)
	assert.Empty(t, r.out)
	assert.NotContains(t, r.err, made)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, made, string(text), "a Secret made from the file would hold a line break, too")
	assert.Contains(t, r.err, "written to "+file)
	assert.NotContains(t, r.err, "shown")
	info, err := os.Stat(file)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), info.Mode())
}

func TestAFileThatCannotBeMadeFailsBeforeAnythingIsAskedAndStaysAsItIs(t *testing.T) {
	folder := t.TempDir()
	target := filepath.Join(folder, "target")
	require.NoError(t, os.WriteFile(target, []byte("theirs"), 0o644))
	link := filepath.Join(folder, "link")
	require.NoError(t, os.Symlink(filepath.Join(folder, "nowhere"), link))
	f := func(want, file string) {
		t.Helper()
		s := holding(t, "NotIssued")
		r := s.command(t, "mint", "postgres-orders.app", "--yes", "--to-file", file)
		assert.Equal(t, exitOther, r.code)
		assert.Contains(t, r.err, want)
		assert.Empty(t, s.requests())
	}
	f("already exists", target)
	f("already exists", link)
	f("already exists", folder)
	f("no such file or directory", filepath.Join(folder, "no", "file"))
	text, err := os.ReadFile(target)
	require.NoError(t, err)
	assert.Equal(t, "theirs", string(text))
	assert.NoFileExists(t, filepath.Join(folder, "nowhere"))
}

func TestAMintThatFailsLeavesNoFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	f := func(answer http.HandlerFunc, args ...string) {
		t.Helper()
		s := holding(t, "Minted")
		s.answers["POST "+app+"/mint"] = answer
		s.command(t, append([]string{"mint", "postgres-orders.app", "--to-file", file}, args...)...)
		assert.NoFileExists(t, file)
	}
	f(refuses(apierrors.NewServiceUnavailable("no")), "--yes")
	f(sends(201, made), "--yes")
	f(sends(201, without(minted(), "password")), "--yes")
	f(sends(201, minted())) // nobody to ask
	f(sends(201, without(minted(), "password", "id")), "--dry-run=server")
}

func TestAtNoLevelIsAPasswordOrATokenTold(t *testing.T) {
	s := holding(t, "Minted")
	for _, level := range []string{"-v=10", "--v=99", "-v=6", "-v9"} {
		for _, args := range [][]string{
			{"mint", "postgres-orders.app", "--yes"}, {"mint", "postgres-orders.app", "--yes", "-o", "pgpass"},
			{"mint", "postgres-orders.app", "--yes", "--to-file", filepath.Join(t.TempDir(), "f")},
		} {
			r := s.command(t, append(args, level)...)
			require.Equal(t, exitOK, r.code, r.err)
			assert.NotContains(t, r.err, "Zq8w")
			assert.NotContains(t, r.err, "Bearer")
			assert.Contains(t, r.err, "POST "+s.URL+app+"/mint?fieldValidation=Strict: 201 Created in ")
		}
	}
	assert.NotContains(t, s.command(t, "mint", "postgres-orders.app", "--yes", "-v=5").err, "POST")
}

func TestTheAnswerAsJSONHasAllThatAScriptNeeds(t *testing.T) {
	s := holding(t, "NotIssued")
	r := s.command(t, "mint", "postgres-orders.app", "-o", "json")
	var got map[string]any
	require.NoError(t, json.Unmarshal([]byte(r.out), &got))
	assert.Equal(t, map[string]any{
		"namespace": "tenant-acme", "name": "postgres-orders.app", "username": "app", "password": made, "id": id, "revision": float64(4),
		"at": "2026-08-21T11:59:58.123456Z",
	}, got)
}

func TestNoPasswordIsMadeThatNobodyCouldRead(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	require.NoError(t, err)
	defer null.Close()
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	require.NoError(t, err)
	defer file.Close()
	closed := newTerminal(null, null, file, os.Getenv)
	assert.False(t, newTerminal(null, file, file, os.Getenv).nowhere)
	s := newServer(t)
	s.answers["POST "+app+"/mint"] = sends(201, minted())
	r := s.onTerminal(t, closed, "mint", "postgres-orders.app", "--yes")
	assert.Equal(t, exitUsage, r.code)
	assert.Contains(t, r.err, "would be lost")
	assert.Empty(t, s.requests())
	r = s.onTerminal(t, closed, "mint", "postgres-orders.app", "--yes", "--to-file", filepath.Join(t.TempDir(), "password"))
	assert.Equal(t, exitOK, r.code, r.err)
	assert.NotEmpty(t, s.requests())
}

func TestNoPasswordGoesToATerminalWhereNobodyCanPressAKey(t *testing.T) {
	s := holding(t, "NotIssued")
	r := s.onTerminal(t, terminal{in: strings.NewReader(""), screen: &screen{}}, "mint", "postgres-orders.app", "--yes")
	assert.Equal(t, exitUsage, r.code)
	assert.Empty(t, s.requests())
}
