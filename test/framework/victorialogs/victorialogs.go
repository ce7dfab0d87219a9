// Package victorialogs starts a real VictoriaLogs for a test, and fills and asks one as others than mintlog do.
package victorialogs

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// CozystackInsert is the path and the query to which Cozystack's own pipeline posts its records, a JSON object a line.
const CozystackInsert = "/insert/jsonline?_stream_fields=log_source,stage,user_username,verb,requestUri&_msg_field=requestURI&_time_field=date"

// A Server is a VictoriaLogs in a process of its own, which a test may kill and restart.
type Server struct {
	*process.Process
	URL string // without a trailing slash
}

// Start starts one for a test with an empty archive and more flags. It is killed when the test ends.
func Start(t testing.TB, flags ...string) *Server {
	t.Helper()
	need.Program(t, "victoria-logs")
	directory := t.TempDir()
	s, err := Run(t.Context(), directory, filepath.Join(directory, "log"), flags...)
	require.NoError(t, err)
	t.Cleanup(s.Kill)
	return s
}

// Run starts one that whoever calls ends, with its data in a directory.
func Run(ctx context.Context, directory, log string, flags ...string) (*Server, error) {
	path, err := process.Binary("victoria-logs")
	if err != nil {
		return nil, err
	}
	address, err := process.FreeAddress()
	if err != nil {
		return nil, err
	}
	s := &Server{URL: "http://" + address}
	s.Process, err = process.Start(ctx, process.Options{
		Name: "victoria-logs", Path: path, LogFile: log,
		Arguments: append([]string{"-httpListenAddr=" + address, "-storageDataPath=" + filepath.Join(directory, "data"), "-loggerLevel=ERROR",
			"-memory.allowedBytes=256MiB"}, flags...),
		Ready: process.Answers(http.DefaultClient, s.URL+"/health"),
	})
	return s, err
}

// InsertAsCozystack sends records as Cozystack's pipeline does, and makes them visible.
func InsertAsCozystack(t require.TestingT, server string, records ...map[string]any) {
	var body bytes.Buffer
	for _, record := range records {
		require.NoError(t, json.NewEncoder(&body).Encode(record))
	}
	answered(t)(http.Post(server+CozystackInsert, "application/stream+json", &body))
	Flush(t, server)
}

// AsCozystack is the record that Cozystack's pipeline makes of a line of an audit log: the user is lifted to the prefix user_,
// and the time of the reception is the record's.
func AsCozystack(t require.TestingT, line []byte) map[string]any {
	var record map[string]any
	require.NoError(t, json.Unmarshal(line, &record))
	user, _ := record["user"].(map[string]any)
	for key, value := range user {
		record["user_"+key] = value
	}
	record["date"], record["log_source"], record["tenant"], record["cluster"] = record["requestReceivedTimestamp"], "audit_log", "root", "root-cluster"
	delete(record, "user")
	delete(record, "requestReceivedTimestamp")
	return record
}

// Flush makes visible what was inserted.
func Flush(t require.TestingT, server string) {
	answered(t)(http.Get(server + "/internal/force_flush"))
}

// Ask is the answer to a LogsQL query: a JSON object a line, of all that was inserted by then.
func Ask(t require.TestingT, server, query string) string {
	Flush(t, server)
	return answered(t)(http.PostForm(server+"/select/logsql/query", url.Values{"query": {query}}))
}

// Rows is the answer to a LogsQL query, of all that was inserted by then.
func Rows(t require.TestingT, server, query string) []map[string]string {
	var rows []map[string]string
	for decoder := json.NewDecoder(bytes.NewReader([]byte(Ask(t, server, query)))); decoder.More(); {
		var row map[string]string
		require.NoError(t, decoder.Decode(&row))
		rows = append(rows, row)
	}
	return rows
}

// answered reads an answer, which must be a 200.
func answered(t require.TestingT) func(*http.Response, error) string {
	return func(answer *http.Response, err error) string {
		require.NoError(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, answer.StatusCode, "%s", text)
		return string(text)
	}
}
