package stream

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/output"
)

// existing are the options of who creates nothing.
func existing(o Options) Options {
	o = reopened(o)
	o.Existing, o.Directory = true, ""
	return o
}

func TestWhoPublishesToExistingStreamsCreatesAndChangesNothing(t *testing.T) {
	t.Parallel()
	n := natsserver.Start(t)
	o := testOptions(t)
	o.URL, o.MaxBytes = n.URL(), 64<<20
	publisher := open(t, existing(o))
	require.ErrorIs(t, publisher.Publish(t.Context(), mints(0, 1)), jetstream.ErrNoStreamResponse)

	owner := open(t, o)
	require.NoError(t, publisher.Publish(t.Context(), mints(0, 10)))
	assert.Equal(t, auditlog.Identities(mints(0, 10)), auditlog.Identities(drain(t, owner, ProjectorEvents)))
	stream, err := owner.js.Stream(t.Context(), streamNames[events])
	require.NoError(t, err)
	assert.Equal(t, o.MaxBytes, stream.CachedInfo().Config.MaxBytes)
}

func TestWhoPublishesNeedsNoMoreThanToPublish(t *testing.T) {
	t.Parallel()
	n := natsserver.Start(t, `authorization { users: [
  { user: owner, password: owner }
  { user: publisher, password: publisher, permissions: {
      publish: [ "mintlog.v1.>" ]
      subscribe: [ "_INBOX.>" ] } }
] }`)
	o := testOptions(t)
	o.URL = "nats://owner:owner@" + n.Address
	owner := open(t, o)
	o.URL = "nats://publisher:publisher@" + n.Address
	publisher := open(t, existing(o))
	require.NoError(t, publisher.Publish(t.Context(), append(mints(0, 3), intent(4))))
	assert.Equal(t, auditlog.Identities(mints(0, 3)), auditlog.Identities(drain(t, owner, ProjectorEvents)))

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := publisher.js.Stream(ctx, streamNames[events])
	assert.Error(t, err, "the publisher may more than it needs")
}

func TestWhatTheServerRefusesAgainAndAgainIsLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines output.Buffer
		s := &Stream{log: slog.New(slog.NewTextHandler(&lines, nil))}
		refused := fmt.Errorf("%w: %s", nats.ErrPermissionViolation, `Permissions Violation for Publish to "$JS.API.CONSUMER.INFO.A.b"`)
		for range 150 {
			s.complain(refused)
			time.Sleep(time.Second)
		}
		assert.Equal(t, 3, strings.Count(lines.String(), "stream connection"))
		s.complain(nats.ErrSlowConsumer)
		assert.Equal(t, 4, strings.Count(lines.String(), "stream connection"))
	})
}

func TestPublishingToAServerThatIsAwayFailsSoonAndClosingDoesNotWait(t *testing.T) {
	t.Parallel()
	o := testOptions(t)
	o.URL = "nats://127.0.0.1:1"
	publisher, err := Open(t.Context(), existing(o))
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.Error(t, publisher.Publish(ctx, mints(0, 1)))
	require.NoError(t, publisher.Close())
	assert.NoError(t, ctx.Err(), "it took its time")
}
