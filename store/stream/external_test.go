package stream

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// external are the options of a stream on a server that others may kill.
func external(t *testing.T) (*natsserver.Server, Options) {
	t.Helper()
	n, o := natsserver.Start(t), testOptions(t)
	o.URL = n.URL()
	return n, o
}

func TestPublishingFailsWhileTheExternalServerIsDownAndAllResumesWhenItIsBack(t *testing.T) {
	t.Parallel()
	n, o := external(t)
	s := open(t, o)
	got := consumeAll(t, s, ProjectorEvents)
	require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
	receive(t, got)
	n.Kill()
	require.Error(t, s.Publish(t.Context(), mints(1, 3)))
	require.NoError(t, n.Restart(t.Context()))
	wait.True(t, func() bool { return s.Publish(t.Context(), mints(1, 3)) == nil })
	for wanted := auditlog.Identities(mints(1, 3)); len(wanted) > 0; { // the first may come again: its acknowledgement was not synced
		id := identity(receive(t, got).Event)
		wanted = slices.DeleteFunc(wanted, func(w string) bool { return w == id })
	}
}

func TestAnExternalServerWithoutOurStreamsGetsThemAgain(t *testing.T) {
	t.Parallel()
	n, o := external(t)
	s := open(t, o)
	got := consumeAll(t, s, ProjectorEvents)
	require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
	receive(t, got)
	n.Kill()
	require.NoError(t, os.RemoveAll(n.Streams()))
	require.NoError(t, n.Restart(t.Context()))
	wait.True(t, func() bool { return s.Publish(t.Context(), mints(1, 2)) == nil })
	assert.Equal(t, identity(mintEvent(1, 201)), identity(receive(t, got).Event))
	_, err := s.Evidence().Put(t.Context(), "ab", []byte("1"), 0)
	assert.NoError(t, err)
}

func TestAServerThatLostWhatItHadAcknowledgedInAPowerCutIsReportedAndTakesItAgain(t *testing.T) {
	t.Parallel()
	n, o := external(t)
	s := open(t, o)
	publish := func(from, to int) {
		t.Helper()
		wait.True(t, func() bool { return s.Publish(t.Context(), mints(from, to)) == nil })
	}
	reported := func() float64 { return testutil.ToFloat64(s.metrics.recreated.WithLabelValues(streamNames[events])) }
	files, synced := n.Streams(), t.TempDir()
	publish(0, 5)
	n.Kill()
	require.NoError(t, os.CopyFS(synced, os.DirFS(files)))
	require.NoError(t, n.Restart(t.Context()))
	publish(5, 10)
	require.NoError(t, s.ensure(t.Context()))
	assert.Zero(t, reported(), "nothing is lost by a kill")
	n.Kill()
	require.NoError(t, os.RemoveAll(files))
	require.NoError(t, os.CopyFS(files, os.DirFS(synced)))
	require.NoError(t, n.Restart(t.Context()))
	publish(10, 12)
	publish(12, 14)
	require.NoError(t, s.ensure(t.Context()))
	assert.Equal(t, 1.0, reported())
	publish(0, 10) // as ingest does that reads its files from the beginning
	assert.ElementsMatch(t, auditlog.Identities(mints(0, 14)), auditlog.Identities(drain(t, s, ProjectorEvents)))
}

func TestAServerThatRefusesAKeyForAWhileIsConnectedToAgainAndMeanwhileNamed(t *testing.T) {
	t.Parallel()
	const right = "authorization { user: mintlog, password: right }"
	server := natsserver.Start(t, right)
	reload := func(authorization string) {
		require.NoError(t, server.Configure(authorization))
		require.NoError(t, syscall.Kill(server.PID(), syscall.SIGHUP))
	}
	o := testOptions(t)
	o.URL = "nats://mintlog:right@" + server.Address
	s := open(t, o)
	got := consumeAll(t, s, ProjectorEvents)
	reload("authorization { user: mintlog, password: wrong }")
	wait.True(t, func() bool { return errors.Is(s.Publish(t.Context(), mints(0, 1)), nats.ErrAuthorization) })
	time.Sleep(3 * time.Second) // it is refused a few times, the same way
	require.ErrorIs(t, s.Publish(t.Context(), mints(0, 1)), nats.ErrAuthorization)
	reload(right)
	wait.True(t, func() bool { return s.Publish(t.Context(), mints(0, 1)) == nil })
	receive(t, got)
}

func TestAnExternalServerThatIsNotThereIsAnError(t *testing.T) {
	o := testOptions(t)
	o.URL = "nats://127.0.0.1:1"
	_, err := Open(t.Context(), o)
	assert.ErrorIs(t, err, nats.ErrNoServers)
}

func TestAServerThatTakesShortMessagesOnlyIsRefusedWithWhatToSet(t *testing.T) {
	t.Parallel()
	o := testOptions(t)
	o.URL = natsserver.Start(t, "max_payload: 100000").URL()
	_, err := Open(t.Context(), o)
	assert.ErrorContains(t, err, "max_payload")
}

// directoryOfChild makes the test binary a process that publishes until it is killed.
const directoryOfChild = "MINTLOG_TEST_STREAM_DIRECTORY"

// TestMain runs the tests, or the child of one of them.
func TestMain(m *testing.M) {
	if directory := os.Getenv(directoryOfChild); directory != "" {
		publishUntilKilled(directory)
	}
	suite.Main(m, 4)
}

// publishUntilKilled prints the number of each event whose publish was acknowledged.
func publishUntilKilled(directory string) {
	background := context.Background()
	s, err := Open(background, Options{Directory: directory})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for i := 0; ; i += 10 {
		if err := s.Publish(background, mints(i, i+10)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		fmt.Println(i + 10)
	}
}

func TestWhatWasAcknowledgedSurvivesTheKillingOfItsProcess(t *testing.T) {
	t.Parallel()
	o := testOptions(t)
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), directoryOfChild+"="+o.Directory)
	child.Stderr = os.Stderr
	output, err := child.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, child.Start())
	published := 0
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		require.NoError(t, json.Unmarshal(lines.Bytes(), &published))
		if published == 300 {
			require.NoError(t, child.Process.Kill())
		}
	}
	require.Error(t, child.Wait())
	require.GreaterOrEqual(t, published, 300)

	s := open(t, o)
	got := auditlog.Identities(drain(t, s, ProjectorEvents))
	require.GreaterOrEqual(t, len(got), published)
	assert.Equal(t, auditlog.Identities(mints(0, published)), got[:published])
	require.NoError(t, s.Publish(t.Context(), mints(published, published+10)))
}

func TestAPartThatStartsAfterItsServerStartedAgainMissesNothing(t *testing.T) {
	t.Parallel()
	n, o := external(t)
	open(t, o)
	n.Kill()
	require.NoError(t, n.Restart(t.Context()))
	s := open(t, reopened(o))
	require.NoError(t, s.ensure(t.Context()))
	assert.Zero(t, testutil.ToFloat64(s.metrics.recreated.WithLabelValues(string(ProjectorEvents))))
}
