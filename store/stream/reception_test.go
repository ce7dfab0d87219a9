package stream

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// reception asks for that of the request that an event is about.
func (s *Stream) reception(ctx context.Context, of *event.Event, wanted func(*event.Event) bool) (*event.Event, error) {
	operation, _ := of.Operation()
	namespace, credential := of.Account()
	return s.Reception(ctx, namespace, credential, operation, of.AuditID, wanted)
}

func anyOf(*event.Event) bool { return true }

func TestAReceptionIsFoundThatTheStreamHas(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	require.NoError(t, s.Publish(t.Context(), []event.Event{intent(1), intent(2), intent(3)}))
	of := intent(2)
	found, err := s.reception(t.Context(), &of, anyOf)
	require.NoError(t, err)
	assert.Equal(t, of, *found)
}

// A server stores batches in another way than single events.
func TestAReceptionIsWaitedForUntilOneComesThatIsWanted(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	for _, beside := range []int{0, 2 * minBatch} {
		of := intent(1000 + beside)
		later := auditlog.At(of, of.RequestReceivedTimestamp.Add(time.Hour))
		var looked atomic.Int64
		found := make(chan *event.Event, 1)
		go func() {
			e, err := s.reception(t.Context(), &of, func(e *event.Event) bool {
				looked.Add(1)
				return e.RequestReceivedTimestamp.Equal(later.RequestReceivedTimestamp)
			})
			assert.NoError(t, err)
			found <- e
		}()
		for i, next := range []event.Event{of, later} {
			list := []event.Event{next}
			for n := range beside {
				list = append(list, auditlog.At(intent(n), next.RequestReceivedTimestamp))
			}
			wait.True(t, func() bool { return s.conn.NumSubscriptions() > 0 }, "it listens")
			require.NoError(t, s.Publish(t.Context(), list))
			wait.True(t, func() bool { return looked.Load() > int64(i) }, "it looks at what came")
		}
		assert.Equal(t, later.Identity(), (<-found).Identity())
	}
}

func TestNobodyWaitsForAReceptionLongerThanHeWants(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	other := intent(2)
	require.NoError(t, s.Publish(t.Context(), []event.Event{other}))
	of := intent(1)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	before := s.conn.NumSubscriptions()
	_, err := s.reception(ctx, &of, anyOf)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	assert.Equal(t, before, s.conn.NumSubscriptions(), "nothing is left behind")
}

func TestWhatBecameOfTheLastDryRunIsFoundWithoutItsAuditID(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	dry := mintEvent(2, 201)
	dry.RequestURI += "&dryRun=All"
	require.NoError(t, s.Publish(t.Context(), []event.Event{intent(1), auditlog.Received(dry), dry}))
	found, err := s.LastRefused(t.Context(), "tenant-acme", "postgres-orders.app", ledger.Mint)
	require.NoError(t, err)
	assert.ElementsMatch(t, auditlog.Identities([]event.Event{auditlog.Received(dry), dry}), auditlog.Identities(found))
}

func TestAllReceptionsUnderAnAuditIDAreFound(t *testing.T) {
	t.Parallel()
	s := open(t, testOptions(t))
	hers, roots, elsewhere := intent(1), intent(1), intent(1)
	roots.User.Username = "root"
	object := *elsewhere.ObjectRef
	object.Namespace, elsewhere.ObjectRef = "tenant-beta", &object
	require.NoError(t, s.Publish(t.Context(), []event.Event{hers, intent(2), elsewhere, roots}))
	mint := hers
	mint.Stage = event.ResponseComplete
	found, err := s.Receptions(t.Context(), mint)
	require.NoError(t, err)
	assert.Equal(t, []event.Event{hers, roots}, found)
	found, err = s.Receptions(t.Context(), intent(3))
	require.NoError(t, err)
	assert.Empty(t, found)
}
