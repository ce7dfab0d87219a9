package ingest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func extract(format envelope.Format, text string) (events []event.Event, problems []Problem) {
	x := Extractor{
		Format: format, Selection: Streamed,
		Event:   func(e event.Event) { events = append(events, e) },
		Problem: func(p Problem) { problems = append(problems, p) },
	}
	x.Block([]byte(text), 0)
	x.Finish()
	return events, problems
}

func TestTextThatAClientCanPlaceIsNotAnEventInAnyFormat(t *testing.T) {
	const stamp = "2026-05-04T08:00:00Z"
	journalPiece := with(t, mint, "fieldManager", "fieldManager"+strings.Repeat("x", 48<<10-len(mint)))
	for _, line := range []string{
		stamp + " stdout P " + mint,
		stamp + ` stdout P xx","a":` + mint,
		stamp + " stderr F " + mint,
		"E0504 08:00:00.000001       1 status.go:71] unknown field: " + mint,
		"May 04 08:00:00 control-1 k3s[812]: " + journalPiece,
		"May 04 08:00:00 control-1 k3s[812]: " + `xx","a":` + mint,
		`{"stream":"stderr","log":` + mint + `}`,
		`{"logtag":"P","log":` + mint + `}`,
		`{"requestObject":{"log":` + mint + `,"items":[` + mint + `]}}`,
	} {
		for _, format := range envelope.FileFormats() {
			events, _ := extract(envelope.Format(format), line)
			require.Empty(t, events, "%s: %.60s", format, line)
		}
	}
}

func TestTheEventAfterACrashIsFoundWhereverTheLineWasCut(t *testing.T) {
	remains := []string{"\x00\x00\x00"}
	for cut := 1; cut < len(write); cut++ {
		remains = append(remains, write[:cut])
	}
	for _, torn := range remains {
		events, problems := extract(envelope.Plain, torn+mint)
		require.Len(t, events, 1, torn)
		require.Len(t, problems, 1, torn)
		require.Equal(t, Torn, problems[0].Reason)
		require.False(t, problems[0].Mismatch)
	}
}

func TestJournalMessagesAsBytesAreReadAndOmittedOnesReported(t *testing.T) {
	numbers := strings.ReplaceAll(fmt.Sprint([]byte(mint)), " ", ",")
	events, problems := extract(envelope.Journald, `{"MESSAGE":`+numbers+"}\n"+`{"MESSAGE":null}`)
	require.Len(t, events, 1)
	require.Len(t, problems, 1)
	require.True(t, problems[0].Relevant)
}

// FuzzExtract holds that no input makes any format panic or yield an incomplete event.
func FuzzExtract(f *testing.F) {
	for _, shape := range auditlog.Shapes() {
		f.Add(shape.Wrap([]string{write}))
	}
	f.Add(`{"timestamp":"2026-05-04T08:00:00Z","protoPayload":{"serviceName":"k8s.io","methodName":"a.patch","resourceName":"core/v1/namespaces/a/secrets/b.account"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		envelope.Detect([]byte(text))
		for _, format := range append(envelope.FileFormats(), "gke") {
			events, _ := extract(envelope.Format(format), text)
			for _, e := range events {
				require.True(t, matches(&e))
				require.Empty(t, missingField(&e))
			}
		}
	})
}
