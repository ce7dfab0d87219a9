package admin

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest/replay"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// previewLog prints what a replay of saved files would do. It lists the changes that mintlog may lack, and counts those
// of covered time, which it has already if the files are genuine.
func previewLog(ctx context.Context, out io.Writer, r *replay.Replay, log replay.Log, own attribution.Identities) error {
	events, gaps, err := r.PlanLog(ctx, log)
	if err != nil {
		return err
	}
	var openGaps coverage.Coverage
	for _, g := range gaps {
		openGaps.Exclude(coverage.OfGap(g.Gap))
	}
	rows := [][]string{{"TIME", "CREDENTIAL", "WHAT", "WHO"}}
	refused, inCoveredTime := 0, 0
	for i := range events {
		e := &events[i]
		change := attribution.NewChange(attribution.Record{Event: *e, Class: attribution.Classify(e, own)})
		isByUser := change.Class.IsRequest() || change.Class.Kind() == attribution.KindForeignWrite
		_, isInGap := openGaps.Explain(e.RequestReceivedTimestamp, e.RequestReceivedTimestamp)
		switch {
		case e.Stage == event.RequestReceived || !isByUser:
		case !e.Eligible():
			refused++
		case !isInGap && log.Probing.IsProbed(e.RequestReceivedTimestamp):
			inCoveredTime++
		default:
			namespace, credential := e.Account()
			rows = append(rows, []string{
				cli.UTC(e.RequestReceivedTimestamp), printable.Word(namespace) + "/" + printable.Word(credential),
				strings.ToLower(change.What()), cli.Actor(attribution.ActorOf(e)),
			})
		}
	}
	fmt.Fprintf(out, "would replay %d events from %s until %s\n", len(events), cli.UTC(r.Query.Start), cli.UTC(r.Query.End))
	fmt.Fprintf(out, "changes that mintlog may lack: %d; changes in covered time: %d; denied requests and dry runs: %d\n", len(rows)-1, inCoveredTime, refused)
	if len(rows) > 1 {
		if err := printable.WriteTable(out, rows); err != nil {
			return err
		}
	}
	printGapResults(out, gaps, "would close", "would leave open")
	return log.Unreadable
}
