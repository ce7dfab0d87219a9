package projector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/utils/clock"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

const (
	defaultWorkers = 8
	lateWorkers    = 2
	// How long after the stream has taken its event a request may still be committed: one that has ended without a known
	// answer, and one of which only the reception is known.
	settleUnanswered = ledger.WriteBudget + time.Second
	settleIntents    = ledger.RequestLimit + settleUnanswered

	// commitDelay is what a commit waits for its request, which is logged right after it.
	commitDelay = time.Second

	// The grants come by the account. After a success, which no client can fake, the account is retried as long as the accounts role may be
	// down; a write, which may be of anything that is called like an account Secret, waits no longer than a grant takes.
	successGrace, writeGrace = 24 * time.Hour, time.Minute
	// Waiting for a grant, an account is looked at about each tenth of its newest event's age.
	firstLook, lastLook = 2 * time.Second, 10 * time.Minute

	// starting is how long after it did not answer a kube-apiserver may refuse what it allows: it has not read the roles yet.
	starting = 30 * time.Second

	// fullInterval is how often a full evidence bucket is logged.
	fullInterval = time.Minute

	firstBackoff, lastBackoff = 50 * time.Millisecond, 30 * time.Second
	maxAttempts               = 5  // without a pause, when the Secret changed in between
	maxRefusals               = 12 // over some two minutes; then the events are acknowledged, and the account is retried from its evidence
	keepInterval              = 20 * time.Second
	drainTime                 = 10 * time.Second
	callTimeout               = 15 * time.Second
)

// Options of New.
type Options struct {
	Stream *stream.Stream
	// Client reads and patches Secrets by name. Its own rate limit should be off: the workers bound it.
	Client corev1client.SecretsGetter
	// Rules, if set, lists the grants of Client's identity, which spares a request for each made-up name in a flood.
	Rules authorizationclient.SelfSubjectRulesReviewsGetter
	// Own are the usernames of the mint server, the accounts role and the projector.
	Own     []string
	Workers int // accounts worked on at a time; 0: 8
	// SettleUnanswered is how long a request whose answer is not known may still be committed, and SettleIntents one of
	// which only the reception is known; 0: 11 s and 71 s. What is committed later is not attributed.
	SettleUnanswered, SettleIntents time.Duration
	Clock                           clock.PassiveClock    // nil: the real one
	Log                             *slog.Logger          // nil: slog.Default()
	Registerer                      prometheus.Registerer // nil: metrics are not registered
}

// A Loop turns events into histories on account Secrets. Several may share the stream's consumers.
type Loop struct {
	stream  *stream.Stream
	secrets corev1client.SecretsGetter
	own     []string
	clock   clock.PassiveClock
	log     *slog.Logger
	metrics *metrics

	mutex       sync.Mutex
	fullLogged  time.Time // guarded by mutex: when it was last logged that the evidence bucket is full
	unreachable time.Time // guarded by mutex: when the API server last did not answer

	progress eventProgress
	grants   grantReviews

	// Each has its own queue and workers, so that no number of requests that came to nothing delays those that did.
	events, unanswered, intents *queue
}

// New makes a Loop that Run starts.
func New(o Options) *Loop {
	m := newMetrics(o.Registerer)
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.Log == nil {
		o.Log = slog.Default()
	}
	return &Loop{
		stream:     o.Stream,
		secrets:    o.Client,
		grants:     grantReviews{client: o.Rules},
		own:        slices.Clone(o.Own),
		clock:      o.Clock,
		log:        o.Log,
		metrics:    m,
		events:     newQueue(stream.ProjectorEvents, cmp.Or(o.Workers, defaultWorkers), 0),
		unanswered: newQueue(stream.ProjectorUnanswered, lateWorkers, cmp.Or(o.SettleUnanswered, settleUnanswered)),
		intents:    newQueue(stream.ProjectorIntents, lateWorkers, cmp.Or(o.SettleIntents, settleIntents)),
	}
}

