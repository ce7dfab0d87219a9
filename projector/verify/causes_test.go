package verify

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const projectorUser = "system:serviceaccount:mintlog:projector"

var (
	ownUsers   = []string{auditlog.MintServer, projectorUser}
	signingKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	morning    = time.Now().UTC().Truncate(24 * time.Hour).Add(-18 * time.Hour) // of yesterday
)

func hoursLater(hours int) time.Time { return morning.Add(time.Duration(hours) * time.Hour) }

// A batch is the rows that the archiver sends, with the seal last.
type batch []map[string]string

func (b batch) number() (series string, number int) {
	number, _ = strconv.Atoi(b[len(b)-1]["number"])
	return b[len(b)-1]["series"], number
}

// A world is an installation with one account. Its rows reach a real VictoriaLogs only when it is verified.
type world struct {
	t        *testing.T
	secret   *corev1.Secret
	book     ledger.Ledger
	shown    history.History
	writes   []annotation.Write
	stored   []batch
	record   seals.Record
	accepted coverage.Accepted
	since    time.Time
	flags    []string // of VictoriaLogs
	dropped  string   // a query for the rows that VictoriaLogs is going to delete
}

func newWorld(t *testing.T) *world {
	secret, _ := minted("postgres-orders.app", hoursLater(-24*20))
	secret.UID = "uid-postgres-orders.app"
	return &world{t: t, secret: secret, book: ledger.Ledger{Account: strings.Repeat("a", 32)}, record: seals.Record{
		Created: hoursLater(-24 * 30), Heads: archive.Heads{}, Keys: []ed25519.PublicKey{signingKey.Public().(ed25519.PublicKey)},
	}}
}

// mint adds a ledger entry and returns its events: the reception, the commit and the final one.
func (w *world) mint(hours int) []event.Event { return w.mintAt(hoursLater(hours)) }

func (w *world) mintAt(at time.Time) []event.Event {
	request := auditlog.Mint(at, len(w.book.Entries))
	w.book = w.book.Append(ledger.Entry{
		ID: fmt.Sprintf("%032d", len(w.book.Entries)), Operation: ledger.Mint, At: request.RequestReceivedTimestamp, AuditID: request.AuditID,
		Caller: w.book.CallerDigest(request.AuditID, "jane"), Stored: w.book.StoredDigest(request.AuditID, nil),
		Sender: match.SenderDigest(request.AuditID, request.User, request.SourceIPs),
	})
	return []event.Event{auditlog.Received(request), auditlog.Commit(request, time.Millisecond), request}
}

// projectedMint is a mint that the projector has added to the history. Its write is the last event.
func (w *world) projectedMint(hours int) []event.Event {
	events := w.mint(hours)
	entry := history.Entry{ID: w.book.Newest().ID, Revision: w.book.Newest().Revision, By: "jane", Response: history.Success}
	w.shown.Entries = append([]history.Entry{entry}, w.shown.Entries[:min(len(w.shown.Entries), history.MaxEntries-1)]...)
	return append(events, auditlog.Write(events[2], time.Second, projectorUser, "patch"))
}

// write is a patch of the account Secret.
func write(hours int, user string) []event.Event {
	return []event.Event{auditlog.Write(auditlog.Mint(hoursLater(hours), 900+hours), 0, user, "patch")}
}

func (w *world) writeDirectly(hours int) []event.Event {
	w.secret.Data = map[string][]byte{corev1.BasicAuthPasswordKey: []byte("written directly")}
	return write(hours, "root")
}

// unrelated is a request for another account.
func unrelated(hours int) []event.Event {
	e := auditlog.Mint(hoursLater(hours), 500+hours)
	e.ObjectRef.Name = "other.app"
	return []event.Event{e}
}

