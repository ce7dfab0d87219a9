package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// Kinds of faults.
const (
	kill   = "kill"                    // SIGKILL, and a start after a while
	hang   = "hang"                    // SIGSTOP, and SIGCONT after a while
	crash  = "crash with VictoriaLogs" // all replicas at once
	fill   = "disk full"               // under what one of disks is for
	rotate = "rotate"                  // an audit log, several times

	restore = "restore" // the account Secret of the first account, from a copy that is so old
	empty   = "empty"   // VictoriaLogs
	lose    = "lose"    // a stream

	shorten        = "shorten retention"
	restoreArchive = "restore from backup" // VictoriaLogs, from a backup that is so old
	loseAndReplay  = "lose and replay"     // the events that have waited so long for the projector

	silence      = "silence ingest"      // about the log of one kube-apiserver
	changePolicy = "change audit policy" // of one kube-apiserver

	forge     = "forge"   // rows about the first account
	rekey     = "new key" // for the archiver
	reinstall = "reinstall"
)

// suffer does a fault to its end, and remembers it. What it leaves down is started by tend. Most faults may fail because of
// another, but a recovery procedure must succeed.
func (h *house) suffer(ctx context.Context, f *Suffered) error {
	h.record(func() { h.faults = append(h.faults, f) })
	err := h.do(ctx, f)
	h.record(func() { f.Ended = time.Now() })
	if f.Kind == kill || f.Kind == reinstall {
		ctx, cancel := context.WithTimeout(ctx, clientPatience)
		defer cancel()
		_ = h.LayAPI(ctx) // else the kube-apiservers take the mint server for gone for up to half a minute
	}
	if err != nil && slices.Contains([]string{empty, lose, shorten, restoreArchive, loseAndReplay, silence, changePolicy}, f.Kind) {
		return fmt.Errorf("%s: %w", f.Fault, err)
	}
	return nil
}

// starting is how long a kube-apiserver that was killed may refuse whom it should not.
const starting = 10 * time.Second

// record changes the list of faults, or one of them.
func (h *house) record(change func()) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	change()
}

// violated notes a broken promise that only a fault's own procedure can see. It fails the fault's run.
func (h *house) violated(f *Suffered, format string, values ...any) {
	h.record(func() { f.Violations = append(f.Violations, f.String()+": "+fmt.Sprintf(format, values...)) })
}

// since returns the faults of all runs that can have an effect after a time. One that is still in progress ends now: a
// recovery can take longer than the runs whose data it has lost.
func (h *house) since(t time.Time) (faults []Suffered) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	for _, recorded := range h.faults {
		f := *recorded
		if f.Ended = cmp.Or(f.Ended, time.Now()); !f.Ended.Add(starting).Before(t) {
			faults = append(faults, f)
		}
	}
	return faults
}

func (h *house) do(ctx context.Context, f *Suffered) error {
	switch f.Kind {
	case kill:
		return h.restart(ctx, h.replica(f.Of, f.Replica), f.For)
	case crash:
		return h.whileDown(ctx, []string{victoriaLogs, f.Of}, func() error { time.Sleep(f.For); return nil })
	case hang:
		return h.whilePaused(h.replica(f.Of, f.Replica), func() error { time.Sleep(f.For); return nil })
	case fill:
		err := h.fill(f.Of, f.For)
		if f.Of == "stream" && err == nil { // JetStream serves no more until its probe has it started again
			err = h.restart(ctx, "nats-server", 0)
		}
		return err
	case rotate:
		for range rotations * (1 << 20) / padding {
			h.Pad(ctx, f.server(), padding)
		}
		return nil
	case restore:
		return h.restore(ctx, f.Credential+event.AccountSecretSuffix, f.For)
	case empty:
		return h.replaceArchive(ctx, f, archiveBackup{})
	case restoreArchive:
		return h.restoreArchive(ctx, f)
	case shorten:
		return h.shortenRetention(ctx)
	case loseAndReplay:
		return h.loseAndReplay(ctx, f)
	case silence:
		return h.silenceIngest(ctx, f)
	case changePolicy:
		return h.changePolicy(ctx, f)
	case forge:
		return h.forge(ctx, f.Credential)
	case rekey:
		err := h.restart(ctx, f.Of, f.For, h.newKey)
		for _, other := range h.replicas(f.Of)[1:] { // a rolling update
			err = errors.Join(err, h.restart(ctx, other, f.For))
		}
		return err
	case reinstall:
		return h.reinstall(ctx)
	case lose:
		return h.loseStream(ctx)
	}
	panic("no such fault: " + f.Kind)
}

// restart kills a process and starts it after a while, and after what is to be done in between.
func (h *house) restart(ctx context.Context, name string, after time.Duration, between ...func() error) error {
	p := h.Process(name)
	return h.alone(p, func() error {
		p.Kill()
		time.Sleep(after)
		for _, do := range between {
			if err := do(); err != nil {
				return err
			}
		}
		return p.Restart(ctx)
	})
}

const (
	padding   = 80 << 10 // bytes by which a request makes its line in the log long
	rotations = 3        // each after 1 MB
)

// restore puts a Secret back as it was a while ago.
func (h *house) restore(ctx context.Context, name string, age time.Duration) error {
	backup, err := h.Kubernetes(sandbox.ClusterAdmin, 1).CoreV1().Secrets(sandbox.TenantAcme).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	time.Sleep(age)
	return h.PutBack(ctx, backup)
}

// whilePaused stops a process with SIGSTOP for the duration of do.
func (h *house) whilePaused(name string, do func() error) error {
	p := h.Process(name)
	return h.alone(p, func() error {
		_ = syscall.Kill(-p.PID(), syscall.SIGSTOP) // it has ended otherwise
		defer func() { _ = syscall.Kill(-p.PID(), syscall.SIGCONT) }()
		return do()
	})
}

func (h *house) withJetStream(do func(jetstream.JetStream) error) error {
	connection, err := nats.Connect(h.nats)
	if err != nil {
		return err
	}
	defer connection.Close()
	js, err := jetstream.New(connection)
	if err != nil {
		return err
	}
	return do(js)
}