// Run works until ctx is done. It then finishes what it has begun, within 10 s, gives back what it has not, and returns
// nil; or the error for which the stream cannot be consumed any more.
func (l *Loop) Run(ctx context.Context) error {
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	consuming, receiving := errgroup.WithContext(ctx)
	defer context.AfterFunc(receiving, func() { time.AfterFunc(drainTime, cancel) })()
	var working sync.WaitGroup
	queues := []*queue{l.events, l.unanswered, l.intents}
	for _, queue := range queues {
		consuming.Go(func() error {
			defer queue.turns.ShutDown()
			return l.stream.Consume(receiving, queue.consumer, func(m *stream.Message) { l.receive(receiving, queue, m) })
		})
		for range queue.workers {
			working.Go(func() { l.work(work, queue) })
		}
		working.Go(func() { queue.keep(receiving) })
	}
	working.Go(func() { l.retryAccounts(receiving) })
	working.Go(func() { l.renewEvidence(receiving) })
	err := consuming.Wait()
	working.Wait()
	for _, queue := range queues {
		queue.giveBack()
	}
	if err != nil {
		return fmt.Errorf("consume events: %w", err)
	}
	return nil
}

// receive puts a message in its account's hand, or deals with it at once. Then it counts. What has to settle is waited for
// here, in the order in which it came: meanwhile the others stay in the stream, and however many there are, nothing grows.
func (l *Loop) receive(ctx context.Context, queue *queue, m *stream.Message) {
	defer l.metrics.events.WithLabelValues(string(queue.consumer)).Inc()
	reduced, ok := readable(m.Event)
	if !ok {
		l.ack(m)
		return
	}
	reduced.Source = m.Event.Source
	m.Event = reduced
	t := targetOf(reduced)
	if _, isRequest := reduced.Operation(); !isRequest && !reduced.IsWrite() { // of a KMS
		l.ack(m)
		return
	}
	if !t.possible() || reduced.IsWrite() && !matters(reduced, l.own) {
		l.ack(m)
		return
	}
	if queue.settle > 0 && !sleep(ctx, queue.settle-l.clock.Since(m.Stored)) || !queue.reserve(ctx) {
		_ = m.NakWithDelay(0) // without it the message comes again by itself, later
		return
	}
	delay := time.Duration(0)
	if isOwn(reduced, l.own) {
		delay = commitDelay
	}
	queue.add(t, m, delay)
}

// sleep reports false if ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return d <= 0
	}
}

// matters reports whether a write of the Secret can change a history: not a deletion, nor our own patches, this loop's
// among them.
func matters(write event.Event, own []string) bool {
	if isOwn(write, own) {
		return isCommit(write)
	}
	return write.Verb != "delete"
}

func (l *Loop) ack(m *stream.Message) {
	if err := m.Ack(); err != nil {
		l.log.Warn("failed to acknowledge an event; it will be redelivered", "error", err)
	}
}

func (l *Loop) work(ctx context.Context, queue *queue) {
	for {
		t, shutdown := queue.turns.Get()
		if shutdown {
			return
		}
		l.handle(ctx, queue, t)
		queue.turns.Done(t)
	}
}

// handle projects the account, then acknowledges the messages.
func (l *Loop) handle(ctx context.Context, queue *queue, t target) {
	messages := queue.inHand(t)
	if len(messages) == 0 {
		queue.turns.Forget(t)
		return
	}
	err := errNotGranted
	if !l.isKnownUnreadable(ctx, queue, t, messages) {
		err = l.project(ctx, t, messages)
	}
	if unreadable(err) {
		if err = l.postpone(ctx, queue, t, messages, err); err == nil {
			queue.turns.Forget(t)
			return
		}
	}
	attempt := queue.turns.NumRequeues(t) + 1
	postponed := errors.Is(err, errRefused) && attempt > maxRefusals && l.scheduleRetry(ctx, t, l.clock.Now()) == nil
	if err != nil {
		l.metrics.failures.WithLabelValues(reason(err)).Inc()
		l.log.Log(ctx, severity(err, attempt), "projecting an account", "namespace", t.namespace, "credential", t.credential,
			"events", len(messages), "attempt", attempt, "postponed", postponed, "error", err)
		if !postponed {
			queue.turns.AddRateLimited(t)
			return
		}
	}
	queue.turns.Forget(t)
	queue.release(t, messages)
	for _, m := range messages {
		l.ack(m)
	}
}

