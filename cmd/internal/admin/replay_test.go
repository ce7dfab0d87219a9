package admin

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// noon is a time of which VictoriaLogs takes events.
var noon = time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Second)

func openTestStream(t *testing.T, o stream.Options) *stream.Stream {
	t.Helper()
	if o.MaxBytes == 0 {
		o.MaxBytes = 64 << 20
	}
	o.EvidenceBytes = 64 << 20
	s, err := stream.Open(t.Context(), o)
	require.NoError(t, err)
	return s
}

func at(after time.Duration) string { return noon.Add(after).Format(time.RFC3339) }

func lost(from, until time.Duration) gap.Gap {
	return gap.Gap{Source: "file:audit.log", Reason: "rotated file is gone", From: noon.Add(from), Until: noon.Add(until), FoundAt: noon.Add(time.Hour)}
}

func TestAReplayClosesTheGapsThatItCoversAndSaysOfTheOthersWhyNot(t *testing.T) {
	t.Setenv("MINTLOG_VICTORIALOGS", victorialogs.Start(t).URL)
	nats := natsserver.Start(t).URL()
	s := openTestStream(t, stream.Options{URL: nats})
	defer s.Close()
	covered, silent, outside, beginless := lost(10*time.Minute, 20*time.Minute), lost(30*time.Minute, 40*time.Minute), lost(50*time.Minute, 60*time.Minute), lost(0, time.Hour)
	beginless.From, beginless.Source = time.Time{}, "file:\x1b[2Jother.log"
	for _, g := range []gap.Gap{covered, silent, outside, beginless} {
		require.NoError(t, s.RecordGap(t.Context(), g))
	}
	replay := []string{"replay", "--nats=" + nats,
		"--since=" + at(0), "--until=" + at(45*time.Minute)}
	said, err := program.Output(t, replay...)
	require.NoError(t, err)
	assert.Contains(t, said, "replayed 0 events")
	assert.Contains(t, said, "left open the gap of file:audit.log from "+at(10*time.Minute)+" until "+at(20*time.Minute)+
		": no other pipeline has events of cluster \"root-cluster\" for that time\n")

	var records []map[string]any
	for minute := range 65 {
		if minute != 35 {
			records = append(records, victorialogs.CozystackRecord(noon.Add(time.Duration(minute)*time.Minute), "get", "configmaps", "", "x"))
		}
	}
	mint := victorialogs.CozystackRecord(noon.Add(15*time.Minute+123*time.Microsecond), "create", "credentials", "mint", "postgres-orders.app")
	refused := victorialogs.CozystackRecord(noon.Add(16*time.Minute), "create", "credentials", "mint", "postgres-orders.app")
	refused["annotations"] = map[string]any{event.DecisionAnnotation: "forbid"}
	victorialogs.InsertAsCozystack(t, os.Getenv("MINTLOG_VICTORIALOGS"), append(records, mint, refused)...)

	said, err = program.Output(t, replay...)
	require.NoError(t, err)
	for _, line := range []string{
		"replayed 1 events from " + at(0) + " until " + at(45*time.Minute),
		"skipped 1 denied requests and dry runs, which change no history",
		"closed the gap of file:audit.log from " + at(10*time.Minute) + " until " + at(20*time.Minute) + ": the archive has 14 events of other pipelines around it",
		"left open the gap of file:audit.log from " + at(30*time.Minute) + " until " + at(40*time.Minute) + ": other pipelines have nothing from " +
			at(34*time.Minute) + " until " + at(36*time.Minute) + ", which is longer than --silence 1m0s",
		"left open the gap of file:audit.log from " + at(50*time.Minute) + " until " + at(60*time.Minute) + ": the range does not cover it: use --since " +
			at(49*time.Minute-5*time.Second) + " and an --until after " + at(60*time.Minute),
		`left open the gap of "file:\x1b[2Jother.log" until ` + at(60*time.Minute) + ": its start is unknown: pass --nothing-before if nothing is missing before --since",
	} {
		assert.Contains(t, said, line+"\n")
	}
	said, err = program.Output(t, append(replay, "--silence=2m")...)
	require.NoError(t, err)
	assert.Equal(t, 1, strings.Count(said, "closed the gap of"))

	messages, err := s.Fetch(t.Context(), stream.ProjectorEvents, 1, time.Minute)
	require.NoError(t, err)
	require.Len(t, messages, 1)
	more, err := s.Fetch(t.Context(), stream.ProjectorEvents, 1, time.Minute)
	require.NoError(t, err)
	require.Len(t, more, 1, "each replay delivers the event")
	assert.Equal(t, "archive", messages[0].Event.Source)
	assert.Equal(t, noon.Add(15*time.Minute+123*time.Microsecond), messages[0].Event.RequestReceivedTimestamp)

	listed := listGaps(t, s)
	lines := strings.Split(strings.TrimSpace(listed), "\n")
	require.Len(t, lines, 9)
	assert.Regexp(t, `^STATE +SOURCE +FROM +UNTIL +BYTES +FOUND +REASON$`, lines[0])
	assert.Equal(t, 2, strings.Count(listed, "\nClosed "))
	assert.NotContains(t, listed, "\x1b")
	assert.Contains(t, listed, "If VictoriaLogs has the missing events, this command closes 2 of the open gaps:\n  mintlog replay --since "+
		at(49*time.Minute-5*time.Second)+" --until "+at(60*time.Minute+time.Second)+" --nothing-before\n")
}

