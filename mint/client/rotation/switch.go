// Package rotation switches the clients of a database between two logins without a failed login. It implements
// "kubectl credentials switch".
//
// A run observes the cluster, asks its planner for one step, takes it and observes again. All state is on the target
// Secret, so a run can be killed at any point and the next run resumes it.
package rotation

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/dynamic"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// maxFailures limits the conflicts and failed writes of one step. With client.Poll's backoff, they outlast the lag of the
// mint server's cache.
const maxFailures = 8

// initialPatience limits the retries of a run that has not begun, and so loses nothing if it stops. It outlasts a restart
// of the mint server.
const initialPatience = time.Minute

// A switcher is one run.
type switcher struct {
	Options
	credentials *client.Client
	secrets     corev1client.SecretInterface
	pods        corev1client.PodInterface
	configMaps  corev1client.ConfigMapInterface
	objects     dynamic.Interface

	configMapsRead map[string]map[string]string // their data, by name

	run       planner.Run
	plaintext string              // of run.Minted
	login     LoginFunc           // checks plaintext; optional
	confirmed [2]planner.Password // the newest operations that the mint server has confirmed
	reported  map[string]bool     // summaries and warnings, which a repeated step must not print again
	began     bool                // its first checks have passed

	known    map[passwordKey]string // the passwords that it has seen in the Secret
	refused  passwordKey            // the last one that the engine has refused
	verdicts map[consumer.Login]verdict

	listSessions SessionFunc // nil if the engine cannot be asked

	podsAtWrite sets.Set[types.UID] // those that existed when it wrote the Secret; nil if unknown
}

// Switch mints the idle login, writes it to the target Secret, restarts the workloads and revokes the old login. If an
// earlier switch is unfinished, it finishes that one, and begins another only if the options still call for it. It acts
// with the identity in config. Once its first checks have passed, it waits and retries reads until ctx ends.
func Switch(ctx context.Context, config *rest.Config, options Options) error {
	ctx = logr.NewContext(ctx, logr.Discard()) // verbose client-go logging would print the Secret
	s, err := newSwitcher(ctx, config, options)
	if err != nil {
		return err
	}
	for {
		if done, err := s.advance(ctx); done || err != nil {
			return err
		}
	}
}

func newSwitcher(ctx context.Context, config *rest.Config, o Options) (*switcher, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	target, err := o.locateTarget(ctx, config)
	if err != nil {
		return nil, err
	}
	targetConfig := namingTarget(cmp.Or(o.TargetConfig, config), target)
	core, err := corev1client.NewForConfig(targetConfig)
	if err != nil {
		return nil, err
	}
	s := &switcher{Options: o, secrets: core.Secrets(o.targetNamespace()), pods: core.Pods(o.targetNamespace()), reported: map[string]bool{}, known: map[passwordKey]string{}}
	s.configMaps, s.configMapsRead = core.ConfigMaps(o.targetNamespace()), map[string]map[string]string{}
	s.verdicts = map[consumer.Login]verdict{}
	s.run = planner.Run{ID: rand.Text(), Request: &planner.Request{
		Secret: o.Secret, Ref: target, Namespace: o.Namespace, Restart: names(o.Restart), AutoRestart: o.AutoRestart, StrictPods: o.StrictPods,
		Abort: o.Abort, Idle: o.Idle, Leaked: o.Leaked, IfOlder: o.IfOlder, WaitForSessions: o.WaitForSessions,
	}}
	if s.objects, err = dynamic.NewForConfig(targetConfig); err != nil {
		return nil, err
	}
	s.credentials, err = client.New(namingTarget(config, target), o.Namespace)
	return s, err
}

func (s *switcher) report(format string, args ...any) {
	if s.Progress != nil {
		s.Progress(fmt.Sprintf(format, args...))
	}
}

func (s *switcher) reportOnce(format string, args ...any) {
	if line := fmt.Sprintf(format, args...); !s.reported[line] {
		s.reported[line] = true
		s.report("%s", line)
	}
}

func (s *switcher) warn(warnings ...string) {
	for _, warning := range warnings {
		s.reportOnce("Warning: %s.", warning)
	}
}

