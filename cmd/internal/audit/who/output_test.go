package who

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

var firstRequest = time.Date(2020, 5, 4, 8, 0, 0, 0, time.UTC)

// fieldValues returns one field of each row of JSON or CSV output.
func fieldValues(t *testing.T, format, output, field, column string) (values []string) {
	t.Helper()
	if format == "csv" {
		rows, err := csv.NewReader(strings.NewReader(output)).ReadAll()
		require.NoError(t, err)
		require.Contains(t, rows[0], column)
		for _, row := range rows[1:] {
			values = append(values, row[slices.Index(rows[0], column)])
		}
		return values
	}
	for line := range strings.Lines(output) {
		var row map[string]any
		require.NoError(t, json.Unmarshal([]byte(line), &row))
		values = append(values, fmt.Sprint(row[field]))
	}
	return values
}

func readFromNewAddress(n int) event.Event {
	e := auditlog.Write(auditlog.Mint(firstRequest, 0), time.Duration(n)*time.Second, "system:serviceaccount:shop:orders", "get")
	e.ObjectRef.Namespace, e.ObjectRef.Name, e.SourceIPs = "shop", "db", []string{fmt.Sprintf("10.%d.%d.%d", n>>16, n>>8&255, n&255)}
	return e
}

func TestSecretAddresses(t *testing.T) {
	need.Time(t)
	search := func(t *testing.T, format string, count int) (output string, addresses []string, err error) {
		var log, out strings.Builder
		for n := range count {
			e := readFromNewAddress(n)
			log.WriteString(auditlog.Line(e, "") + "\n")
			addresses = append(addresses, e.SourceIPs[0])
		}
		slices.Reverse(addresses)
		c := Command(nil)
		c.SilenceUsage = true
		c.SetIn(strings.NewReader(log.String()))
		c.SetOut(&out)
		c.SetErr(io.Discard)
		c.SetArgs([]string{"secret/db", "-n", "shop", "--log=-", "-o", format})
		err = c.ExecuteContext(t.Context())
		return out.String(), addresses, err
	}
	for _, format := range []string{"json", "csv"} {
		t.Run(format+" lists all", func(t *testing.T) {
			out, addresses, err := search(t, format, 20)
			require.NoError(t, err)
			assert.Equal(t, addresses, fieldValues(t, format, out, "address", "ADDRESS"))
		})
	}
	t.Run("the table folds", func(t *testing.T) {
		out, _, err := search(t, "table", 20)
		require.NoError(t, err)
		assert.Regexp(t, `^READS\n.*\(20 times\) +10.0.0.19 and others.*\nCovered`, out)
	})
	t.Run("beyond the limit", func(t *testing.T) {
		const listed = 16 + MaxExtraAddresses
		collector := newMergingCollector(AccessQuery{Namespace: "shop", Name: "db", EveryAddress: true})
		for n := range listed + 5 {
			collector.Add(readFromNewAddress(n))
		}
		var printed strings.Builder
		s := &Search{Options: &Options{Output: "csv"}, Out: &printed, Progress: io.Discard}
		require.ErrorContains(t, s.printAccess(change.Query{}, collector.Collector, ""), "the result is incomplete")
		out := printed.String()
		assert.Equal(t, 1+listed+1, strings.Count(out, "\n"), "a header, the addresses and one row for the rest")
		assert.Equal(t, 1, strings.Count(out, ",true\n"))
		assert.Equal(t, 1, strings.Count(out, "Z,5,shop,"))
	})
}

// A mint has the same operation ID whichever of its events the source has.
func TestOperationID(t *testing.T) {
	request := auditlog.Mint(firstRequest, 0)
	commit := auditlog.Write(request, time.Millisecond, auditlog.MintServer, "update")
	namespace, credential := request.Account()
	history := &audit.Account{Namespace: namespace, Name: credential, Entries: []audit.Entry{{
		Entry: coverage.Entry{ID: "0123abcd", JoinKey: match.JoinKey("0123abcd", request.AuditID), Operation: ledger.Mint, Revision: 1, At: commit.RequestReceivedTimestamp, By: "jane", Succeeded: true},
	}}}
	now := firstRequest.Add(time.Hour)
	for name, c := range map[string]struct {
		events []event.Event
		source string
	}{
		"no event":             {nil, "History"},
		"only RequestReceived": {[]event.Event{auditlog.Received(request)}, "AuditLog"},
		"no Secret write":      {[]event.Event{request}, "AuditLog"},
		"all events":           {[]event.Event{auditlog.Received(request), commit, request}, "AuditLog"},
	} {
		for _, format := range []string{"json", "csv"} {
			t.Run(name+"/"+format, func(t *testing.T) {
				var out strings.Builder
				s := &Search{Options: &Options{Output: format}, Source: loggedEvents{events: c.events, end: now}, Out: &out, Progress: io.Discard, Now: now}
				s.accounts = accounts{listed: []*audit.Account{history}, lookup: func(string, string) *audit.Account { return history }}
				require.NoError(t, s.Answer(t.Context(), change.Query{}))
				assert.Equal(t, []string{c.source}, fieldValues(t, format, out.String(), "source", "SOURCE"))
				assert.Equal(t, []string{"0123abcd"}, fieldValues(t, format, out.String(), "operationID", "OPERATION_ID"))
			})
		}
	}
}
