package vlogs

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// A Row is one line of a response. An empty value is an absent one.
type Row = map[string]string

// MaxRow is the most bytes of one line of a response.
const MaxRow = 16 << 20

// A StatusError is an answer of VictoriaLogs other than 2xx, or one of any status that is not VictoriaLogs'.
type StatusError struct {
	Code int
	text string
}

func (e *StatusError) Error() string { return e.text }

// errNoRow is part of the error where a line of an answer is no row that was asked for.
var errNoRow = errors.New("read rows")

// strange says what an answer is that is not VictoriaLogs', and what to do. It shows nothing of a URL that may be secret.
func strange(asked string, answer *http.Response) string {
	place := func(u *url.URL) string { return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String() }
	u, _ := url.Parse(asked) // it was asked
	where, from := place(u), place(answer.Request.URL)
	if where != from {
		where += " redirected to " + from + ", which"
	}
	return fmt.Sprintf("%s returned %d (%s), which is not a VictoriaLogs response: check that the URL points to VictoriaLogs and not to a login page or redirect",
		where, answer.StatusCode, cmp.Or(contentType(answer), "no content type"))
}

func contentType(answer *http.Response) string {
	kind, _, _ := mime.ParseMediaType(answer.Header.Get("Content-Type"))
	return kind
}

// A Client sends requests to one VictoriaLogs. Its methods may be called concurrently.
type Client struct {
	URL          string
	client       *http.Client
	access       Access
	streamFields string // separated by commas
}

// New returns a client whose inserts make streamFields the stream labels. A nil client means http.DefaultClient.
func New(baseURL string, client *http.Client, streamFields []string) Client {
	return Client{URL: strings.TrimRight(baseURL, "/"), client: cmp.Or(client, http.DefaultClient), streamFields: strings.Join(streamFields, ",")}
}

// Insert sends compressed lines, 3 MiB of them at most. VictoriaLogs answers success for what it drops, and shows what it
// takes after about a second: ask.
func (a *Client) Insert(ctx context.Context, body []byte) error {
	answer, err := a.ask(ctx, "insert", "/insert/jsonline?_stream_fields="+a.streamFields+"&_msg_field=_msg&_time_field=_time",
		http.Header{"Content-Type": {"application/stream+json"}, "Content-Encoding": {"gzip"}}, body)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}

// ask posts what there is to post, and returns the answer if that is a success.
func (a *Client) ask(ctx context.Context, doing, path string, header http.Header, body []byte) (*http.Response, error) {
	method := http.MethodPost
	if body == nil {
		method = http.MethodGet
	}
	address := a.URL + path
	if a.access.InsertURL != "" && strings.HasPrefix(path, "/insert/") {
		address = strings.TrimRight(a.access.InsertURL, "/") + path
	}
	request, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", doing, err)
	}
	request.Header = header
	if err := a.access.apply(request); err != nil {
		return nil, fmt.Errorf("%s: %w", doing, err)
	}
	answer, err := a.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", doing, err)
	}
	failure := &StatusError{answer.StatusCode, fmt.Sprintf("%s: VictoriaLogs returned %d", doing, answer.StatusCode)}
	switch {
	case contentType(answer) == "text/html" || answer.Request.Method != method: // a page for people, or of whoever a redirection led to
		failure.text = doing + ": " + strange(address, answer)
	case answer.StatusCode/100 == 2:
		return answer, nil
	case answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden: // a proxy may quote the token
		failure.text += ": " + checkCredentials
	case answer.StatusCode == http.StatusTooManyRequests && doing == "insert":
		if isReadOnly(answer) {
			failure.text += ": it is read-only, because its disk is full"
		}
	case header.Get("Content-Encoding") == "": // errors of inserts quote the lines sent
		failure.text += ": " + quoteFailure(answer)
	}
	return nil, errors.Join(failure, answer.Body.Close())
}

const checkCredentials = "check the bearer token, or the username and password"

// quoteFailure returns the start of a response, unless that repeats the request's credentials. Some versions of vmauth
// refuse them with 400, and quote them.
func quoteFailure(answer *http.Response) string {
	const quoted = 300
	_, credential, _ := strings.Cut(answer.Request.Header.Get("Authorization"), " ")
	text, _ := io.ReadAll(io.LimitReader(answer.Body, int64(quoted+len(credential))))
	if credential != "" && bytes.Contains(text, []byte(credential)) {
		return checkCredentials
	}
	return fmt.Sprintf("%q", text[:min(len(text), quoted)])
}

// Rows streams the rows of a LogsQL query. The next row overwrites the one before.
func (a *Client) Rows(ctx context.Context, logsQL string, handle func(Row) error) error {
	return a.Lines(ctx, logsQL, asRows(handle))
}

// Lines is Rows for a caller who decodes the JSON. An error of handle means that the line is not a row of VictoriaLogs.
func (a *Client) Lines(ctx context.Context, logsQL string, handle func([]byte) error) error {
	const path = "/select/logsql/query"
	// A cluster may be configured to omit the rows of a storage node that is down.
	form := url.Values{"query": {logsQL}, "allow_partial_response": {"0"}}
	answer, err := a.ask(ctx, "query", path, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, []byte(form.Encode()))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	err = ReadLines(queryResponse{ctx, answer.Body}, handle)
	if errors.Is(err, errNoRow) {
		return fmt.Errorf("query: %s: %w", strange(a.URL+path, answer), err)
	}
	return err
}

// ReadRows calls handle with the row on each line. The next row overwrites the one before.
func ReadRows(answer io.Reader, handle func(Row) error) error {
	return ReadLines(answer, asRows(handle))
}

func asRows(handle func(Row) error) func(line []byte) error {
	r := Row{}
	return func(line []byte) error {
		clear(r)
		if err := jsonv2.Unmarshal(line, &r, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)); err != nil {
			return err
		}
		return handle(r)
	}
}

// ReadLines calls handle with each line that is not empty, which the next overwrites.
func ReadLines(text io.Reader, handle func([]byte) error) error {
	lines := bufio.NewScanner(text)
	lines.Buffer(make([]byte, 0, 64<<10), MaxRow)
	for lines.Scan() && lines.Err() == nil { // the last line of an answer that was cut short is none
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		if err := handle(lines.Bytes()); errors.Is(err, errors.ErrUnsupported) { // it is a row, of a newer format
			return err
		} else if err != nil {
			return fmt.Errorf("%w: %w", errNoRow, err)
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("read rows: %w", err)
	}
	return nil
}