// listGaps is what mintlog gaps prints of those that a stream has.
func listGaps(t *testing.T, s *stream.Stream) string {
	t.Helper()
	gaps, err := s.Gaps(t.Context())
	require.NoError(t, err)
	var out strings.Builder
	require.NoError(t, printGaps(&out, gaps))
	return out.String()
}

func TestAGapWithoutABeginningIsClosedOnlyFromWhereTheOperatorSaysThatNothingIsMissing(t *testing.T) {
	t.Setenv("MINTLOG_VICTORIALOGS", victorialogs.Start(t).URL)
	nats := natsserver.Start(t).URL()
	s := openTestStream(t, stream.Options{URL: nats})
	defer s.Close()
	beginless := lost(0, 20*time.Minute)
	beginless.From = time.Time{}
	require.NoError(t, s.RecordGap(t.Context(), beginless))
	var records []map[string]any
	for minute := range 30 {
		records = append(records, victorialogs.CozystackRecord(noon.Add(time.Duration(minute)*time.Minute), "get", "configmaps", "", "x"))
	}
	victorialogs.InsertAsCozystack(t, os.Getenv("MINTLOG_VICTORIALOGS"), records...)
	f := func(want, since string, more ...string) {
		t.Helper()
		said, err := program.Output(t, append([]string{"replay", "--nats=" + nats,
			"--since=" + since, "--until=" + at(29*time.Minute)}, more...)...)
		require.NoError(t, err)
		require.Contains(t, said, want)
	}
	f("left open the gap of file:audit.log until "+at(20*time.Minute)+": its start is unknown", at(5*time.Minute))
	f("left open the gap of file:audit.log until "+at(20*time.Minute)+": other pipelines have nothing from ", at(-time.Hour), "--nothing-before")
	f("left open the gap of file:audit.log until "+at(20*time.Minute)+": it ends before --since", at(25*time.Minute), "--nothing-before")
	require.Contains(t, listGaps(t, s), "  mintlog replay --since TIME --until "+at(20*time.Minute+time.Second)+" --nothing-before\n")
	f("closed the gap of file:audit.log until "+at(20*time.Minute)+": the archive has ", at(5*time.Minute), "--nothing-before")
	require.NotContains(t, listGaps(t, s), "mintlog replay")
}

func TestAReplayClosesNoGapUponTheLogOfAnotherClusterOrWhereARowCannotBeRead(t *testing.T) {
	t.Setenv("MINTLOG_VICTORIALOGS", victorialogs.Start(t).URL)
	nats := natsserver.Start(t).URL()
	s := openTestStream(t, stream.Options{URL: nats})
	defer s.Close()
	require.NoError(t, s.RecordGap(t.Context(), lost(10*time.Minute, 20*time.Minute)))
	var records []map[string]any
	for minute := range 40 {
		record := victorialogs.CozystackRecord(noon.Add(time.Duration(minute)*time.Minute), "get", "configmaps", "", "x")
		if minute%2 > 0 {
			record["cluster"] = "other"
		}
		records = append(records, record)
	}
	victorialogs.InsertAsCozystack(t, os.Getenv("MINTLOG_VICTORIALOGS"), records...)
	replay := func(more ...string) (string, error) {
		return program.Output(t, append([]string{"replay", "--nats=" + nats,
			"--since=" + at(0), "--until=" + at(45*time.Minute), "--silence=2m"}, more...)...)
	}
	said, err := replay("--cluster=third")
	require.NoError(t, err)
	assert.Contains(t, said, ": no other pipeline has events of cluster \"third\" for that time")
	said, err = replay("--silence=1m")
	require.NoError(t, err)
	assert.Contains(t, said, ": other pipelines have nothing from ")

	timeless := victorialogs.CozystackRecord(noon.Add(12*time.Minute), "create", "credentials", "mint", "postgres-orders.app")
	delete(timeless, "stageTimestamp")
	victorialogs.InsertAsCozystack(t, os.Getenv("MINTLOG_VICTORIALOGS"), timeless)
	_, err = replay()
	require.EqualError(t, err, "replayed 0 events, but 1 matching rows are not valid audit events, so no gap was closed")
	gaps, err := s.Gaps(t.Context())
	require.NoError(t, err)
	require.Len(t, gaps, 1)
	assert.True(t, gaps[0].Open())

	// Without that row.
	t.Setenv("MINTLOG_VICTORIALOGS", victorialogs.Start(t).URL)
	victorialogs.InsertAsCozystack(t, os.Getenv("MINTLOG_VICTORIALOGS"), records...)
	said, err = replay()
	require.NoError(t, err)
	assert.Contains(t, said, "closed the gap of file:audit.log")
}

