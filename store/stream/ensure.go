package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// A kind is one of the streams, as it stands in their subjects.
type kind string

const (
	events     kind = "events"     // requests that succeeded, and writes of account Secrets that did
	unanswered kind = "unanswered" // requests and writes that were allowed, and whose answer says nothing
	intents    kind = "intents"    // RequestReceived
	attempts   kind = "attempts"   // refused requests and dry runs
	batches    kind = "batches"    // what of them goes to VictoriaLogs
)

var streamNames = map[kind]string{
	events:     "MINTLOG_EVENTS",
	unanswered: "MINTLOG_UNANSWERED",
	intents:    "MINTLOG_INTENTS",
	attempts:   "MINTLOG_ATTEMPTS",
	batches:    "MINTLOG_BATCHES",
}

// A Consumer is a durable reader of one stream. What it has acknowledged it does not get again.
type Consumer string

const (
	ProjectorEvents     Consumer = "projector-events"
	ProjectorUnanswered Consumer = "projector-unanswered"
	ProjectorIntents    Consumer = "projector-intents"
	ArchiverEvents      Consumer = "archiver-events"
	ArchiverUnanswered  Consumer = "archiver-unanswered"
	ArchiverIntents     Consumer = "archiver-intents"
	ArchiverAttempts    Consumer = "archiver-attempts"
	ArchiverBatches     Consumer = "archiver-batches"
)

// A reading is what a consumer reads, and how it is trusted with it.
type reading struct {
	of kind
	// ackWait is how long the server waits for an acknowledgement before it hands an event out again. One that was lost, or
	// an event that went to a process that was killed, costs as much. The projector asks for more time every 20 s, but not
	// for what it holds until it has settled; the archiver does for a batch that VictoriaLogs does not have yet.
	ackWait time.Duration
	// inHand is how many events are handed out at a time. Of those that have to settle, which clients can cause in any
	// number, the others wait in the stream.
	inHand int
}

var readings = map[Consumer]reading{
	ProjectorEvents:     {events, 30 * time.Second, 100_000},
	ProjectorUnanswered: {unanswered, time.Minute, 1000},
	ProjectorIntents:    {intents, 2 * time.Minute, 1000},
	ArchiverEvents:      {events, time.Minute, 20_000},
	ArchiverUnanswered:  {unanswered, time.Minute, 20_000},
	ArchiverIntents:     {intents, time.Minute, 20_000},
	ArchiverAttempts:    {attempts, time.Minute, 20_000},
	ArchiverBatches:     {batches, time.Minute, maxWaiting},
}

// IsLate reports whether the consumer's reader holds what it is handed until it has settled.
func (c Consumer) IsLate() bool { return c == ProjectorUnanswered || c == ProjectorIntents }

// Bounds of the streams and their consumers.
const (
	DefaultMaxBytes      = 1 << 30   // of the stream of events
	DefaultEvidenceBytes = 4 << 30   // of the evidence bucket
	sideBytes            = 256 << 20 // of each of the others
	// maxUnanswered is how many events without an answer one namespace may have in the stream. Its oldest go, and never
	// another's.
	maxUnanswered = 10_000

	maxPayload      = 1 << 20 // of a message: twice what the longest event and an account's evidence take
	wantedPayload   = "set its max_payload to 1MB, the default"
	intentsAge      = time.Hour
	duplicateWindow = 10 * time.Minute
	// unsureWindow is that of what clients can cause in any number: an event's identity takes 300 bytes of memory as long.
	unsureWindow = 2 * time.Minute
)

