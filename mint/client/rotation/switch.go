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
	authorizationv1client "k8s.io/client-go/kubernetes/typed/authorization/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/usage"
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

	accessReviews authorizationv1client.SelfSubjectAccessReviewInterface
	sources       map[consumer.Source]readSource

	run       planner.Run
	plaintext string              // of run.Minted
	confirmed [2]planner.Password // the newest operations that the mint server has confirmed
	reported  map[string]bool     // summaries and warnings, which a repeated step must not print again
	began     bool                // its first checks have passed
	underway  bool                // it has begun or resumed a switch

	known    map[passwordKey]string // the passwords that it has seen in the Secret
	refused  passwordKey            // the last one that the engine has refused
	verdicts map[consumer.Login]verdict

	engine          switching.Engine
	can             switching.Abilities
	watcher         *watcher         // nil unless it samples connections
	compared        consumer.Login   // the last old login whose privileges it has compared
	privilegeDoubts []consumer.Doubt // from that comparison

	podsAtWrite  sets.Set[types.UID]    // those that existed when it wrote the Secret; nil if unknown
	podAddresses map[types.UID][]string // of each client that it has seen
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
	defer s.stopWatching()
	for {
		if done, err := s.advance(ctx); done || err != nil {
			return s.nameUnauthorizedCluster(ctx, err)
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
	authorization, err := authorizationv1client.NewForConfig(targetConfig)
	if err != nil {
		return nil, err
	}
	namespace := o.targetNamespace()
	s := &switcher{
		Options: o, secrets: core.Secrets(namespace), pods: core.Pods(namespace), configMaps: core.ConfigMaps(namespace),
		accessReviews: authorization.SelfSubjectAccessReviews(), sources: map[consumer.Source]readSource{},
		reported: map[string]bool{}, known: map[passwordKey]string{}, verdicts: map[consumer.Login]verdict{}, podAddresses: map[types.UID][]string{},
	}
	s.run = planner.Run{ID: rand.Text(), Request: &planner.Request{
		Secret: o.Secret, Ref: target, Namespace: o.Namespace, Restart: names(o.Restart), AutoRestart: o.AutoRestart,
		Strict: o.Strict, StrictPods: o.StrictPods || o.Strict, WaitForSessions: o.WaitForSessions,
		Abort: o.Abort, Idle: o.Idle, Leaked: o.Leaked, IfOlder: o.IfOlder, DeclaresRotation: o.Hooks.DeclaresRotation,
	}}
	if s.objects, err = dynamic.NewForConfig(targetConfig); err != nil {
		return nil, err
	}
	s.credentials, err = client.New(namingTarget(config, target), o.Namespace)
	return s, err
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
			s.emitOnce(switching.Waiting, "the server is unavailable")
			unavailable = err
			return "", err
		case err != nil:
		case s.DryRun:
			s.describe(seen, &step)
			done = true
		case step.Action == planner.Wait:
			s.run, failures = step.Then, 0
			if s.watcher == nil {
				s.watchRollout(ctx, seen, &seen.Target.Record)
			}
			if err := s.storeUsage(ctx, seen); err != nil && !isConflict(err) {
				return "", err
			}
			s.emitOnce(switching.Waiting, step.Report[0])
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
	seen.Target.Doubts = s.targetDoubts(seen)
	if err := s.openEngine(seen); err != nil {
		return nil, planner.Step{}, err
	}
	step := s.run.Next(&seen.Observation)
	if step.Action != planner.Ask && s.watcher != nil {
		s.watcher.with((*usage.Log).ResumeRollout)
	}
	for step.Action == planner.Ask {
		sessions := s.answer(ctx, seen, &step)
		seen.Logins[step.Login].Sessions = sessions
		if step.Question == planner.BeforeRevoke && *sessions == (planner.Sessions{}) {
			if err := s.compareBeforeRevoke(ctx, seen); err != nil {
				return nil, step, err
			}
		}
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
	switch step.Action {
	case planner.Publish:
		return s.watchBaseline(ctx, seen, &step.Record)
	case planner.Restart:
		s.watchRollout(ctx, seen, &step.Record)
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