func TestAReplayWaitsForAFullStreamThatIsReadAndSaysHowToContinueWhereNobodyReadsIt(t *testing.T) {
	url := victorialogs.Start(t).URL
	t.Setenv("MINTLOG_VICTORIALOGS", url)
	var records []map[string]any
	const count = 3000
	for i := range count {
		records = append(records, victorialogs.CozystackRecord(noon.Add(time.Duration(i)*time.Second), "create", "credentials", "mint", "postgres-orders.app"))
	}
	victorialogs.InsertAsCozystack(t, url, records...)
	const room = 1 << 20 // for fewer than half of them

	state := t.TempDir()
	require.NoError(t, openTestStream(t, stream.Options{Directory: filepath.Join(state, "stream"), MaxBytes: room}).Close())
	embedded := []string{"replay", "--state=" + state, "--since=3h", fmt.Sprintf("--stream-max-bytes=%d", room), "--evidence-max-bytes=67108864"}
	_, err := program.Output(t, embedded...)
	require.ErrorIs(t, err, stream.ErrFull)
	require.ErrorContains(t, err, "mintlog all")
	_, onwards, found := strings.Cut(err.Error(), "repeat it with ")
	require.True(t, found, err)
	read := map[string]bool{}
	drain := func(s *stream.Stream) int {
		before := len(read)
		for _, consumer := range []stream.Consumer{stream.ProjectorEvents, stream.ArchiverEvents} {
			for {
				messages, err := s.Fetch(t.Context(), consumer, 500, 300*time.Millisecond)
				require.NoError(t, err)
				if len(messages) == 0 {
					break
				}
				for _, m := range messages {
					read[m.Event.AuditID] = true
					require.NoError(t, m.Ack())
				}
			}
		}
		return len(read) - before
	}
	for range 30 { // a slow machine may hand out less within the time
		s := openTestStream(t, stream.Options{Directory: filepath.Join(state, "stream"), MaxBytes: room})
		drain(s)
		require.NoError(t, s.Close())
		_, err = program.Output(t, append(embedded, strings.Fields(onwards)...)...)
		if err == nil {
			break
		}
		require.ErrorIs(t, err, stream.ErrFull)
		if _, next, found := strings.Cut(err.Error(), "repeat it with "); found {
			onwards = next
		}
	}
	require.NoError(t, err)
	s := openTestStream(t, stream.Options{Directory: filepath.Join(state, "stream"), MaxBytes: room})
	wait.True(t, func() bool { drain(s); return len(read) == count })
	require.NoError(t, s.Close())

	nats := natsserver.Start(t).URL()
	s = openTestStream(t, stream.Options{URL: nats, MaxBytes: room})
	defer s.Close()
	done := make(chan error, 1)
	go func() {
		_, err := program.Output(t, append([]string{"replay", "--nats=" + nats}, embedded[2:]...)...)
		done <- err
	}()
	clear(read)
	wait.True(t, func() bool {
		drain(s)
		return len(read) == count
	})
	require.NoError(t, <-done)
}

func TestAReplayFillsNoStreamThatAnotherHasOpenAndMakesNoneWhereNobodySaid(t *testing.T) {
	replay := []string{"replay", "--victorialogs=http://127.0.0.1:1"}
	require.ErrorContains(t, program.Run(t, replay...), "use --nats for an external one")
	assert.NoDirExists(t, connect.DefaultState)

	directory := t.TempDir()
	defer openTestStream(t, stream.Options{Directory: filepath.Join(directory, "stream")}).Close()
	err := program.Run(t, append(replay, "--state="+directory)...)
	require.ErrorIs(t, err, stream.ErrLocked)
	require.ErrorContains(t, err, "mintlog all")
}