func (s *Stream) streamConfigs() []jetstream.StreamConfig {
	config := func(k kind, subjects, description string) jetstream.StreamConfig {
		window := unsureWindow
		if k == events {
			window = duplicateWindow
		}
		return jetstream.StreamConfig{
			Name: streamNames[k], Subjects: []string{subjectRoot + string(k) + subjects}, Description: description,
			Storage: jetstream.FileStorage, Replicas: max(s.options.Replicas, 1), Duplicates: window,
			Retention: jetstream.LimitsPolicy, Discard: jetstream.DiscardOld, MaxBytes: sideBytes,
			DenyDelete: true, DenyPurge: true, AllowAtomicPublish: k != events,
		}
	}
	full := config(events, ".>", "requests that succeeded and writes of account Secrets, until projector and archiver have acknowledged them")
	full.Retention, full.Discard, full.MaxBytes = jetstream.InterestPolicy, jetstream.DiscardNew, s.options.MaxBytes
	unsure := config(unanswered, ".*", "allowed requests whose answer says nothing, the newest of each namespace")
	unsure.MaxMsgsPerSubject = maxUnanswered
	received := config(intents, ".>", "requests received, for an hour")
	received.MaxAge = intentsAge
	received.RePublish = &jetstream.RePublish{Source: subjectRoot + string(intents) + ".>", Destination: storedRoot + ">", HeadersOnly: true}
	return []jetstream.StreamConfig{
		full, unsure, received, config(attempts, ".>", "refused requests and dry runs, the newest that fit"), s.batchesConfig(),
		s.bucketConfig(evidenceBucket, "the audit events that histories rest on, by digest of the account", s.options.EvidenceBytes),
		s.bucketConfig(gapsBucket, "the stretches of audit logs that are known to be missing", gapsBytes),
	}
}

// ensure creates what is missing of streams, consumers and buckets, and brings the rest to this version's configuration.
// A stream that keeps a message for those consumers only that exist when it arrives is created shut: nobody's message is
// taken, and acknowledged, before its consumers are there.
func (s *Stream) ensure(ctx context.Context) error {
	s.lookup.Lock()
	defer s.lookup.Unlock()
	var toOpen []jetstream.StreamConfig
	replicas := 1
	for _, c := range s.streamConfigs() {
		c.Replicas = max(c.Replicas, replicas) // where limits are kept, a new stream is replicated like the existing ones
		isShut, err := s.ensureStream(ctx, &c)
		if err != nil {
			return fmt.Errorf("reconcile stream %s: %w", c.Name, err)
		}
		replicas = c.Replicas
		if isShut {
			toOpen = append(toOpen, c)
		}
	}
	for consumer := range readings {
		if err := s.ensureConsumer(ctx, consumer); err != nil {
			return fmt.Errorf("reconcile consumer %s: %w", consumer, err)
		}
	}
	for _, c := range toOpen {
		if _, err := s.js.UpdateStream(ctx, c); err != nil {
			return fmt.Errorf("open stream %s: %w", c.Name, err)
		}
	}
	s.created = true
	return nil
}

// ensureAtStart bears with a cluster that is not ready yet: one that starts or elects leaders, or one that many processes
// ask at once for the same.
func (s *Stream) ensureAtStart(ctx context.Context) error {
	deadline := time.Now().Add(startTimeout)
	for attempt := 1; ; attempt++ {
		err := s.ensure(ctx)
		if err == nil || ctx.Err() != nil || !isBusy(err) || time.Now().After(deadline) {
			return err
		}
		s.log.Warn("the stream is not ready; retrying", "error", s.withRequirement(err))
		pause(ctx, attempt)
	}
}

// codeNoLeader and codeUnavailable are what a cluster says that has not settled.
const (
	codeUnavailable jetstream.ErrorCode = 10008
	codeNoLeader    jetstream.ErrorCode = 10009
)

// isBusy reports whether an error says that nobody answers, or not yet, or that another process came first.
func isBusy(err error) bool {
	var api *jetstream.APIError
	if errors.As(err, &api) {
		return api.ErrorCode == codeUnavailable || api.ErrorCode == codeNoLeader || errors.Is(err, jetstream.ErrStreamNameAlreadyInUse)
	}
	return errors.Is(err, errNoLeader) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, nats.ErrNoResponders)
}

func (s *Stream) ensureStream(ctx context.Context, c *jetstream.StreamConfig) (isShut bool, err error) {
	c.Metadata = s.metadata()
	stream, err := s.lookUpStream(ctx, c.Name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		first := *c
		if c.Retention == jetstream.InterestPolicy {
			first = shut(*c)
		}
		stream, err = s.js.CreateStream(ctx, first)
	}
	if err != nil {
		return false, err
	}
	is := stream.CachedInfo()
	if err := checkFormat(is.Config.Metadata); err != nil {
		return false, err
	}
	c.Metadata[createdKey] = createdAt(is).Format(time.RFC3339Nano)
	s.compare(c.Name, object{createdAt(is), is.State.LastSeq})
	if s.options.Existing || s.options.KeepLimits {
		c.MaxBytes, c.Replicas = is.Config.MaxBytes, is.Config.Replicas
	}
	// An older release or a fallback manager may have reconfigured the stream since this process started.
	outdated := !s.created || is.Config.Metadata[managerKey] != configuredManager && !s.options.Existing
	if isShut = slices.Equal(is.Config.Subjects, shut(*c).Subjects); !isShut && outdated {
		_, err = s.js.UpdateStream(ctx, *c)
	}
	return isShut, err
}

