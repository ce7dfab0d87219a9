package informers

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"

	"github.com/mintlog/mintlog/mint/definition"
)

func TestAnEngineIsWatchedForFiveMinutesAfterTheLastRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		status := &definition.Status{Object: definition.StatusObject{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}}
		live, end := context.WithCancel(t.Context())
		c := &Cluster{Options: Options{Log: slog.New(slog.DiscardHandler)}, requests: semaphore.NewWeighted(1)}
		c.objects = fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{status.Resource(): "ClusterList"})
		n := &namespace{cluster: c, name: "tenant-acme", live: live}
		first := n.watchEngine(status)
		for range 3 {
			time.Sleep(5*time.Minute - time.Second)
			assert.Same(t, first, n.watchEngine(status))
		}
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		c.running.Wait() // the watch has stopped
		assert.Empty(t, n.engines.watches, "it holds nothing any more")
		assert.NotSame(t, first, n.watchEngine(status))
		end()
		c.running.Wait()
	})
}
