package stream

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func optionsFor(t *testing.T, server *natsserver.Server, existing bool) Options {
	o := testOptions(t)
	o.URL, o.Directory, o.Existing = server.URL(), "", existing
	return o
}

func configOf(t *testing.T, s *Stream, name string) jetstream.StreamConfig {
	stream, err := s.js.Stream(t.Context(), name)
	require.NoError(t, err)
	return stream.CachedInfo().Config
}

func TestNewerStoredFormatIsAnErrorAndIsLeftAlone(t *testing.T) {
	t.Parallel()
	server, newer := natsserver.Start(t), map[string]string{formatKey: "3"}
	require.NoError(t, open(t, optionsFor(t, server, false)).Close())
	s := open(t, optionsFor(t, server, true))
	bucket := configOf(t, s, evidenceStream)
	bucket.Metadata = newer
	_, err := s.js.UpdateStream(t.Context(), bucket)
	require.NoError(t, err)
	consumer, err := s.lookUpConsumer(t.Context(), ProjectorEvents)
	require.NoError(t, err)
	config := consumer.CachedInfo().Config
	config.Metadata = newer
	_, err = s.js.UpdateConsumer(t.Context(), streamNames[events], config)
	require.NoError(t, err)

	_, err = Open(t.Context(), optionsFor(t, server, false))
	assert.ErrorIs(t, err, ErrNewerFormat)
	_, err = s.Evidence().Put(t.Context(), "ab", nil, 0)
	assert.ErrorIs(t, err, ErrNewerFormat)
	_, err = s.Fetch(t.Context(), ProjectorEvents, 1, time.Second)
	assert.ErrorIs(t, err, ErrNewerFormat)
	assert.Equal(t, "3", configOf(t, s, evidenceStream).Metadata[formatKey])
}

func TestEmbeddedStoreOpensAfterALaterReleaseAddedAStream(t *testing.T) {
	t.Parallel()
	o := testOptions(t)
	o.MaxBytes = 2 * DefaultMaxBytes
	s := open(t, o)
	require.NoError(t, s.Publish(t.Context(), mints(0, 3)))
	_, err := s.js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "MINTLOG_LATER", MaxBytes: sideBytes})
	require.NoError(t, err)
	require.NoError(t, s.Close())
	o.MaxBytes, o.KeepLimits = 0, true
	s = open(t, reopened(o))
	assert.Equal(t, 3, stored(t, s, events))
	assert.EqualValues(t, 2*DefaultMaxBytes, configOf(t, s, streamNames[events]).MaxBytes)
}

func TestTheLaterOfBothHeartbeatFormatsCounts(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	_, err := s.gaps.Put(t.Context(), "attendance", []byte(`{"at":"2026-11-03T10:00:00Z"}`), 0)
	require.NoError(t, err)
	for _, offset := range []time.Duration{-time.Hour, time.Hour} {
		require.NoError(t, s.Beat(t.Context(), epoch.Add(offset)))
		last, err := s.LastHeartbeat(t.Context())
		require.NoError(t, err)
		assert.Equal(t, epoch.Add(max(offset, 0)), last)
	}
}

func TestComponentManagesStreamsUntilAConfiguredManagerDoes(t *testing.T) {
	t.Parallel()
	server := natsserver.Start(t)
	component, stopped := open(t, optionsFor(t, server, true)), make(chan struct{})
	go func() {
		defer close(stopped)
		component.manageIfUnmanaged(t.Context(), 50*time.Millisecond)
	}()
	wait.For(t, func() error { return component.Publish(t.Context(), mints(0, 3)) })
	o := optionsFor(t, server, false)
	o.MaxBytes = 1 << 20
	manager := open(t, o)
	<-stopped
	assert.Len(t, drain(t, manager, ProjectorEvents), 3)

	require.NoError(t, open(t, optionsFor(t, server, true)).ensure(t.Context()), "one that started at the same moment")
	assert.Equal(t, o.MaxBytes, configOf(t, manager, streamNames[events]).MaxBytes)
	require.NoError(t, manager.ensure(t.Context()))
	assert.Equal(t, configuredManager, configOf(t, manager, streamNames[events]).Metadata[managerKey])
}

func TestComponentWithoutPermissionStopsTryingToManageStreams(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context()) // a deadline would replace the timeout of each request
	defer time.AfterFunc(time.Minute, cancel).Stop()
	startGuarded(t).as("INGEST").manageIfUnmanaged(ctx, 0)
	assert.NoError(t, ctx.Err())
}

