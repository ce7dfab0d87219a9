package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// This file has the faults after which an operator follows a procedure of docs/guides/back-up-and-restore.md.

const (
	victoriaLogs = "victoria-logs"
	eventsStream = "MINTLOG_EVENTS"
	// These are what loseAndReplay is done to.
	projectorEvents   = "projector's events"
	underWrongCluster = "projector's events, first under a wrong cluster name"
	// confirmation is how long the archiver keeps a batch after inserting it. Restoring a younger backup loses nothing.
	confirmation = 20 * time.Second
)

func (h *house) archiveData() string { return filepath.Join(h.Directory(), victoriaLogs, "data") }

// restoreArchive backs up VictoriaLogs, and restores the backup when it is f.For old.
func (h *house) restoreArchive(ctx context.Context, f *Suffered) error {
	backup, err := h.backUpArchive(ctx)
	if err != nil {
		return err
	}
	pause(ctx, f.For)
	return h.replaceArchive(ctx, f, backup)
}

// An archiveBackup is a copy of VictoriaLogs' data. The zero value is empty.
type archiveBackup struct {
	directory string
	batches   insertedBatches
}

// backUpArchive stops VictoriaLogs to copy its data.
func (h *house) backUpArchive(ctx context.Context) (backup archiveBackup, err error) {
	if backup.directory, err = os.MkdirTemp(h.Directory(), "backup-"); err != nil {
		return backup, err
	}
	p := h.Process(victoriaLogs)
	err = h.alone(p, func() (err error) {
		if backup.batches, err = h.listBatches(ctx); err != nil {
			return err
		}
		return errors.Join(p.Stop(), os.CopyFS(backup.directory, os.DirFS(h.archiveData())), p.Restart(ctx))
	})
	return backup, err
}

// restoreBackup kills VictoriaLogs, replaces its data, and records what that erases. A batch that arrives after the listing
// is not confirmed yet, so the archiver must send it again.
func (h *house) restoreBackup(ctx context.Context, f *Suffered, backup archiveBackup) error {
	p := h.Process(victoriaLogs)
	return h.alone(p, func() error {
		inserted, err := h.listBatches(ctx)
		if err != nil {
			return err
		}
		p.Kill()
		h.record(func() { f.DataReplaced, f.Erased = time.Now(), inserted.erasedBy(backup.batches) })
		h.wasReplaced, h.wasEmptied = true, h.wasEmptied || f.Kind == empty
		if err = os.RemoveAll(h.archiveData()); err == nil && backup.directory != "" {
			err = os.Rename(backup.directory, h.archiveData())
		}
		return errors.Join(err, p.Restart(ctx))
	})
}

// replaceArchive restores a backup of VictoriaLogs, and accepts the loss.
func (h *house) replaceArchive(ctx context.Context, f *Suffered, backup archiveBackup) error {
	h.archiveChange.Lock()
	defer h.archiveChange.Unlock()
	if err := h.restoreBackup(ctx, f, backup); err != nil {
		return err
	}
	if err := h.awaitArchiver(ctx); err != nil {
		return err
	}
	return retry(ctx, func(ctx context.Context) error {
		report, err := h.verifyReport(ctx)
		if err != nil {
			return err
		}
		var ids []string
		for _, loss := range report.Losses {
			if strings.HasPrefix(loss.Source, gap.Archive) {
				ids = append(ids, loss.ID)
			}
		}
		if len(ids) > 0 {
			arguments := slices.Concat([]string{"gaps", "accept", "--reason=" + f.String()}, ids, h.keyFlags())
			if _, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", arguments...); err != nil {
				return err
			}
		}
		if slices.ContainsFunc(report.Log.Differences, func(d archive.Difference) bool { return d.Fault == archive.Removed }) {
			return fmt.Errorf("verify reports removed rows: %+v", report.Log.Differences)
		}
		return nil
	})
}

// awaitArchiver waits until the batches that are sealed by now are stored, and recorded in the ConfigMap. It stands for
// waiting until the archiver is idle, which it never is during the runs.
func (h *house) awaitArchiver(ctx context.Context) error {
	began := time.Now()
	var stored archive.Heads
	return retry(ctx, func(ctx context.Context) error {
		if stored == nil {
			if err := h.withJetStream(func(js jetstream.JetStream) (err error) {
				stored, err = storedHeads(ctx, js, began)
				return err
			}); err != nil {
				return err
			}
		}
		record, err := seals.Read(ctx, h.Kubernetes(sandbox.ClusterAdmin, 1).CoreV1().ConfigMaps(sandbox.Namespace))
		if err == nil && !maps.Equal(record.Heads.Join(stored), record.Heads) {
			err = errors.New("the projector has not recorded the stored batches")
		}
		return err
	})
}