// shut is the stream on a subject that nobody publishes on.
func shut(c jetstream.StreamConfig) jetstream.StreamConfig {
	c.Subjects = []string{subjectRoot + "shut." + c.Name}
	return c
}

func (s *Stream) ensureConsumer(ctx context.Context, consumer Consumer) error {
	reading := readings[consumer]
	found, err := s.lookUpConsumer(ctx, consumer)
	if missing := errors.Is(err, jetstream.ErrConsumerNotFound); missing || err == nil && !s.created {
		if missing {
			if err := s.recordLostConsumer(ctx, consumer); err != nil {
				return err
			}
		}
		var made jetstream.Consumer
		made, err = s.js.CreateOrUpdateConsumer(ctx, streamNames[reading.of], jetstream.ConsumerConfig{
			Durable:       string(consumer),
			DeliverPolicy: jetstream.DeliverAllPolicy,
			AckPolicy:     jetstream.AckExplicitPolicy,
			AckWait:       reading.ackWait,
			MaxDeliver:    -1,
			MaxAckPending: reading.inHand,
			Metadata:      s.metadata(),
		})
		if missing { // of one that was there a server that has started again says another time
			found = made
		}
	}
	if err == nil {
		s.compare(string(consumer), object{created: found.CachedInfo().Created})
	}
	return err
}

func (s *Stream) lookUpConsumer(ctx context.Context, consumer Consumer) (jetstream.Consumer, error) {
	found, err := s.js.Consumer(ctx, streamNames[readings[consumer].of], string(consumer))
	if err != nil {
		return nil, err
	}
	if err := checkLeader(found.CachedInfo().Cluster); err != nil {
		return nil, err
	}
	return found, checkFormat(found.CachedInfo().Config.Metadata)
}

// lookUpStream is for callers that draw conclusions from the stream's state.
func (s *Stream) lookUpStream(ctx context.Context, name string) (jetstream.Stream, error) {
	found, err := s.js.Stream(ctx, name)
	if err != nil {
		return nil, err
	}
	return found, checkLeader(found.CachedInfo().Cluster)
}

var errNoLeader = errors.New("it has no leader")

// checkLeader rejects a response that was sent during an election. It comes from any replica, and the state of one that is
// behind would look like a loss.
func checkLeader(group *jetstream.ClusterInfo) error {
	if group != nil && group.Leader == "" {
		return errNoLeader
	}
	return nil
}

// An object is a stream, a consumer or a bucket as it was seen.
type object struct {
	created time.Time
	last    uint64 // sequence of a stream
}

// compare reports what was lost since the last look: the object was made anew, or it has less than it had, for its server
// does not sync every write and came back from a power cut. What has come since may hide that.
func (s *Stream) compare(name string, is object) {
	was, known := s.seen[name]
	s.seen[name] = is
	if known && (!is.created.Equal(was.created) || is.last < was.last) {
		s.log.Error("part of the stream was lost; run mintlog replay, and check that NATS has sync_interval: always", "object", name)
		s.metrics.recreated.WithLabelValues(name).Inc()
	}
}

// redeliver takes back what an earlier process was handed and did not acknowledge: nobody else reads an embedded
// server's consumers, so nothing needs to wait for an acknowledgement.
func (s *Stream) redeliver(ctx context.Context) error {
	for consumer := range readings {
		if err := s.reset(ctx, consumer); err != nil {
			return err
		}
	}
	return nil
}

// reset makes the consumer start again behind the last message below which all are acknowledged.
func (s *Stream) reset(ctx context.Context, consumer Consumer) error {
	if limitation := s.ServerLimitation(); limitation != "" {
		return fmt.Errorf("restart the NATS server that leads consumer %s: %s", consumer, limitation)
	}
	if _, err := s.js.ResetConsumer(ctx, streamNames[readings[consumer].of], string(consumer)); err != nil {
		return fmt.Errorf("reset consumer %s: %w", consumer, err)
	}
	return nil
}
