package archivetest

import (
	"crypto/ed25519"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// OfRound returns one of the three probes of a round with two kube-apiservers. Both arguments count from 1.
func (p *ProbedArchive) OfRound(round, position int64) event.Event {
	e := auditlog.At(p.Probe(round), p.At(round).Add(time.Duration(position)*time.Millisecond))
	e.AuditID = coverage.Probe{Series: p.Began.Unix(), Number: 3*(round-1) + position, Opens: position == 1, Closes: position == 3}.AuditID()
	return e
}

func (p *ProbedArchive) Deliver(events ...event.Event) {
	require.NoError(p, p.Stream.Publish(p.Context(), events))
	Settled(p.T, p.Stream)
}

const ProberUser = "system:serviceaccount:mintlog:projector"

// A ProbedArchive is an archiver whose probes are 30 seconds apart.
type ProbedArchive struct {
	*testing.T
	Archive *search.Archive
	Stream  *stream.Stream
	Began   time.Time
	Stop    func()
}

func NewProbedArchive(t *testing.T) *ProbedArchive {
	need.Program(t, "victoria-logs")
	return &ProbedArchive{T: t, Stream: OpenStream(t, t.TempDir()), Began: time.Now().UTC().Add(-time.Hour).Truncate(5 * time.Minute)}
}

func (p *ProbedArchive) At(number int64) time.Time {
	return p.Began.Add(time.Duration(number) * 30 * time.Second)
}

func (p *ProbedArchive) Probe(number int64) event.Event {
	return event.Event{
		AuditID: coverage.Probe{Series: p.Began.Unix(), Number: number, Opens: true, Closes: true}.AuditID(), Stage: event.ResponseComplete,
		Verb: "patch", RequestURI: "/api/v1/namespaces/mintlog/secrets/" + coverage.ProbeSecret + "?dryRun=All", User: event.User{Username: ProberUser},
		ObjectRef: &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: coverage.ProbeSecret}, ResponseStatus: &event.ResponseStatus{Code: 404},
		RequestReceivedTimestamp: p.At(number), StageTimestamp: p.At(number),
	}
}

func (p *ProbedArchive) Watermarks() coverage.Watermarks {
	w, err := p.Archive.Watermarks(p.Context(), time.Time{}, func(key ed25519.PublicKey) bool { return key.Equal(Key.Public()) })
	require.NoError(p, err)
	return w
}

// Pass publishes events and then a probe, and waits for its watermark.
func (p *ProbedArchive) Pass(number int64, before ...event.Event) {
	require.NoError(p, p.Stream.Publish(p.Context(), append(before, p.Probe(number))))
	wait.True(p.T, func() bool { return !p.Watermarks().End().Before(p.At(number)) })
}

func (p *ProbedArchive) CoversAfter(number int64) bool {
	return Covers(p.Watermarks(), p.At(number).Add(time.Second), p.At(number+1).Add(-time.Second))
}

func Covers(w coverage.Watermarks, from, until time.Time) bool {
	_, isMissing := (&coverage.Coverage{Missing: w.Holes()}).Explain(from, until)
	return !isMissing
}

func (p *ProbedArchive) Export(filter string) string {
	return victorialogs.Ask(p.T, p.Archive.URL, filter)
}
