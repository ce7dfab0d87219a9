package admin

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/ingest/replay"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// readLog reads the files of --log. It needs the cluster only to close gaps.
func (f *replayFlags) readLog(ctx context.Context, q archive.Query, stdin io.Reader, progress io.Writer) (log replay.Log, err error) {
	warn := func(format string, a ...any) { fmt.Fprintf(progress, format+"\n", a...) }
	mintlog, err := f.kubernetes.FindInstallation(ctx, "replay")
	if f.where.IsAuto() {
		if err == nil {
			err = f.where.Discover(ctx, mintlog)
		}
		if err != nil {
			return log, err
		}
	}
	if record, unread := mintlog.Seals(ctx); unread != nil {
		warn("No gap will be closed, because the %s ConfigMap cannot be read: %s", coverage.ConfigMapName, cli.ErrorText(unread))
	} else {
		log.Probing = record.Probing
	}
	if log.Probing.Series == 0 && f.where.URL != "" {
		warn("This installation's probes are not known, so another installation's files would not be recognized.")
	}
	f.own = attribution.InNamespace(mintlog.Namespace)
	if users := live.SettingsOf(mintlog).OwnUsers; len(users) > 0 {
		f.own = attribution.Components(users)
	}
	files := &logfile.Source{Paths: f.logs, Stdin: stdin, Progress: progress, Warn: warn}
	spool := newEventSpool()
	log.More = spool.all
	err = files.ReadStreamed(ctx, func(e event.Event) {
		if probe, isProbe := coverage.ProbeOf(&e); !isProbe {
			if at := e.RequestReceivedTimestamp; !at.Before(q.Start) && at.Before(q.End) {
				spool.add(e)
			}
		} else if f.own.OriginOf(&e) == attribution.OriginMintlog { // any client can imitate one
			log.Saved.Probes = append(log.Saved.Probes, coverage.SavedProbe{Probe: probe, At: e.RequestReceivedTimestamp})
		}
	})
	if err := errors.Join(err, spool.err); err != nil {
		return log, err
	}
	if len(files.Logs.Clusters) > 1 {
		return log, fmt.Errorf("--log: the input must hold only one cluster, not %d", len(files.Logs.Clusters))
	}
	log.Saved.First, log.Saved.Last, log.Saved.Coverage = files.Logs.First, files.Logs.Last, files.Logs.Coverage.Coverage
	log.Unreadable, log.IsVouchedFor = files.Logs.Incomplete, f.trustLog
	return log, nil
}

func withTrustAdvice(err error) error {
	if errors.Is(err, replay.ErrUnknownLog) {
		return fmt.Errorf("%w. If they are this cluster's audit log, pass --trust-log; a replay cannot be undone", err)
	}
	return err
}