// sign returns the batches of a new chain.
func (w *world) sign(key ed25519.PrivateKey, events ...[]event.Event) (batches []batch) {
	var open batch
	capture := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := gzip.NewReader(r.Body)
		for decoder := json.NewDecoder(body); assert.NoError(w.t, err) && decoder.More(); {
			var row map[string]string
			err = decoder.Decode(&row)
			if open = append(open, row); row["seal"] != "" {
				batches, open = append(batches, open), nil
			}
		}
	}))
	defer capture.Close()
	require.NoError(w.t, archive.New(capture.URL, archive.DefaultCluster, nil).Import(w.t.Context(), key, events...))
	return batches
}

// archive signs, stores and records batches.
func (w *world) archive(events ...[]event.Event) {
	w.stored = w.sign(signingKey, events...)
	w.confirm(w.stored...)
}

func (w *world) confirm(batches ...batch) {
	for _, b := range batches {
		series, number := b.number()
		w.record.Heads[series] = archive.Head{Number: number, Digest: fmt.Sprintf("%x", sha256.Sum256([]byte(b[len(b)-1]["seal"])))}
	}
}

func (w *world) remove(batches ...int) {
	for _, i := range batches {
		w.stored[i] = nil
	}
}

// gapOf is what the archiver records when it abandons a batch.
func (w *world) gapOf(i int) gap.Gap {
	series, number := w.stored[i].number()
	first, _ := time.Parse(time.RFC3339Nano, w.stored[i][0]["_time"])
	return gap.Gap{Source: coverage.Batches{Series: series, First: number, Last: number}.Source(), From: first, Until: first.Add(time.Second), FoundAt: time.Now()}
}

func (w *world) verify() *Report {
	logs := victorialogs.Start(w.t, w.flags...)
	defer logs.Kill()
	var body bytes.Buffer
	for _, row := range slices.Concat(w.stored...) {
		require.NoError(w.t, json.NewEncoder(&body).Encode(row))
	}
	response, err := http.Post(logs.URL+"/insert/jsonline?_stream_fields=log_source,stage,verb", "application/stream+json", &body)
	require.NoError(w.t, err)
	require.NoError(w.t, response.Body.Close())
	victorialogs.Flush(w.t, logs.URL)
	wait.True(w.t, func() bool { return w.dropped == "" || len(victorialogs.Rows(w.t, logs.URL, w.dropped)) == 0 })

	w.secret.Annotations = map[string]string{ledger.Annotation: w.book.Encode(), history.Annotation: w.shown.Encode()}
	if len(w.writes) > 0 {
		w.secret.Annotations[annotation.DirectWrites] = annotation.EncodeWrites(w.writes)
	}
	if len(w.shown.Entries)+len(w.shown.Findings)+len(w.shown.Writers) == 0 {
		delete(w.secret.Annotations, history.Annotation)
	}
	record := w.record
	record.Gaps = w.accepted.Overlay(record.Gaps)
	report, err := Cluster(w.t.Context(), Options{
		Archive: archive.New(logs.URL, archive.DefaultCluster, nil), Record: &record, OwnUsers: ownUsers, Since: w.since,
		Now: time.Now().Add(2 * time.Hour), // no batch is pending merely because it is new
		Secrets: func(_ context.Context, handle func(*corev1.Secret)) error {
			if len(w.book.Entries) > 0 {
				handle(w.secret)
			}
			return nil
		},
	})
	require.NoError(w.t, err)
	return report
}

func (w *world) acceptAll() {
	losses := w.verify().Losses
	require.NotEmpty(w.t, losses)
	for _, l := range losses {
		w.accepted = w.accepted.With(l.Gap, time.Now(), "known")
	}
}

// summary is the result and its reasons. Those about the account start with "account:", and fatal ones end with "!".
func summary(r *Report) string {
	var all []string
	fatal := map[bool]string{true: "!"}
	for _, d := range r.Log.Differences {
		all = append(all, string(d.Fault))
	}
	for _, d := range r.Log.Doubts {
		all = append(all, string(d.Reason)+fatal[d.Fatal])
	}
	for _, g := range r.Gaps {
		all = append(all, map[bool]string{true: "open", false: "accepted"}[g.AcceptedAt.IsZero()])
	}
	for range r.Histories {
		all = append(all, "account:differs")
	}
	for _, u := range r.Unverified {
		all = append(all, "account:"+string(u.Reason)+fatal[u.Fatal])
	}
	slices.Sort(all)
	return strings.Join(append([]string{string(r.Result)}, slices.Compact(all)...), " ")
}

