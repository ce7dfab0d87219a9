package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/commandline"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var (
	program           = commandline.Program(command)
	said, output, run = program.Said, program.Output, program.Run
	fileWith          = commandline.FileWith
)

// What a single flag takes TestEveryFlagOfEveryPartRefusesAWrongValueAndIsNamed holds.
func TestWhatIsMissingOrCannotStandTogetherIsNamedWithWhatToDo(t *testing.T) {
	t.Setenv("MINTLOG_VICTORIALOGS", "")
	t.Setenv("KUBECONFIG", "/no/such/file")
	f := func(names string, line string) {
		t.Helper()
		require.ErrorContains(t, run(t, strings.Fields(line)...), names, line)
	}
	file := fileWith(t, "")
	tls := " --tls-cert-file=" + file + " --tls-private-key-file=" + file
	const archive = " --victorialogs=http://127.0.0.1:1"
	f("--tls-cert-file", "mint")
	f("--nats", "mint --attribution=strict"+tls)
	f("--audit-log", "ingest --nats=nats://127.0.0.1:1")
	f("--nats", "ingest --audit-log=x")
	f("--nats", "project")
	f("--nats", "archive")
	f("--nats", "streams")
	f("--nats-nkey-file", "project --nats=nats://127.0.0.1:1 --nats-credentials="+file+" --nats-nkey-file="+file)
	f("--client-ca-file", "ingest webhook --nats=nats://127.0.0.1:1"+tls)
	f("--tls-cert-file", "ingest webhook --nats=nats://127.0.0.1:1 --client-ca-file="+file)
	f("must not be combined with an audit source", "all --no-audit-log --audit-log=audit.log --state="+t.TempDir()+tls)
	f("--attribution=strict: requires --audit-log", "all --no-audit-log --attribution=strict --state="+t.TempDir()+tls)
	f("must be the only audit source", "all --cloudwatch-cluster=shop --audit-log=audit.log --state="+t.TempDir()+tls)
	f("--cluster-ca-file is required", "ingest cloudwatch --cluster=shop")
	f("--audit-log or --webhook-client-ca-file", "all --state="+t.TempDir()+tls)
	f("--webhook-client-ca-file", "all --audit-log=x --webhook-address=127.0.0.1:0 --state="+t.TempDir()+tls)
	f("--audit-log", "all --attribution=strict --webhook-client-ca-file="+file+" --state="+t.TempDir()+tls)
	f("--public-key", "verify --export=x --public-key=x")
	f("--public-key", "verify --export=x")
	f("--repair", "verify --export=x --repair")
	f("--victorialogs", "replay --since=1h")
	f("--since", "replay --since=1h --until=2h"+archive)
	f("kubectl port-forward", "who")
	f("--since", "who --since=1h --until=2h"+archive)
	f("--by", "who --by="+archive)
	f("postgres-orders.app", "who a b"+archive)
	f("postgres-orders.app", "who a/b"+archive)
	f("--kms", "who a --kms"+archive)
	f("--rotate", "migrate finish --rotate=root")
	f("--credential", "doctor --credential=acme/app?dryRun=")
	f("--apiserver", "doctor --apiserver=http://10.0.0.11")
	f("name the namespaces", "enroll")
	f("name the namespaces", "unenroll")
	f("give --kubeconfig or set KUBECONFIG", "enrolled")
	f("give --kubeconfig or set KUBECONFIG", "gaps")
	f("give --kubeconfig, or run this command in a pod", "certificates --serving=tls=mint")
	f(`unknown command "chekc"`, "definitions chekc wiki.yaml")
	f(`unknown command "tcsh"`, "completion tcsh")
	f(`no help about "definitions chekc"`, "help definitions chekc")
	f("unknown command", "al")
}

func TestHelpShowsNoPasswordOfTheArchive(t *testing.T) {
	t.Setenv("MINTLOG_VICTORIALOGS", "http://sre:hunter2@victoria-logs:9428")
	for _, name := range []string{"who", "verify", "replay", "archive", "all", "doctor"} {
		help, err := output(t, name, "--help")
		require.NoError(t, err)
		assert.Contains(t, help, "--victorialogs")
		assert.NotContains(t, help, "hunter2", name)
	}
}

func TestAURLThatIsWrongIsNotQuotedForAPasswordMayStandInIt(t *testing.T) {
	for _, given := range []string{"ftp://sre:hunter2@x", "sre:hunter2@x:9428", "http://sre:hunter2@x y", "nats://sre:hunter2@x y"} {
		for _, arguments := range [][]string{
			{"who", "--victorialogs=" + given}, {"archive", "--metrics-address=", "--nats=nats://127.0.0.1:1", "--victorialogs=" + given},
			{"doctor", "--apiserver=x:" + given}, {"project", "--metrics-address=", "--nats=http:" + given},
		} {
			err := run(t, arguments...)
			require.Error(t, err, "%v", arguments)
			assert.NotContains(t, err.Error(), "hunter2", "%v", arguments)
		}
	}
}

func TestEveryCommandAndFlagSaysWhatItIsFor(t *testing.T) {
	for _, c := range command().Commands() {
		assert.NotEmpty(t, c.Short, c.Name())
		c.Flags().VisitAll(func(flag *pflag.Flag) {
			assert.NotEmpty(t, flag.Usage, "%s --%s", c.Name(), flag.Name)
		})
	}
}

func TestAllTakesTheFlagsOfEveryPart(t *testing.T) {
	all, _, err := command().Find([]string{"all"})
	require.NoError(t, err)
	for _, c := range command().Commands() {
		if c.Flags().Lookup("metrics-address") == nil || c.Name() == "kms" || c.Name() == "page" || c.Name() == "stream-server" || c.Name() == "applier" {
			continue // it is no part: it does its work and ends; or it runs by itself always
		}
		c.Flags().VisitAll(func(flag *pflag.Flag) {
			assert.True(t, all.Flags().Lookup(flag.Name) != nil, "--%s of %s", flag.Name, c.Name())
		})
	}
}

func TestTheVersionIsPrinted(t *testing.T) {
	out, err := output(t, "version")
	require.NoError(t, err)
	assert.True(t, strings.HasPrefix(out, "mintlog "))
}

func TestVersionFlagPrintsTheVersion(t *testing.T) {
	out, err := output(t, "--version")
	require.NoError(t, err)
	assert.Equal(t, "mintlog version "+version.Number()+"\n", out)
}

func TestIngestAloneCreatesTheStreams(t *testing.T) {
	for size, flags := range map[int64][]string{stream.DefaultMaxBytes: nil, 4096: {"--stream-max-bytes=4096"}} {
		t.Run(fmt.Sprint(flags), func(t *testing.T) {
			t.Parallel()
			url, state := natsserver.Start(t).URL(), t.TempDir()
			program.RunUntilCleanup(t, slices.Concat([]string{"ingest", "--metrics-address=", "--nats=" + url, "--state=" + state, "--audit-log=" + fileWith(t, "")}, flags)...)
			s, err := stream.Open(t.Context(), stream.Options{URL: url, Existing: true})
			require.NoError(t, err)
			defer s.Close()
			wait.True(t, func() bool {
				streams, consumers, err := s.Inspect(t.Context())
				return err == nil && streams[0].MaxBytes == size && !consumers[0].Missing
			})
			out, err := output(t, "gaps", "--nats="+url)
			require.NoError(t, err)
			assert.Contains(t, out, "No gaps are known.")
		})
	}
}