// severity is low for what traffic on the account explains: that its Secret has changed in between.
func severity(err error, attempt int) slog.Level {
	if errors.Is(err, errChanged) && attempt <= maxAttempts {
		return slog.LevelDebug
	}
	return slog.LevelWarn
}

// Refold recomputes an account's history from its stored evidence, and writes it if it differs. An account that no
// longer exists is not an error.
func (l *Loop) Refold(ctx context.Context, namespace, credential string) error {
	t := target{namespace, credential}
	if !t.possible() {
		return nil
	}
	err := l.withAccount(ctx, t, func(a Account, secret *corev1.Secret) error {
		a.isRepair = true
		return l.foldWithParked(ctx, a, secret, nil)
	})
	if unreadable(err) { // the grant is deleted with the Secret
		return nil
	}
	return err
}

// project brings the account's history up to what is known with the messages.
func (l *Loop) project(ctx context.Context, t target, messages []*stream.Message) error {
	return l.withAccount(ctx, t, func(a Account, secret *corev1.Secret) error { return l.foldWithParked(ctx, a, secret, messages) })
}

// withAccount reads an account and calls fold, again if the Secret has changed meanwhile.
func (l *Loop) withAccount(ctx context.Context, t target, fold func(Account, *corev1.Secret) error) error {
	var err error
	for range maxAttempts {
		var secret *corev1.Secret
		secret, err = l.read(ctx, t)
		switch {
		case apierrors.IsNotFound(err):
			return errNoSecret
		case apierrors.IsForbidden(err) && !l.starts():
			return errNotGranted
		case apierrors.IsForbidden(err):
			return safe(errRead, err)
		case err != nil:
			l.mutex.Lock()
			l.unreachable = l.clock.Now()
			l.mutex.Unlock()
			return safe(errRead, err)
		case secret.Type != corev1.SecretTypeBasicAuth || secret.Labels[event.AccountLabel] != "true":
			return nil
		}
		book, broken := ledger.Parse(secret.Annotations[ledger.Annotation])
		if broken != nil { // whoever reads the account sees it, and there is nothing to fold
			return nil
		}
		if err = fold(t.of(secret, book), secret); !errors.Is(err, errChanged) && !errors.Is(err, errRefused) {
			return err
		}
		l.metrics.conflicts.Inc()
	}
	return err
}

func (l *Loop) read(ctx context.Context, t target) (*corev1.Secret, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return l.secrets.Secrets(t.namespace).Get(ctx, t.secret(), metav1.GetOptions{})
}

// starts reports whether the API server may have started just now.
func (l *Loop) starts() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return !l.unreachable.IsZero() && l.clock.Since(l.unreachable) < starting
}

// Why an account cannot be read, yet or any more.
var (
	errNotGranted = errors.New("no permission to read the account Secret")
	errNoSecret   = errors.New("the account has no Secret") // or it is just being put back from a backup
)

// unreadable reports whether an error means that the account is deleted or not granted yet. The projector cannot tell which.
func unreadable(err error) bool { return errors.Is(err, errNotGranted) || errors.Is(err, errNoSecret) }

// isSuccess reports whether the event is a request that was seen to succeed.
func isSuccess(e event.Event) bool {
	_, isRequest := e.Operation()
	return isRequest && e.Outcome() == event.Succeeded
}