func TestDeletedConsumerRecordsAGap(t *testing.T) {
	need.Time(t)
	t.Parallel()
	for consumer, source := range lostConsumerSources {
		for _, restarted := range []bool{false, true} {
			o := testOptions(t)
			s := open(t, o)
			require.NoError(t, s.check(t.Context(), consumer, map[Consumer]progress{}))
			require.NoError(t, s.js.DeleteConsumer(t.Context(), streamNames[events], string(consumer)))
			require.NoError(t, s.js.DeleteConsumer(t.Context(), streamNames[intents], string(ProjectorIntents)), "this one loses nothing")
			missed := time.Now()
			require.NoError(t, s.Publish(t.Context(), mints(0, 1)))
			if restarted {
				require.NoError(t, s.Close())
				s = open(t, reopened(o))
			}
			require.NoError(t, s.ensure(t.Context()))
			gaps, err := s.Gaps(t.Context())
			require.NoError(t, err)
			require.Len(t, gaps, 1)
			assert.Equal(t, source, gaps[0].Source)
			assert.Equal(t, restarted, gaps[0].From.IsZero())
			assert.WithinRange(t, missed, gaps[0].From, gaps[0].Until)
		}
	}
}

func TestUndersizedServerIsToldWhatItNeeds(t *testing.T) {
	t.Parallel()
	for want, limits := range map[string]string{
		"reserve 6146 MiB": "max_file: 5GB", "at least 100000": "max_ack_pending: 25000", "--nats-replicas=3": "",
	} {
		o := optionsFor(t, natsserver.Start(t, "accounts { A { jetstream { "+limits+" }, users: [{user: a}] } }", "no_auth_user: a"), false)
		if limits == "" {
			o.Replicas = 3
		}
		_, err := Open(t.Context(), o)
		assert.ErrorContains(t, err, want)
	}
}

func TestOldServerVersionsAreReported(t *testing.T) {
	for version, limited := range map[string]bool{"2.9.25": true, "2.11.10": true, "2.12.1": true, "2.14.0-RC.1": false, "3.0.0": false, "": false} {
		assert.Equal(t, limited, limitationOf(version) != "", version)
	}
}

func TestAccountsFileAllowsTheNewAcknowledgementSubjects(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	require.NoError(t, g.Configure("include accounts.conf", "feature_flags { js_ack_fc_v2: true }"))
	require.NoError(t, g.Restart(t.Context()))
	manager := g.as("STREAMS")
	require.NoError(t, g.as("INGEST").Publish(t.Context(), mints(0, 1)))
	for user, consumer := range map[string]Consumer{"PROJECTOR": ProjectorEvents, "ARCHIVER": ArchiverEvents} {
		messages, err := g.as(user).Fetch(t.Context(), consumer, 1, time.Minute)
		require.NoError(t, err)
		require.Len(t, messages, 1)
		require.Contains(t, messages[0].reply, "$JS.ACK._.")
		require.NoError(t, messages[0].Ack())
	}
	wait.Equal(t, 0, func() int { return stored(t, manager, events) })
}

func TestStreamsBehindALeafNodeAreReachedByDomain(t *testing.T) {
	t.Parallel()
	address, err := process.FreeAddress()
	require.NoError(t, err)
	hub := natsserver.Start(t, fmt.Sprintf("jetstream { store_dir: %q, domain: hub }\nleafnodes { listen: %q }", t.TempDir(), address))
	o := optionsFor(t, natsserver.Start(t, fmt.Sprintf("leafnodes { remotes: [{url: %q}] }", "nats://"+address)), false)
	o.Domain = "hub"
	s := open(t, o)
	wait.For(t, func() error { return s.Publish(t.Context(), mints(0, 3)) })
	require.NoError(t, s.RecordGap(t.Context(), lost(0)))
	assert.Len(t, drain(t, s, ProjectorEvents), 3)
	assert.Equal(t, 3, stored(t, open(t, optionsFor(t, hub, true)), events))
}

func TestProjectorMayReadAllEvidence(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	g.as("STREAMS")
	evidence := g.as("PROJECTOR").Evidence()
	for _, value := range []string{"a1", "b1", "a2"} {
		require.NoError(t, evidence.change(t.Context(), value[:1], func([]byte) ([]byte, error) { return []byte(value), nil }))
	}
	var values []string
	require.NoError(t, evidence.EachValue(t.Context(), func(value []byte) { values = append(values, string(value)) }))
	assert.Equal(t, []string{"b1", "a2"}, values)
}

func TestPermissionErrorOnTheStateNamesTheOwnerAndTheFix(t *testing.T) {
	state := t.TempDir()
	err := withOwnerAdvice(os.ErrPermission, filepath.Join(state, "stream"))
	assert.ErrorContains(t, err, fmt.Sprintf("%s belongs to uid %d", state, os.Getuid()))
	assert.ErrorContains(t, err, fmt.Sprintf("chown -R %d %s'", os.Getuid(), state))
}