// advance observes until the planner has a step other than waiting, and takes it.
func (s *switcher) advance(ctx context.Context) (done bool, err error) {
	failures, start := 0, time.Now()
	var fatal, unavailable error
	err = client.Poll(ctx, time.Second, nil, func(ctx context.Context) (string, error) {
		seen, step, err := s.decide(ctx)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		repeatable := false
		s.began = s.began || err == nil
		switch unavailable = nil; {
		case client.IsTransient(err):
			if !s.began && time.Since(start) >= initialPatience {
				fatal = err
				return "", nil
			}
			s.reportOnce("Waiting: the server is unavailable.")
			unavailable = err
			return "", err
		case err != nil:
		case s.DryRun:
			s.describe(seen, &step)
			done = true
		case step.Action == planner.Wait:
			s.run, failures = step.Then, 0
			s.reportOnce("Waiting: %s.", step.Report[0])
			return step.Report[0], nil
		default:
			err = s.take(ctx, seen, &step)
			notDue := step.Plan != nil && step.Plan.NotDue
			done = err == nil && (step.Action == planner.Done || notDue)
			// The next observation shows whether a mint or revoke had its effect.
			changesLogin := step.Action == planner.Revoke || step.Action == planner.Mint && s.run.Minted.ID == ""
			repeatable = changesLogin && client.IsTransient(err) && ctx.Err() == nil
		}
		if failures++; failures < maxFailures && (repeatable || isConflict(err)) {
			return err.Error(), nil
		}
		fatal = err
		return "", nil
	})
	if errors.Is(err, context.DeadlineExceeded) && unavailable != nil {
		return false, unavailable
	}
	return done, cmp.Or(err, fatal)
}

func isConflict(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }

// decide returns the next step, whose preflight has passed. It changes nothing.
func (s *switcher) decide(ctx context.Context) (*observation, planner.Step, error) {
	seen, err := s.observe(ctx)
	if err != nil {
		return nil, planner.Step{}, err
	}
	s.rememberPasswords(seen)
	seen.Target.StaleKeys = s.staleKeys(seen)
	if err := s.prepareSessionCheck(seen); err != nil {
		return nil, planner.Step{}, err
	}
	step := s.run.Next(&seen.Observation)
	for step.Action == planner.Ask {
		seen.Logins[step.Login].Sessions = s.askSessions(ctx, seen, step.Login)
		step = s.run.Next(&seen.Observation)
	}
	switch {
	case step.Action == planner.Stop:
		return nil, step, errorOf(step.Problem)
	case step.Plan != nil:
		err = s.preflight(ctx, seen, step.Plan)
	}
	return seen, step, err
}

func errorOf(p *planner.Problem) error {
	switch p.Cause {
	case planner.Invalid:
		if p.Restart != "" {
			return fmt.Errorf("%w: %w: %s", ErrInvalid, ErrUnlistedClient, p.Text)
		}
		return invalid("%s", p.Text)
	case planner.InUse:
		return fmt.Errorf("%w: %s", ErrInUse, p.Text)
	case planner.PodInUse:
		return fmt.Errorf("%w: %w: %s", ErrInvalid, ErrInUse, p.Text)
	case planner.Concurrent:
		return ErrConcurrent
	case planner.Superseded:
		return fmt.Errorf("%w: %s", client.ErrSuperseded, p.Text)
	}
	return errors.New(p.Text)
}

// consultEngine does what a step needs of the database before it sends its requests.
func (s *switcher) consultEngine(ctx context.Context, seen *observation, step *planner.Step) error {
	if step.Action == planner.Write || step.Action == planner.Revoke {
		if err := s.tryOldPassword(ctx, seen); err != nil {
			return err
		}
	}
	replacesPassword := step.Action == planner.Mint && seen.Logins[step.Login].Issued
	if replacesPassword || step.Action == planner.Revoke {
		s.reportSessions(ctx, seen, step.Login)
	}
	if step.Revoked == "" {
		return nil
	}
	return s.confirmRevoke(ctx, s.credential(seen, step.Revoked), seen.Target.Previous)
}

// take sends the requests of a step.
func (s *switcher) take(ctx context.Context, seen *observation, step *planner.Step) (err error) {
	s.warn(step.Warnings...)
	if err := s.consultEngine(ctx, seen, step); err != nil {
		return err
	}
	var writtenKeys []string
	switch step.Action {
	case planner.Write, planner.Mint:
		_, err = s.writeTarget(ctx, seen, step.Record, step.Rollback, nil)
	case planner.Publish:
		writtenKeys, err = s.publish(ctx, seen, step)
	case planner.Restore:
		writtenKeys, err = s.restore(ctx, seen, step)
	case planner.Restart:
		// The resourceVersion keeps a stalled run from undoing the restart of a later switch.
		err = s.annotateTemplate(ctx, step.Workload, seen.workloadVersions[step.Workload], step.Record.Token())
	case planner.Revoke:
		err = s.revoke(ctx, seen, step.Login)
	}
	if err != nil {
		return err
	}
	s.run = step.Then
	for _, line := range step.Report {
		s.report("%s", line)
	}
	if len(writtenKeys) > 0 {
		s.report("Updated %s.", describeKeys(writtenKeys))
	}
	if step.Plan != nil && step.Plan.NotDue {
		s.reportNotDue(seen, step)
	}
	if step.Action == planner.Mint {
		s.report("Claimed secret/%s.", s.Secret)
		return s.mint(ctx, seen, step.Login)
	}
	return nil
}
