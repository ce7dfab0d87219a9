package archives

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var ownUsers = []string{auditlog.MintServer}

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

// generate returns the audit log of some accounts over three days, and their Secrets as the projector leaves them.
func generate(random *rand.Rand) (events []event.Event, secrets []corev1.Secret) {
	const accounts, requestsEach = 20, 9
	start := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -4).Add(time.Hour)
	for i := range accounts {
		account := projector.Account{Namespace: fmt.Sprint("tenant-", i%3), Credential: fmt.Sprintf("db-%d.app", i), StoredMatches: true}
		account.UID, account.Ledger.Account = "uid-"+account.Credential, fmt.Sprintf("%032x", i)
		for n := range requestsEach {
			number := i*requestsEach + n
			at := start.Add(time.Duration(n)*8*time.Hour + time.Duration(i)*7*time.Second)
			request := generateRequest(random, auditlog.Mint(at, number), &account)
			logged, isCommitted := generateOutcome(random, request, n == 0)
			events = append(events, logged...)
			if isCommitted {
				operation, _ := request.Operation()
				account.Ledger = account.Ledger.Append(ledger.Entry{
					ID: fmt.Sprintf("%032x", number), Operation: operation, At: request.StageTimestamp, AuditID: request.AuditID,
					Caller: account.Ledger.CallerDigest(request.AuditID, request.EffectiveUser()), Stored: account.Ledger.StoredDigest(request.AuditID, nil),
				})
			}
		}
		secrets = append(secrets, corev1.Secret{ObjectMeta: metav1.ObjectMeta{
			Namespace: account.Namespace, Name: account.Credential + event.AccountSecretSuffix, UID: types.UID(account.UID),
			Annotations: map[string]string{ledger.Annotation: account.Ledger.Encode(), history.Annotation: projector.Fold(account, events, ownUsers).Encode()},
		}})
	}
	return events, secrets
}

func generateRequest(random *rand.Rand, e event.Event, account *projector.Account) event.Event {
	e.ObjectRef.Namespace, e.ObjectRef.Name, e.ObjectRef.Subresource = account.Namespace, account.Credential, pick(random, "mint", "mint", "revoke")
	e.User.Username = pick(random, "jane", "ivan", `O'Brien "q" \`, "ü€𝄞", "<a&b>\u2028")
	e.User.Groups = pick(random, e.User.Groups, nil, []string{`a","b`, "\x01", ""})
	e.UserAgent = pick(random, e.UserAgent, "", "line\nbreak", "007")
	switch random.IntN(30) {
	case 0:
		e.UserAgent = strings.Repeat("too long for a row ", 15_000)
	case 1, 2, 3, 4:
		e.ImpersonatedUser = &event.User{Username: "olga", Extra: map[string][]string{"username": {"mira"}}}
	}
	return e
}

// generateOutcome returns what the audit log has of a request.
func generateOutcome(random *rand.Rand, request event.Event, mustCommit bool) (logged []event.Event, isCommitted bool) {
	received, commit := auditlog.Received(request), auditlog.Commit(request, 3*time.Millisecond)
	timedOut, dryRun := request, request
	timedOut.ResponseStatus = &event.ResponseStatus{Code: 504}
	dryRun.RequestURI += "&dryRun=All"
	if mustCommit || random.IntN(2) == 0 {
		return []event.Event{received, pick(random, request, request, timedOut), commit}, true
	}
	return pick(random,
		[]event.Event{received, timedOut},
		[]event.Event{received},
		[]event.Event{received, auditlog.Refused(request)},
		[]event.Event{dryRun},
		[]event.Event{request},
		[]event.Event{commit},
		[]event.Event{auditlog.Write(request, 0, "mallory", pick(random, "patch", "update", "delete"))},
	), false
}

type row = map[string]string

// A state is what verify reads.
type state struct {
	rows    []row
	secrets []corev1.Secret
}

func (s *state) clone() *state {
	copied := &state{}
	for _, r := range s.rows {
		copied.rows = append(copied.rows, maps.Clone(r))
	}
	for _, secret := range s.secrets {
		copied.secrets = append(copied.secrets, *secret.DeepCopy())
	}
	return copied
}

// The log sources.
const eventRows, sealRows, changeRows = "audit_log", "mintlog_seal", "mintlog_change"

func (s *state) of(source string) []row {
	return slices.DeleteFunc(slices.Clone(s.rows), func(r row) bool { return r["log_source"] != source })
}

// A damage changes a state at random.
type damage struct {
	name  string
	apply func(*rand.Rand, *state)
}

func removal(source string) damage {
	return damage{"remove a row of " + source, func(random *rand.Rand, s *state) {
		victim := pick(random, s.of(source)...)
		s.rows = slices.DeleteFunc(s.rows, func(r row) bool { return maps.Equal(r, victim) })
	}}
}

func edit(source string) damage {
	return damage{"edit a row of " + source, func(random *rand.Rand, s *state) {
		victim := pick(random, s.of(source)...)
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(victim)), func(name string) bool { return name == "_time" })
		name := pick(random, names...)
		victim[name] = pick(random, "", "mallory", victim[name]+" ")
	}}
}

// insertion adds a copy of a row. An empty value in changes removes a field.
func insertion(name, source string, changes row) damage {
	return damage{"insert " + name, func(random *rand.Rand, s *state) {
		copied := maps.Clone(pick(random, s.of(source)...))
		maps.Copy(copied, changes)
		s.rows = append(s.rows, copied)
	}}
}

func unsigned(changes row) row {
	maps.Copy(changes, row{"batch": "", "eventID": "", "class.action": "", "class.outcome": "", "class.origin": "", "class.kind": ""})
	return changes
}

var damages = []damage{
	removal(eventRows), removal(sealRows), removal(changeRows),
	edit(eventRows), edit(sealRows), edit(changeRows),
	insertion("a duplicate", eventRows, nil),
	insertion("another user into a batch", eventRows, row{"user_username": "mallory"}),
	insertion("a shipper's copy", eventRows, unsigned(row{})),
	insertion("an unsigned row with another user", eventRows, unsigned(row{"user_username": "mallory"})),
	insertion("an unsigned request", eventRows, unsigned(row{"auditID": "invented"})),
	insertion("an unreadable row", eventRows, unsigned(row{"stageTimestamp": "soon"})),
	insertion("a change row", changeRows, row{"user": "mallory"}),
	{"remove a batch", func(random *rand.Rand, s *state) {
		batch := pick(random, s.of(sealRows)...)["batch"]
		s.rows = slices.DeleteFunc(s.rows, func(r row) bool { return r["batch"] == batch })
	}},
	{"remove a day", func(random *rand.Rand, s *state) {
		day := pick(random, s.rows...)["_time"][:len(time.DateOnly)]
		s.rows = slices.DeleteFunc(s.rows, func(r row) bool { return strings.HasPrefix(r["_time"], day) })
	}},
	{"add a proxy's field", func(_ *rand.Rand, s *state) {
		for _, r := range s.rows {
			r["environment"] = "production"
		}
	}},
	{"edit a history", func(random *rand.Rand, s *state) {
		annotations := pick(random, s.secrets...).Annotations
		shown, _ := history.Parse(annotations[history.Annotation]) // the projector encoded it
		shown.Entries[0].ImpersonatedBy = "mallory"
		annotations[history.Annotation] = shown.Encode()
	}},
	{"remove a history", func(random *rand.Rand, s *state) { delete(pick(random, s.secrets...).Annotations, history.Annotation) }},
}
