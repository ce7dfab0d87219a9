package admin

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest/replay"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A replayPreview lists the changes that mintlog may lack, and counts those of covered time, which it has already if the files
// are genuine.
type replayPreview struct {
	own      attribution.Identities
	probing  coverage.Probing
	openGaps coverage.Coverage

	rows                           [][]string
	events, refused, inCoveredTime int
}

// previewLog prints what a replay of saved files would do.
func previewLog(ctx context.Context, out io.Writer, r *replay.Replay, log replay.Log, own attribution.Identities) error {
	batches, gaps, err := r.PlanLog(ctx, log)
	if err != nil {
		return err
	}
	p := replayPreview{own: own, probing: log.Probing}
	for _, g := range gaps {
		p.openGaps.Exclude(coverage.OfGap(g.Gap))
	}
	for batch, err := range batches {
		if err != nil {
			return err
		}
		for i := range batch {
			p.add(&batch[i])
		}
	}
	fmt.Fprintf(out, "would replay %d events from %s until %s\n", p.events, cli.UTC(r.Query.Start), cli.UTC(r.Query.End))
	fmt.Fprintf(out, "changes that mintlog may lack: %d; changes in covered time: %d; denied requests and dry runs: %d\n", len(p.rows), p.inCoveredTime, p.refused)
	if len(p.rows) > 0 {
		slices.SortStableFunc(p.rows, func(a, b []string) int { return strings.Compare(a[0], b[0]) })
		if err := printable.WriteTable(out, slices.Insert(p.rows, 0, []string{"TIME", "CREDENTIAL", "WHAT", "WHO"})); err != nil {
			return err
		}
	}
	printGapResults(out, gaps, "would close", "would leave open")
	return log.Unreadable
}

func (p *replayPreview) add(e *event.Event) {
	p.events++
	change := attribution.NewChange(attribution.Record{Event: *e, Class: attribution.Classify(e, p.own)})
	isByUser := change.Class.IsRequest() || change.Class.Kind() == attribution.KindForeignWrite
	_, isInGap := p.openGaps.Explain(e.RequestReceivedTimestamp, e.RequestReceivedTimestamp)
	switch {
	case e.Stage == event.RequestReceived || !isByUser:
	case !e.Eligible():
		p.refused++
	case !isInGap && p.probing.IsProbed(e.RequestReceivedTimestamp):
		p.inCoveredTime++
	default:
		namespace, credential := e.Account()
		p.rows = append(p.rows, []string{
			cli.UTC(e.RequestReceivedTimestamp), printable.Word(namespace) + "/" + printable.Word(credential),
			strings.ToLower(change.What()), cli.Actor(attribution.ActorOf(e)),
		})
	}
}
