package engines_test

import (
	"context"
	"crypto/rand"
	"io"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// running are the engines that tests share, each started by the first that needs it.
var running = struct {
	postgresql func() *engines.PostgreSQL
	mariadb    func() *engines.MariaDB
	clickhouse func() *engines.ClickHouse
	redis      func() *engines.Redis
	nginx      func() *engines.Nginx
}{
	share(engines.StartPostgreSQL), share(engines.StartMariaDB), share(engines.StartClickHouse), share(engines.StartRedis), share(startGallery),
}

func share[E engines.Engine](start func(context.Context, io.Writer) (E, error)) func() E {
	return suite.Share(func(ctx context.Context) (E, error) { return start(ctx, os.Stderr) })
}

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	postgres.Need(need.Package)
	for program, debianPackage := range map[string]string{
		"clickhouse-server": "clickhouse-server", "mariadbd": "mariadb-server-core", "mariadb": "mariadb-client-core",
		"nginx": "nginx", "redis-server": "redis-server",
	} {
		need.SystemProgram(need.Package, debianPackage, program)
	}
	suite.Main(m, 6) // the parallel tests mostly wait for a quiet period
}

func startGallery(ctx context.Context, progress io.Writer) (*engines.Nginx, error) {
	server, err := os.ReadFile(kinds + "gallery/chart/files/site.conf")
	if err != nil {
		return nil, err
	}
	compose, err := os.ReadFile(kinds + "gallery/chart/files/compose.sh")
	if err != nil {
		return nil, err
	}
	return engines.StartNginx(ctx, progress, engines.Site{Server: string(server), Compose: string(compose)})
}

// kinds is where the manifests are that page and tests share.
const kinds = "../../../deploy/kinds/"

func TestMariaDBLetsInWhoHasTheNewestPasswordAlone(t *testing.T) {
	proof{
		engine: running.mariadb(), format: "mysql-native", username: "Report.Reader",
		shape: regexp.MustCompile(`^\*[0-9A-F]{40}\z`), verifier: true,
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a hashed newline": aHashedNewline, "lower case": lowerCase,
			"no asterisk": theFirstCutOff, "a digit too few": theLastCutOff, "the hash of the stored form": twice,
			"no hash": func(format.Formatter) format.Formatter { plain, _ := format.Built("plaintext"); return plain },
		},
	}.run(t)
}

func TestAUserOfMariaDBThatRefersToNoSecretIsLocked(t *testing.T) {
	mariadb := running.mariadb()
	require.NoError(t, mariadb.Lock(t.Context(), "locked"))
	for _, password := range []string{"", "any"} {
		require.ErrorIs(t, mariadb.Login(t.Context(), "locked", password), engines.ErrRefused)
	}
}

func TestClickHouseLetsInWhoHasTheNewestPasswordAlone(t *testing.T) {
	proof{
		engine: running.clickhouse(), format: "sha256", username: "report-reader",
		shape: regexp.MustCompile(`^[0-9a-f]{64}\z`), verifier: true,
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a hashed newline": aHashedNewline, "upper case": upperCase,
			"a digit too few": theLastCutOff, "the hash of the stored form": twice,
		},
	}.run(t)
}

func TestRedisLetsInWhoHasTheNewestPasswordAlone(t *testing.T) {
	proof{
		engine: running.redis(), format: "plaintext", username: "default",
		shape: regexp.MustCompile(`^[A-Za-z0-9]{32}\z`),
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a character too few": theLastCutOff, "another case": upperCase,
			"a hash": func(format.Formatter) format.Formatter { sha256, _ := format.Built("sha256"); return sha256 },
		},
	}.run(t)
}

func TestNginxLetsInWhoHasTheNewestPasswordAloneWithAPR1(t *testing.T) {
	proof{
		engine: running.nginx(), format: "apr1", username: "Report.Reader",
		shape: regexp.MustCompile(`^\$apr1\$[./0-9A-Za-z]{8}\$[./0-9A-Za-z]{22}\z`), salted: true, verifier: true,
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a hashed newline": aHashedNewline, "the same salt": sameSalt,
			"the magic of crypt": replaced("$apr1$", "$1$"), "another salt than was hashed": of(func(stored string) string {
				return stored[:6] + "abcdefgh" + stored[14:]
			}), "no magic": replaced("$apr1$", ""), "the hash of the stored form": twice,
		},
	}.run(t)
}

// Debian's nginx asks crypt(3), which here is libxcrypt's and knows bcrypt under all three of its names.
func TestNginxLetsInWhoHasTheNewestPasswordAloneWithBcrypt(t *testing.T) {
	proof{
		engine: running.nginx(), format: "bcrypt", username: "Report.Reader",
		shape: regexp.MustCompile(`^\$2a\$10\$[./0-9A-Za-z]{53}\z`), salted: true, verifier: true,
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a hashed newline": aHashedNewline,
			"another cost than was hashed": replaced("$10$", "$09$"), "the last character cut off": theLastCutOff,
		},
	}.run(t)
}

func TestAVisitorWhoseSecretIsGoneIsNotLetIn(t *testing.T) {
	nginx := running.nginx()
	formatter, ok := format.Built("apr1")
	require.True(t, ok)
	for _, username := range []string{"app", "other"} {
		stored, err := formatter.Format(rand.Reader, username, "right")
		require.NoError(t, err)
		require.NoError(t, nginx.Apply(t.Context(), username, string(stored)))
	}
	require.NoError(t, nginx.Login(t.Context(), "app", "right"))
	require.NoError(t, nginx.Apply(t.Context(), "app", ""), "an empty Secret")
	for _, password := range []string{"", "right"} {
		require.ErrorIs(t, nginx.Login(t.Context(), "app", password), engines.ErrRefused)
	}
	require.NoError(t, nginx.Login(t.Context(), "other", "right"), "another")
	require.NoError(t, nginx.Mount(t.Context(), nil))
	require.ErrorIs(t, nginx.Login(t.Context(), "other", "right"), engines.ErrRefused)
}