type causeCase struct {
	name, want string
	arrange    func(*world)
}

func checkCauses(t *testing.T, cases []causeCase) {
	t.Parallel()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			c.arrange(w)
			assert.Equal(t, c.want, summary(w.verify()))
		})
	}
}

func TestChangeWithoutARow(t *testing.T) {
	unattributed := func(w *world) {
		first := w.projectedMint(0)
		w.mint(1)
		w.archive(first, unrelated(4))
	}
	checkCauses(t, []causeCase{
		{"none", "Intact", func(w *world) { w.archive(w.projectedMint(0), w.projectedMint(1)) }},
		{"unattributed", "Inconclusive account:MissingChange", unattributed},
		{"before the oldest row", "Inconclusive account:MissingChange", func(w *world) { w.mint(-48); w.archive(unrelated(0)) }},
		{"before the retention", "Intact", func(w *world) { w.projectedMint(-24 * 9); w.archive(unrelated(0)) }},
		{"attributed", "Inconclusive account:MissingChange!", func(w *world) { w.projectedMint(1); w.archive(unrelated(0), unrelated(4)) }},
		{"attributed, while the archiver is behind", "Inconclusive NoProbe account:Pending", func(w *world) {
			w.projectedMint(1)
			w.archive(unrelated(0), unrelated(4))
			w.record.HasGaps, w.record.Probing.RequiredFrom = true, hoursLater(1)
		}},
		{"in a gap", "Inconclusive account:Gap open", func(w *world) {
			unattributed(w)
			w.record.Gaps = []gap.Gap{{Source: "file:audit.log", From: hoursLater(1), Until: hoursLater(2), FoundAt: hoursLater(3)}}
		}},
		{"accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) { unattributed(w); w.acceptAll() }},
		{"next to an accepted one", "Inconclusive accepted account:MissingChange", func(w *world) { unattributed(w); w.acceptAll(); w.mint(1) }},
	})
}

func TestLostBatches(t *testing.T) {
	fill := func(w *world) {
		w.archive(unrelated(0), w.projectedMint(1), unrelated(2), w.projectedMint(3), unrelated(4))
	}
	abandon := func(w *world) { fill(w); w.record.Gaps = []gap.Gap{w.gapOf(1)} }
	checkCauses(t, []causeCase{
		{"the newest", "Tampered Removed account:Gap", func(w *world) { fill(w); w.remove(3, 4) }},
		{"accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) { fill(w); w.remove(1, 3, 4); w.acceptAll() }},
		{"all, accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) { fill(w); w.stored = nil; w.acceptAll() }},
		{"a neighbor of an accepted one", "Tampered Removed accepted account:AcceptedGap", func(w *world) { fill(w); w.remove(3); w.acceptAll(); w.remove(2) }},
		{"a row, accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) {
			fill(w)
			w.stored[1] = slices.Delete(w.stored[1], 2, 3) // the final event; the reception remains
			w.acceptAll()
		}},
		{"another row of that batch", "Tampered Removed accepted", func(w *world) {
			fill(w)
			w.stored[1] = w.stored[1][1:]
			w.acceptAll()
			w.stored[1] = w.stored[1][1:]
		}},
		{"with a direct write, accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) {
			w.archive(w.projectedMint(0), append(w.writeDirectly(1), write(1, projectorUser)...), unrelated(2))
			w.shown.Writers = []string{"root"}
			w.remove(1)
			w.acceptAll()
		}},
		{"before --since", "Inconclusive Expired", func(w *world) {
			w.archive(unrelated(-48), unrelated(-47), unrelated(0))
			w.remove(1)
			w.since = hoursLater(-24)
		}},
		{"abandoned", "Inconclusive Abandoned! account:Gap open", func(w *world) { abandon(w); w.remove(1) }},
		{"abandoned without some rows", "Inconclusive Abandoned! open", func(w *world) { abandon(w); w.stored[1] = w.stored[1][1:] }},
		{"abandoned without its seal", "Inconclusive Abandoned! Unsigned open", func(w *world) { abandon(w); w.stored[1] = w.stored[1][:4] }},
		{"abandoned and accepted", "Inconclusive accepted account:AcceptedGap", func(w *world) { abandon(w); w.remove(1); w.acceptAll() }},
		{"a neighbor of an abandoned one", "Tampered Abandoned! Removed account:Gap open", func(w *world) { abandon(w); w.remove(1, 2) }},
		{"in a gap of other events", "Tampered Removed open", func(w *world) {
			fill(w)
			w.remove(2)
			w.record.Gaps = []gap.Gap{{Source: gap.Archive + "events", FoundAt: time.Now()}}
		}},
		{"with a forged gap row", "Tampered Removed", func(w *world) {
			fill(w)
			g := w.gapOf(2)
			at := g.From.Format(time.RFC3339Nano)
			w.stored[2] = batch{{"_time": at, "_msg": "gap", "log_source": "mintlog_gap", "cluster": archive.DefaultCluster, "source": g.Source, "from": at, "until": at, "acceptedAt": at}}
		}},
		{"accepted by ingest", "Inconclusive Abandoned! account:Gap open", func(w *world) {
			abandon(w)
			w.remove(1)
			w.record.Gaps[0].AcceptedAt = time.Now()
		}},
		{"out of order after a long outage", "Inconclusive Pending account:Pending", func(w *world) {
			events := w.projectedMint(1)
			w.stored = w.sign(signingKey, unrelated(0), events[:1], events[1:], unrelated(2))
			w.confirm(w.stored[0])
			w.remove(2)
		}},
		{"never recorded, although later ones are", "Tampered Removed", func(w *world) {
			earlier := w.sign(signingKey, unrelated(0), unrelated(1), unrelated(2))
			w.archive(unrelated(3))
			w.stored = append(w.stored, earlier[0], earlier[2])
		}},
	})
}

func TestExpiredDays(t *testing.T) {
	const limit = "-retention.maxDiskSpaceUsageBytes="
	fill := func(w *world) { w.archive(unrelated(-72), unrelated(-24), unrelated(0)) }
	quiet := func(w *world) { w.archive(w.projectedMint(-24 * 9)); w.stored = nil }
	checkCauses(t, []causeCase{
		{"no change during the retention", "Inconclusive Expired", quiet},
		{"no change since --since", "Inconclusive Expired", func(w *world) { quiet(w); w.since = hoursLater(-24 * 5) }},
		{"emptied", "Tampered NothingSigned! Removed", func(w *world) { fill(w); w.stored = nil }},
		{"the oldest day without a disk limit", "Tampered Removed", func(w *world) { fill(w); w.remove(0) }},
		{"dropped for a disk limit", "Inconclusive DiskLimit!", func(w *world) {
			fill(w)
			w.flags, w.dropped = []string{limit + "1"}, "_time:<"+hoursLater(-48).Format(time.RFC3339)
		}},
		{"the retention was raised", "Inconclusive ShorterRetention!", func(w *world) {
			w.archive(unrelated(-24*10), unrelated(0))
			w.remove(0)
			w.flags = []string{"-retentionPeriod=1y"}
		}},
		{"the shorter retention kept the day", "Tampered Removed", func(w *world) { fill(w); w.remove(0); w.flags = []string{"-retentionPeriod=1y"} }},
		{"a disk limit and --since", "Intact", func(w *world) { fill(w); w.remove(0); w.flags, w.since = []string{limit + "1GB"}, hoursLater(-24) }},
		{"a later day despite a disk limit", "Tampered Removed", func(w *world) { fill(w); w.remove(1); w.flags = []string{limit + "1GB"} }},
	})
}

func TestProjectorBehind(t *testing.T) {
	checkCauses(t, []causeCase{
		{"the first mint", "Inconclusive account:ProjectorBehind", func(w *world) { w.archive(w.mint(0)) }},
		{"a later mint", "Inconclusive account:ProjectorBehind", func(w *world) { w.archive(w.projectedMint(0), w.mint(1)) }},
		{"a direct write", "Inconclusive account:ProjectorBehind", func(w *world) { w.archive(w.projectedMint(0), w.writeDirectly(1)) }},
		{"a full volume", "Inconclusive account:MissingChange", func(w *world) {
			var events []event.Event
			for hour := range history.MaxEntries {
				events = append(events, w.projectedMint(hour)...)
			}
			w.archive(events)
			w.mint(12) // reaches neither the history, whose oldest entry it displaces, nor the archive
		}},
		{"the newest entry was erased", "Inconclusive account:HistoryBehind!", func(w *world) { w.archive(w.projectedMint(0), w.mint(1), write(2, projectorUser)) }},
		{"a writer was erased", "Inconclusive account:HistoryBehind!", func(w *world) { w.archive(w.projectedMint(0), w.writeDirectly(1), write(2, projectorUser)) }},
		{"an older entry was erased", "Inconclusive account:HistoryBehind!", func(w *world) { w.archive(w.mint(0), w.projectedMint(1), w.mint(2)) }},
		{"an older entry was forged", "Tampered account:differs", func(w *world) {
			w.archive(w.projectedMint(0), w.mint(1))
			w.shown.Entries[0].ImpersonatedBy = "ivan"
		}},
		{"a writer was invented", "Tampered account:differs", func(w *world) {
			w.archive(w.projectedMint(0), write(2, projectorUser))
			w.shown.Writers = []string{"ivan"}
		}},
		{"the archiver lacks a direct write", "Inconclusive account:Pending", func(w *world) {
			w.archive(w.projectedMint(0))
			w.writeDirectly(1)
			w.shown.Writers, w.secret.ManagedFields = []string{"root"}, []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: hoursLater(1)}}}
		}},
	})
}

