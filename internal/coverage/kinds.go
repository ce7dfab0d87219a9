package coverage

import (
	"strings"

	"github.com/mintlog/mintlog/store/gap"
)

// The sources of gaps that mintlog's components record, besides those of ingest.
const (
	ProjectorSource      = gap.Projector
	DisabledSource       = gap.Archive + "disabled"
	ArchiverEventsSource = gap.Archive + "events"
	UnansweredSource     = gap.Archive + "requests without an answer"
	ReceptionsSource     = gap.Archive + "receptions"
	AttemptsSource       = gap.Archive + "refused attempts"
	RejectedSource       = gap.Archive + "rejected events"
	UnreadableSource     = gap.Archive + "batches"
	ChangeRowsSource     = gap.Archive + "derived rows"

	// probeSource is the source of an overdue hole. Such a gap follows from the periods and is not stored, so late probes
	// remove it.
	probeSource  = gap.Archive + "probes"
	batchPrefix  = gap.Archive + "batch "
	rowsPrefix   = gap.Archive + "rows "
	changePrefix = gap.Archive + "change "

	unloggedSource = "ingest:disabled"
)

// A Kind says what follows from a gap. Kinds lists all of them.
type Kind struct {
	// Source is the gap's source. If Rest is set, it is only the start, and Rest names the remainder for the manual.
	Source, Rest string
	// IsOngoing selects the gaps that have no end yet.
	IsOngoing bool

	// HidesName says that the projector can have missed events. Only such a gap excuses a change without a user.
	HidesName bool
	// ArchiveHasEvents says that the archive lacks nothing.
	ArchiveHasEvents bool
	// IsExact says that the source alone identifies what is missing, and that the gap's times are an estimate.
	IsExact bool
	// IsIntended says that the installation's settings cause the gap.
	IsIntended bool
	// Alerts says that MintlogLogGap counts the gap until it is closed or accepted.
	Alerts bool

	CanBeAccepted bool
	ClosedBy      Replays

	Cause, Action string // for the manual, in Markdown
}

// Replays says which inputs of a replay can close a gap.
type Replays struct{ OwnRows, OtherPipeline, SavedLog bool }

var byOtherPipeline = Replays{OtherPipeline: true}

