package rotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// An observation is the planner's view, and the objects that a step needs for its conditional write.
type observation struct {
	planner.Observation
	secret           *corev1.Secret // its resourceVersion is empty if it does not exist
	layout           layout
	readKeys         sets.Set[string] // those that a pod or a workload reads from the Secret
	rollback         rollback
	podsVersion      string
	podAddresses     sets.Set[string]
	credentials      [2]*v1alpha1.Credential
	workloadVersions map[string]string
}

// observe reads the Secret first and last, and fails with a conflict if it has changed in between.
func (s *switcher) observe(ctx context.Context) (seen *observation, err error) {
	seen = &observation{readKeys: sets.New[string](), podAddresses: sets.New[string](), workloadVersions: map[string]string{}}
	if seen.secret, err = s.readSecret(ctx); err != nil {
		return nil, err
	}
	if seen.Target, err = s.targetOf(seen.secret, &seen.rollback); err != nil {
		return nil, err
	}
	for i := range seen.credentials {
		if seen.credentials[i], err = s.readLogin(ctx, i); err != nil {
			return nil, err
		}
		seen.Logins[i] = loginOf(seen.credentials[i])
	}
	inheritEngine(seen.credentials[0], seen.credentials[1])
	inheritEngine(seen.credentials[1], seen.credentials[0])
	seen.layout = s.layoutOf(seen.secret, &seen.Target.Record, seen.rules())
	seen.layout.readSource = s.sourceReader(ctx, seen.secret.Data)
	switch err = s.observePods(ctx, seen); {
	case apierrors.IsForbidden(err) && !s.run.Restarts(): // a restart must list pods to wait for the old ones
		seen.PodsUnknown = true
	case err != nil:
		return nil, err
	}
	for _, name := range s.run.Workloads(&seen.Target.Record, seen.Pods) {
		if err := s.observeWorkload(ctx, seen, name); err != nil {
			return nil, err
		}
	}
	again, err := s.readSecret(ctx)
	if err == nil && again.ResourceVersion != seen.secret.ResourceVersion {
		err = apierrors.NewConflict(corev1.Resource("secrets"), s.Secret, errors.New("it keeps changing"))
	}
	seen.Now = time.Now()
	return seen, err
}

func (seen *observation) rules() consumer.Rules {
	application := seen.credentials[0].Spec.Application
	return consumer.Rules{
		Annotations: seen.secret.Annotations, Usernames: []string{seen.Logins[0].Username, seen.Logins[1].Username},
		Application: application.Name, Kind: application.Kind,
	}
}

// observeWorkload omits a deleted workload, unless a run that is not scheduled finds none of those that it names.
func (s *switcher) observeWorkload(ctx context.Context, seen *observation, name string) error {
	named := slices.Contains(s.run.Restart, name)
	onlyRecorded := !slices.Contains(s.run.Workloads(&planner.Record{}, seen.Pods), name)
	switch object, err := s.readWorkload(ctx, name); {
	case apierrors.IsNotFound(err) && !named:
	case apierrors.IsNotFound(err):
		seen.Deleted = append(seen.Deleted, name)
		newManualRun := s.IfOlder <= 0 && !s.began && !seen.Target.Unfinished()
		if newManualRun && s.Leaked == "" && len(seen.Deleted) == len(s.run.Restart) {
			return err
		}
	case apierrors.IsForbidden(err) && onlyRecorded: // the planner asks for the missing --restart
		seen.Workloads = append(seen.Workloads, planner.Workload{Name: name})
	case apierrors.IsForbidden(err) && !named:
		return fmt.Errorf("%w: %w", ErrUnlistedClient, err)
	case err != nil:
		return err
	default:
		seen.noteReads(&object.Spec.Template.Spec)
		seen.Workloads, seen.workloadVersions[name] = append(seen.Workloads, s.workloadOf(name, object, seen.layout)), object.ResourceVersion
	}
	return nil
}
