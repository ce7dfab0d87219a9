package sandbox

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/mintlog/mintlog/internal/watchprobe"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A probe returns the positions of the watches of one mintlog process.
type probe func(context.Context) ([]watchprobe.Position, error)

// TrackCaches returns a context for caches that a test runs in its own process. The barrier waits for them until it is done.
func (s *Sandbox) TrackCaches(ctx context.Context) context.Context {
	return s.ownCaches.Attach(ctx)
}

// startProbed starts a process. In tests, the barrier then waits for its caches if it is a mintlog component that has any.
// Benchmarks, the demo and "make sandbox" run mintlog as a user does.
func (s *Sandbox) startProbed(ctx context.Context, options process.Options) (*process.Process, error) {
	if !testing.Testing() || options.Path != s.Binary() || !slices.Contains([]string{"all", "mint", "accounts"}, options.Arguments[0]) {
		return process.Start(ctx, options)
	}
	address, err := process.FreeAddress()
	if err != nil {
		return nil, err
	}
	options.Environment = append(slices.Clone(options.Environment), watchprobe.AddressVariable+"="+address)
	started, err := process.Start(ctx, options)
	if err != nil {
		return nil, err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.probes = append(s.probes, func(ctx context.Context) (positions []watchprobe.Position, err error) {
		if !started.Running() || started.Frozen() {
			return nil, nil
		}
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // it may be frozen meanwhile
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, nil)
		if err != nil {
			return nil, err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		return positions, json.NewDecoder(response.Body).Decode(&positions)
	})
	return started, nil
}

// awaitCaches waits until no watch has a list due, and the affected ones have seen all earlier writes. A stalled
// watch is not waited for: tests deny them on purpose.
func (s *Sandbox) awaitCaches(ctx context.Context, affected func(watchprobe.Target) bool) error {
	s.mutex.Lock()
	probes := append(slices.Clone(s.probes), func(context.Context) ([]watchprobe.Position, error) { return s.ownCaches.Positions(), nil })
	s.mutex.Unlock()
	current := map[watchprobe.Target]*unstructured.UnstructuredList{}
	// An enrollment or a definition starts and restarts the watches of namespaces, so those come second.
	for _, clusterWide := range []bool{true, false} {
		for _, read := range probes {
			if err := wait.Until(ctx, func(ctx context.Context) error {
				positions, err := read(ctx)
				for _, p := range positions {
					switch {
					case err != nil || p.Stalled || (p.Namespace == "") != clusterWide:
					case p.ResourceVersion == "":
						err = fmt.Errorf("%v has not been listed", p.Target)
					case affected(p.Target):
						err = s.checkPosition(ctx, p, current)
					}
				}
				return err
			}); err != nil {
				return fmt.Errorf("waiting for mintlog's caches: %w", err)
			}
		}
	}
	return nil
}

// checkPosition returns nil if a watch has reached the first list that this barrier took of its target. A watch advances
// only with its own events, so it has also reached that list if the objects were the same at its position.
func (s *Sandbox) checkPosition(ctx context.Context, p watchprobe.Position, current map[watchprobe.Target]*unstructured.UnstructuredList) error {
	client := s.objects.Resource(p.Resource).Namespace(p.Namespace)
	if current[p.Target] == nil {
		list, err := client.List(ctx, metav1.ListOptions{LabelSelector: p.LabelSelector, FieldSelector: p.FieldSelector})
		if err != nil {
			return err
		}
		current[p.Target] = list
	}
	wanted := current[p.Target]
	if order, err := resourceversion.CompareResourceVersion(p.ResourceVersion, wanted.GetResourceVersion()); err != nil || order >= 0 {
		return err
	}
	seen, err := client.List(ctx, metav1.ListOptions{
		LabelSelector: p.LabelSelector, FieldSelector: p.FieldSelector, ResourceVersion: p.ResourceVersion, ResourceVersionMatch: metav1.ResourceVersionMatchExact,
	})
	if err == nil && !slices.Equal(versionsOf(seen), versionsOf(wanted)) {
		err = fmt.Errorf("the watch of %v is at version %s, before %s", p.Target, p.ResourceVersion, wanted.GetResourceVersion())
	}
	return err
}

func versionsOf(list *unstructured.UnstructuredList) (versions []string) {
	for _, item := range list.Items {
		versions = append(versions, item.GetResourceVersion())
	}
	slices.Sort(versions)
	return versions
}