// Kinds is the table of gaps. The first row that matches applies, and the last one matches every gap.
var Kinds = []Kind{
	{
		Source: "file:", Rest: "PATH",
		HidesName: true, Alerts: true, CanBeAccepted: true, ClosedBy: Replays{OtherPipeline: true, SavedLog: true},
		Cause:  "Ingest skipped or missed a part of a log file.",
		Action: "Replay that node's file, or another pipeline's copy. Otherwise accept it.",
	},
	{
		Source: "cloudwatch:", Rest: "CLUSTER",
		HidesName: true, Alerts: true, CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "Events in CloudWatch expired, were truncated or came too late, or the log was disabled or deleted.",
		Action: "If you have an export of that time, replay it for the names. Then accept it.",
	},
	{
		Source:    ProjectorSource,
		HidesName: true, ArchiveHasEvents: true, Alerts: true, CanBeAccepted: true, ClosedBy: Replays{OwnRows: true, OtherPipeline: true},
		Cause:  "The projector's NATS consumer was deleted.",
		Action: "Replay it. If ingest was over five minutes behind, move `--since` back by its lag.",
	},
	{
		Source: unloggedSource, IsOngoing: true,
		HidesName: true, IsIntended: true,
		Cause:  "mintlog runs [without an audit log](#without-an-audit-log).",
		Action: "Connect the log to end it.",
	},
	{
		Source:    unloggedSource,
		HidesName: true, IsIntended: true, CanBeAccepted: true,
		Cause:  "mintlog ran without an audit log.",
		Action: "If kube-apiserver logged that time, replay the saved log for the names. Then accept it.",
	},
	{
		Source: probeSource, IsOngoing: true,
		HidesName: true,
		Cause:     "Probes are not arriving. MintlogWatermarkStale reports that.",
		Action:    "Run `mintlog doctor`. The gap disappears when the probes arrive.",
	},
	{
		Source:    probeSource,
		HidesName: true, Alerts: true, CanBeAccepted: true, ClosedBy: Replays{SavedLog: true},
		Cause:  "The probes of a past period never arrived.",
		Action: "If ingest lists a gap for that time, replay it first. Then replay the saved log, or accept what remains.",
	},
	{
		Source:     DisabledSource,
		IsIntended: true, CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "mintlog ran without VictoriaLogs.",
		Action: "Accept it, and the `archive:probes` gap of that time. Neither alerts, but `--strict` fails until you do.",
	},
	{
		Source:        ArchiverEventsSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "The archiver's NATS consumer was deleted.",
		Action: "Have ingest read the log files again, and accept it.",
	},
	{
		Source:        ReceptionsSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "`RequestReceived` events expired after waiting an hour for the archiver.",
		Action: "Accept it. Successful requests are still archived.",
	},
	{
		Source:        UnansweredSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "Requests that timed out or failed exceeded the stream's limit before they were archived. The gap names their namespace and client.",
		Action: "Stop that client, and accept it.",
	},
	{
		Source:        ChangeRowsSource,
		CanBeAccepted: true,
		Cause:         "Requests for one account exceeded the [archiver's limit](performance.md#floods), and got no change rows. Their events are archived.",
		Action:        "Stop the client that it names, and accept it.",
	},
	{
		Source:        AttemptsSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "Refused requests and dry runs exceeded the stream's limit before they were archived.",
		Action: "Accept it. They changed no password.",
	},
	{
		Source:        RejectedSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "Events were too long for VictoriaLogs, or outside the times that it accepts.",
		Action: "Check its limits and the clocks, and accept it.",
	},
	{
		Source:        UnreadableSource,
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "A batch in the stream was unreadable.",
		Action: "Check the stream's disk, and accept it.",
	},
	{
		Source: batchPrefix, Rest: "SERIES/NUMBERS",
		IsExact: true, CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "The archiver abandoned a batch, or `verify` found signed batches missing.",
		Action: "Accept it if you know the cause, such as a restore of VictoriaLogs.",
	},
	{
		Source: rowsPrefix, Rest: "SERIES/NUMBER/DIGEST",
		IsExact: true, CanBeAccepted: true,
		Cause:  "`verify` found some rows of a signed batch missing.",
		Action: "Treat it as tampering, unless you know who deleted them.",
	},
	{
		Source: changePrefix, Rest: "ID",
		IsExact: true, CanBeAccepted: true,
		Cause:  "`verify` found a ledger entry for which VictoriaLogs has no request.",
		Action: "If the history names no user, treat it as an intrusion. Otherwise accept it.",
	},
	{
		Source: gap.Archive, Rest: "OTHER",
		CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "Another release recorded a loss in the archive.",
		Action: "Accept it.",
	},
	{
		Rest:      "SENDER",
		HidesName: true, Alerts: true, CanBeAccepted: true, ClosedBy: byOtherPipeline,
		Cause:  "The webhook or the Fluent Bit plugin skipped or missed events. `several` stands for gaps that were merged when the list was full.",
		Action: "Replay another pipeline's copy. Otherwise accept it.",
	},
}

// KindOf returns the row of Kinds that applies to a gap.
func KindOf(g gap.Gap) *Kind {
	for i := range Kinds {
		if Kinds[i].matches(g) {
			return &Kinds[i]
		}
	}
	return &Kinds[len(Kinds)-1]
}

func (k *Kind) matches(g gap.Gap) bool {
	if k.IsOngoing && !g.Until.IsZero() {
		return false
	}
	if k.Rest != "" {
		return strings.HasPrefix(g.Source, k.Source)
	}
	return g.Source == k.Source
}

// IsHole reports whether a gap consists of missing probes.
func IsHole(g gap.Gap) bool { return g.Source == probeSource }

// IsOngoing reports whether a gap still grows, as the time since the newest probe does.
func IsOngoing(g gap.Gap) bool { return KindOf(g).IsOngoing }

// IsOnlyOfArchive reports whether a gap is a loss between the stream and VictoriaLogs, which the archiver may record.
func IsOnlyOfArchive(g gap.Gap) bool { return !KindOf(g).HidesName }

// IsOfArchive reports whether the archive lacks the events of a gap, and the projector can have them. A hole can be either.
func IsOfArchive(g gap.Gap) bool { return IsOnlyOfArchive(g) || IsHole(g) }

// isOfLog reports whether a gap is a recorded loss before the stream, so that the projector and the archive both lack its events.
func isOfLog(g gap.Gap) bool {
	kind := KindOf(g)
	return kind.HidesName && !kind.ArchiveHasEvents && !IsHole(g)
}