func TestContestedEntryWithoutAName(t *testing.T) {
	// In each case the history lacks jane's older mint, and the projector has written a newer one.
	mintEnding := func(w *world, code int, after time.Duration) []event.Event {
		events := w.mint(0)
		events[2].ResponseStatus, events[2].StageTimestamp = &event.ResponseStatus{Code: code}, events[2].StageTimestamp.Add(after)
		return events
	}
	sameAuditID := func(request event.Event, user string, delay time.Duration) event.Event {
		request.User.Username = user
		return auditlog.At(request, request.RequestReceivedTimestamp.Add(delay))
	}
	withReception := func(code int, user string, delay time.Duration) func(*world) {
		return func(w *world) {
			events := mintEnding(w, code, 0)
			w.archive(append(events, auditlog.Received(sameAuditID(events[2], user, delay))), w.projectedMint(1))
		}
	}
	withSuccessOfRoot := func(duration time.Duration, lost bool) func(*world) {
		return func(w *world) {
			events := mintEnding(w, 504, 50*time.Second)
			root := sameAuditID(events[2], "root", time.Millisecond)
			root.ImpersonatedUser, root.ResponseStatus = &event.User{Username: "jane"}, &event.ResponseStatus{Code: 201}
			root.StageTimestamp = root.RequestReceivedTimestamp.Add(duration)
			if lost {
				w.record.Gaps = []gap.Gap{{Source: gap.Projector, From: root.RequestReceivedTimestamp, Until: root.StageTimestamp, FoundAt: hoursLater(1)}}
			}
			w.archive(append(events, auditlog.Received(root), root), w.projectedMint(1))
		}
	}
	checkCauses(t, []causeCase{
		{"it timed out", "Inconclusive account:ProjectorBehind", withReception(504, "ivan", time.Millisecond)},
		{"it succeeded", "Inconclusive account:HistoryBehind!", withReception(201, "ivan", time.Millisecond)},
		{"no other user sent its audit ID", "Inconclusive account:HistoryBehind!", withReception(504, "jane", time.Millisecond)},
		{"another user sent its audit ID too late to have made the change", "Inconclusive account:HistoryBehind!", withReception(504, "ivan", time.Minute)},
		{"the other request ended before the projector's last write", "Inconclusive account:HistoryBehind!", withSuccessOfRoot(time.Second, false)},
		{"the other request ended after the projector's last write", "Inconclusive account:ProjectorBehind", withSuccessOfRoot(2*time.Hour, false)},
		{"the other request ended in a gap of the projector", "Inconclusive account:ProjectorBehind open", withSuccessOfRoot(time.Second, true)},
	})
}

