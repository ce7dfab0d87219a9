package webhook

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// minted is when mintItem happened, long before it is posted.
var minted = time.Date(2026, 8, 21, 10, 0, 0, 0, time.UTC)

// withGaps starts a receiver that records gaps.
func withGaps(t *testing.T, format envelope.Format) (*bench, *heart) {
	b, h := newBench(t), &heart{}
	b.options.Heart, b.options.Format = h, format
	b.start()
	return b, h
}

func (h *heart) recorded() []gap.Gap {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.gaps)
}

func (h *heart) failGaps(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.noGaps = err
}

func edit(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

func TestSkippedRecordIsAGap(t *testing.T) {
	mint := mintItem("x")
	for name, test := range map[string]struct {
		format         envelope.Format
		body, encoding string
		status         int
		timed          bool // the gap lies where the event happened, not where it arrived
	}{
		"incomplete":            {body: listOf(mintItem("")), status: 200, timed: true},
		"malformed":             {body: listOf(edit(mint, `"jane"`, `["jane"]`)), status: 200, timed: true},
		"oversized":             {body: listOf(edit(mint, "/mint", "/mint?"+strings.Repeat("a", envelope.MaxEvent))), status: 200, timed: true},
		"two users":             {body: edit(mint, `"user":{"username":"jane"}`, `"user_username":"jane","user_username":"eve"`), status: 200, timed: true},
		"wrong format":          {body: fmt.Sprintf(`[{"date":1,"log":%q}]`, mint), status: 400, timed: true},
		"wrong format, in part": {body: listOf(otherItem, fmt.Sprintf(`{"log":%q}`, mint)), status: 200, timed: true},
		"truncated":             {format: envelope.CloudWatch, body: auditlog.CloudWatch([]string{mint[:450]}), status: 200},
		"invalid JSON":          {body: `{"items":[` + mint[:450], status: 400},
		"damaged compression":   {body: listOf(mint), encoding: "gzip", status: 400},
		"unknown compression":   {body: listOf(mint), encoding: "br", status: 415},
	} {
		t.Run(name, func(t *testing.T) {
			b, h := withGaps(t, test.format)
			post := func() int {
				a, err := b.send(b.client, http.MethodPost, "/audit/cp-1", test.encoding, []byte(test.body))
				require.NoError(t, err)
				return a.status
			}
			h.failGaps(errors.New("the stream is down"))
			require.Equal(t, 503, post(), "the sender keeps the batch until the gap is stored")
			h.failGaps(nil)
			require.Equal(t, test.status, post())
			gaps := h.recorded()
			require.Len(t, gaps, 1)
			_, err := gaps[0].Kept()
			require.NoError(t, err)
			assert.Equal(t, "webhook:cp-1", gaps[0].Source)
			assert.Equal(t, test.timed, gaps[0].Explains(minted))
			assert.Equal(t, !test.timed, gaps[0].Explains(b.options.Now()))
		})
	}
}

func TestNoGapWithoutALoss(t *testing.T) {
	withBody := func(body string) string {
		return edit(otherItem, `"get"`, `"patch"`, `"code":200}`, `"code":200},"requestObject":`+body)
	}
	t.Run("what a client can put into its own event", func(t *testing.T) {
		b, h := withGaps(t, envelope.Plain)
		require.Equal(t, 200, b.post(listOf(
			withBody(`"credentials.cozystack.io`+strings.Repeat("a", envelope.MaxEvent)+`"`),
			withBody("{\"a\":\"credentials.cozystack.io\xff\",\"a\":"+mintItem("")+"}"),
			edit(mintItem("denied"), `"code":201`, `"message":"`+strings.Repeat("a", envelope.MaxEvent)+`","code":403`),
		)).status)
		assert.Empty(t, h.recorded())
		assert.Empty(t, b.kept())
	})
	t.Run("another event that the provider truncated", func(t *testing.T) {
		b, h := withGaps(t, envelope.CloudWatch)
		require.Equal(t, 200, b.post(auditlog.CloudWatch([]string{strings.TrimSuffix(withBody(`{"a":"b`), "}")})).status)
		assert.Empty(t, h.recorded())
		assert.Empty(t, b.kept())
	})
	t.Run("a body without events", func(t *testing.T) {
		b, h := withGaps(t, envelope.Plain)
		for _, body := range []string{"", "test", `{"kind":"Status"}`} {
			require.Equal(t, 400, b.post(body).status)
		}
		assert.Empty(t, h.recorded())
	})
	t.Run("an interrupted upload, which the sender repeats", func(t *testing.T) {
		b, h := withGaps(t, envelope.Plain)
		started := readerFunc(func([]byte) (int, error) {
			wait.True(t, func() bool { return len(b.receiver.slots) == 1 })
			return 0, io.EOF
		})
		body := io.MultiReader(strings.NewReader(listOf(mintItem("1"))[:400]), started, iotest.ErrReader(io.ErrClosedPipe))
		_, err := b.client.Post("https://"+b.receiver.Address().String()+"/audit/cp-1", "application/json", body)
		require.Error(t, err)
		wait.True(t, func() bool { return b.rejected(unreadable) == 1 })
		assert.Empty(t, h.recorded())
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// These are records of Fluent Bit's http output after a JSON parser and filters.
func TestParsedRecords(t *testing.T) {
	const received, user = `"requestReceivedTimestamp":"2026-08-21T10:00:00.000001Z",`, `"user":{"username":"jane"}`
	mint := edit(mintItem("1"), `{"level"`, `{"date":1787306400.000001,"kind":"Event","level"`)
	want, _, err := ingest.Decode([]byte(mint))
	require.NoError(t, err)
	want.Source = "webhook:cp-1"
	for name, record := range map[string]string{
		"unchanged":             mint,
		"time in seconds":       edit(mint, received, ""),
		"time in ISO 8601":      edit(mint, received, "", "1787306400.000001", `"2026-08-21T10:00:00.000001Z"`),
		"lifted user":           edit(mint, user, `"user_username":"jane","user_agent":"x"`),
		"copied user":           edit(mint, user, user+`,"user_username":"jane"`),
		"lifted user, no time":  edit(mint, user, `"user_username":"jane"`, received, ""),
		"flattened, as strings": edit(mint, `"responseStatus":{"metadata":{},"code":201}`, `"responseStatus.code":"201"`, `["192.0.2.7"]`, `"[\"192.0.2.7\"]"`),
	} {
		t.Run(name, func(t *testing.T) {
			b, h := withGaps(t, envelope.Plain)
			require.Equal(t, 200, b.post("["+record+"]").status)
			require.Equal(t, []string{"1"}, b.published.ids())
			assert.Equal(t, want, b.published.events[0])
			assert.Empty(t, h.recorded())
		})
	}
}
