package ha

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// losses take the stream of events away, and then the whole cluster with all that it kept.
func (h *House) losses(t *testing.T) {
	credential := h.served(t, "lost")
	mint := func() string {
		id, _, err := h.Mint(t.Context(), credential)
		require.NoError(t, err)
		return id
	}
	view := func() (*v1alpha1.Credential, error) { return h.View(t.Context(), h.jane(credential)) }

	h.stop(t, "project-0", "project-1")
	first := mint()
	h.awaitArchived(t, credential)
	require.NoError(t, h.NATS.DeleteStream(t.Context(), eventsStream))
	_, err := h.NATS.Leader(t.Context(), eventsStream) // it is made again, though nobody publishes
	require.NoError(t, err)
	require.NoError(t, wait.Until(t.Context(), func(context.Context) error { return h.alarmed(eventsStream) }))
	h.restart(t, "project-0", "project-1")
	require.NoError(t, h.AwaitShown(t.Context(), sandbox.TenantAcme, []string{credential}))
	h.replay(t)
	require.NoError(t, h.AwaitAttributed(t.Context(), credential, first))

	// What the archive has not got is in the audit log's files: ingest notices the new stream and reads them again.
	h.stop(t, "project-0", "project-1", "archive-0", "archive-1")
	second := mint()
	require.NoError(t, h.Process("ingest").Stop())
	require.NoError(t, h.NATS.Lose(t.Context()))
	h.restart(t, "project-0", "project-1", "archive-0", "archive-1", "ingest")
	h.replay(t)
	require.NoError(t, h.AwaitAttributed(t.Context(), credential, second))
	require.NoError(t, h.AwaitAttributed(t.Context(), credential, first))
	require.NoError(t, wait.Until(t.Context(), func(context.Context) error { // the other mint server's view may be behind
		c, err := view()
		if err == nil && len(c.Status.Findings) > 0 {
			err = fmt.Errorf("the findings are %v", c.Status.Findings)
		}
		return err
	}))
}

func (h *House) stop(t *testing.T, parts ...string) {
	t.Helper()
	for _, name := range parts {
		require.NoError(t, h.Process(name).Stop())
	}
}

func (h *House) restart(t *testing.T, parts ...string) {
	t.Helper()
	for _, name := range parts {
		require.NoError(t, h.Process(name).Restart(t.Context()))
	}
}

// replay runs "mintlog replay" to its end, again if the cluster is not ready for it.
func (h *House) replay(t *testing.T) {
	t.Helper()
	require.NoError(t, wait.Until(t.Context(), func(ctx context.Context) error {
		_, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", append([]string{"replay", "--since=1h"}, h.stream...)...)
		return err
	}))
}

// awaitArchived waits until the archive has a successful request for a credential.
func (h *House) awaitArchived(t *testing.T, credential string) {
	t.Helper()
	q := archive.Query{Namespace: sandbox.TenantAcme, Credential: credential, Start: time.Now().Add(-time.Hour), End: time.Now().Add(time.Hour)}
	archived := archive.New(h.VictoriaLogsURL(), archive.DefaultCluster, http.DefaultClient)
	require.NoError(t, wait.Until(t.Context(), func(ctx context.Context) error {
		found := errors.New("the archive has no request for it")
		err := archived.Query(ctx, q, func(e event.Event) error {
			if _, is := e.Operation(); is && e.Stage == event.ResponseComplete && e.Outcome() == event.Succeeded {
				found = nil
			}
			return nil
		})
		return errors.Join(err, found)
	}))
}

// alarmed wants a process to have said that part of the stream was lost.
func (h *House) alarmed(object string) error {
	for _, p := range h.parts {
		text, err := os.ReadFile(p.LogFile())
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, "part of the stream was lost") && strings.Contains(line, object) {
				return nil
			}
		}
	}
	return fmt.Errorf("nobody says that %s was lost", object)
}