// storedHeads returns the heads as of the last stored batch, or an error while a batch from before a time is not stored.
func storedHeads(ctx context.Context, js jetstream.JetStream, before time.Time) (archive.Heads, error) {
	batches, err := js.Stream(ctx, "MINTLOG_BATCHES")
	if err != nil {
		return nil, err
	}
	consumer, err := batches.Consumer(ctx, string(stream.ArchiverBatches))
	if err != nil {
		return nil, err
	}
	floor := consumer.CachedInfo().AckFloor.Stream
	switch next, err := batches.GetMsg(ctx, floor+1); {
	case errors.Is(err, jetstream.ErrMsgNotFound):
	case err != nil:
		return nil, err
	case next.Time.Before(before):
		return nil, errors.New("the archiver has not stored its earlier batches")
	}
	envelope := struct{ Heads archive.Heads }{archive.Heads{}}
	if floor == 0 {
		return envelope.Heads, nil
	}
	last, err := batches.GetMsg(ctx, floor)
	if err == nil {
		err = json.NewDecoder(bytes.NewReader(last.Data)).Decode(&envelope)
	}
	if err != nil {
		return nil, err
	}
	return envelope.Heads, nil
}

// loseStream deletes the events stream, as somebody with too many permissions might, and replays what it held.
func (h *house) loseStream(ctx context.Context) error {
	h.streamChange.Lock()
	defer h.streamChange.Unlock()
	since := time.Now().Add(-spanLead)
	if err := retry(ctx, func(ctx context.Context) error {
		return h.withJetStream(func(js jetstream.JetStream) error { return js.DeleteStream(ctx, eventsStream) })
	}); err != nil {
		return err
	}
	return h.replay(ctx, since, time.Now())
}

// loseAndReplay lets events wait for a paused projector, and deletes its consumer with them. It replays as soon as
// "mintlog gaps" lists the loss, and again for as long as the replay leaves the gap open.
func (h *house) loseAndReplay(ctx context.Context, f *Suffered) error {
	h.streamChange.Lock()
	defer h.streamChange.Unlock()
	var deleted time.Time
	if err := h.whileAllPaused("project", func() error {
		pause(ctx, f.For)
		return retry(ctx, func(ctx context.Context) error {
			return h.withJetStream(func(js jetstream.JetStream) error {
				events, err := js.Stream(ctx, eventsStream)
				if err != nil || events.CachedInfo().State.LastSeq == 0 { // a recreated stream has nothing to lose
					return err
				}
				deleted = time.Now()
				return events.DeleteConsumer(ctx, string(stream.ProjectorEvents))
			})
		})
	}); err != nil || deleted.IsZero() {
		return err
	}
	for replays := 0; replays < maxReplays; replays++ {
		var lost gap.Gap
		if err := retry(ctx, func(ctx context.Context) (err error) {
			lost, err = h.projectorGap(ctx, deleted)
			return err
		}); err != nil {
			return err
		}
		if !lost.Open() {
			if f.Of == underWrongCluster && replays == 1 {
				h.violated(f, "a replay of another cluster closed the gap")
			}
			return nil
		}
		from, until := lost.Window()
		if from.IsZero() {
			from = deleted.Add(-spanLead)
		}
		var flags []string
		if f.Of == underWrongCluster && replays == 0 {
			flags = []string{"--cluster=another-cluster"}
		}
		if err := h.replay(ctx, from, until, flags...); err != nil {
			return err
		}
		pause(ctx, 10*time.Second) // the ConfigMap follows the stream
	}
	return nil // a gap of the archive can keep this one open; the runs' checks decide whether anything is missing
}

// maxReplays allows for an archiver that was killed and gets its events again after a minute.
const maxReplays = 9

// projectorGap returns the gap of the projector that includes a time.
func (h *house) projectorGap(ctx context.Context, at time.Time) (gap.Gap, error) {
	out, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", "gaps", "-o=json")
	if err != nil {
		return gap.Gap{}, err
	}
	for line := range strings.Lines(out) {
		var g gap.Gap
		if err := json.Unmarshal([]byte(line), &g); err != nil || g.Source == gap.Projector && !g.End().Before(at) {
			return g, err
		}
	}
	return gap.Gap{}, errors.New("mintlog gaps does not list the deleted consumer")
}

func (h *house) replay(ctx context.Context, from, until time.Time, flags ...string) error {
	return retry(ctx, func(ctx context.Context) error {
		arguments := []string{"replay", "--nats=" + h.nats, "--nothing-before",
			"--since=" + from.UTC().Format(time.RFC3339), "--until=" + until.Add(time.Second).UTC().Format(time.RFC3339)}
		_, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", slices.Concat(arguments, flags, h.keyFlags())...)
		return err
	})
}

// retry is wait.Until for steps that are too expensive to repeat more than once a second.
func retry(ctx context.Context, step func(context.Context) error) error {
	var last error
	return wait.Until(ctx, func(ctx context.Context) error {
		if err := step(ctx); err == nil {
			return nil
		} else if ctx.Err() == nil || last == nil {
			last = err
		}
		pause(ctx, time.Second)
		return last
	})
}