func TestHistoryWithoutItsConflict(t *testing.T) {
	written := func(ago time.Duration, by string) func(*world) {
		return func(w *world) {
			events := w.projectedMint(0)
			rival := auditlog.At(events[2], events[2].RequestReceivedTimestamp.Add(time.Millisecond))
			rival.User.Username, rival.ImpersonatedUser, rival.ResponseStatus = "root", &event.User{Username: "jane"}, &event.ResponseStatus{Code: 503}
			w.archive(append(events, auditlog.Received(rival), rival), write(1, projectorUser))
			w.shown.Entries[0].By = by
			w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: time.Now().Add(2*time.Hour - ago)}}}
		}
	}
	checkCauses(t, []causeCase{
		{"the projector has just written it", "Inconclusive account:Pending", written(time.Second, "jane")},
		{"it has stayed so", "Inconclusive account:HistoryBehind!", written(5*time.Minute, "jane")},
		{"it has just got another name", "Tampered account:differs", written(time.Second, "ivan")},
	})
}

func TestUnsignedRowsDecideNothing(t *testing.T) {
	otherKey := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	invented := []event.Event{auditlog.Mint(hoursLater(2), 77)}
	unsigned := func(w *world, events []event.Event) batch {
		row := w.sign(otherKey, events)[0][0]
		for name := range row {
			if name == "batch" || name == "eventID" || strings.HasPrefix(name, "class.") {
				delete(row, name)
			}
		}
		return batch{row}
	}
	checkCauses(t, []causeCase{
		{"an invented mint", "Inconclusive Unsigned account:Unsigned", func(w *world) {
			w.archive(w.projectedMint(0))
			w.stored = append(w.stored, unsigned(w, invented))
		}},
		{"another cluster with the same name", "Inconclusive EarlierKey account:Unsigned", func(w *world) {
			w.stored = w.sign(signingKey, w.projectedMint(0), write(3, projectorUser))
			w.confirm(w.stored...)
			w.stored = append(w.stored, w.sign(otherKey, invented)...)
		}},
		{"a row that backs a forged finding", "Inconclusive Unsigned account:Unsigned", func(w *world) {
			w.archive(w.projectedMint(0), write(3, projectorUser))
			w.stored, w.shown.Findings = append(w.stored, unsigned(w, invented)), []history.Finding{{Type: history.FindingUncommitted}}
		}},
		{"a row next to a forged name", "Tampered Unsigned account:differs", func(w *world) {
			w.archive(w.projectedMint(0))
			w.stored, w.shown.Entries[0].By = append(w.stored, unsigned(w, invented)), "ivan"
		}},
		{"a sealed copy from a replay", "Inconclusive Unsigned", func(w *world) {
			replayed := unrelated(0)
			replayed[0].Source = "archive"
			w.archive(replayed)
		}},
	})
}

func TestImpersonatedHistoryWithoutItsConflict(t *testing.T) {
	checkCauses(t, []causeCase{{"the projector has just written it", "Inconclusive account:Pending", func(w *world) {
		events := w.projectedMint(0)
		rival := auditlog.At(events[2], events[2].RequestReceivedTimestamp.Add(time.Millisecond))
		rival.ResponseStatus = &event.ResponseStatus{Code: 503}
		events[0].User.Username = "root"
		events[2].User.Username, events[2].ImpersonatedUser = "root", &event.User{Username: "jane"}
		w.archive(append(events, auditlog.Received(rival), rival), write(1, projectorUser))
		w.shown.Entries[0].ImpersonatedBy = "root"
		w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: time.Now().Add(2*time.Hour - time.Second)}}}
	}}})
}
