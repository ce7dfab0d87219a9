// Package archive keeps audit events in VictoriaLogs, in the flat shape that Cozystack's own pipeline writes, so that
// one query serves both, and reads them back as the events they were.
//
// The archiver acknowledges an event once it is in a sealed batch. Batches wait in their own stream, which fixes their
// order across crashes. Change rows pass through the same stream, whose conditional append lets only one replica write a
// row. Their batches count no sealed rows, so 0.3.0 skips them.
//
// Archiving and verification are limited by mintlog's CPU time, not by VictoriaLogs.
package archive

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

const (
	maxRow        = 16 << 20 // bytes of one line of an answer
	sourceArchive = coverage.ReplaySource
)

// A statusError is an answer of VictoriaLogs other than 2xx, or one of any status that is not VictoriaLogs'.
type statusError struct {
	code int
	text string
}

func (e *statusError) Error() string { return e.text }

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

// DefaultCluster is what Cozystack's own pipeline calls the cluster that it runs in.
const DefaultCluster = "root-cluster"

// An Archive is what one VictoriaLogs has of one cluster. Its methods may be called concurrently.
type Archive struct {
	base    string
	cluster string
	client  *http.Client
	access  Access
	keys    *[]ed25519.PublicKey // nil: signatures are not checked; a pointer keeps Archive comparable
	// trusts, if set, decides about seals in place of keys, and ListChanges then leaves out unsigned rows.
	trusts *func(seal row) (bool, error)
}

// New returns the archive of a cluster at baseURL ("http://host:9428"). The client decides on TLS and timeouts; nil means
// http.DefaultClient, where only a context ends a call.
func New(baseURL, cluster string, client *http.Client) *Archive {
	return &Archive{base: strings.TrimRight(baseURL, "/"), cluster: cluster, client: cmp.Or(client, http.DefaultClient)}
}

// insert sends compressed lines, 3 MiB of them at most. VictoriaLogs answers success for what it drops, and shows what it
// takes after about a second: ask.
func (a *Archive) insert(ctx context.Context, body []byte) error {
	answer, err := a.ask(ctx, "insert", "/insert/jsonline?_stream_fields="+strings.Join(streamFields, ",")+"&_msg_field=_msg&_time_field=_time",
		http.Header{"Content-Type": {"application/stream+json"}, "Content-Encoding": {"gzip"}}, body)
	if err != nil {
		return err
	}
	return answer.Body.Close()
}

// ask posts what there is to post, and returns the answer if that is a success.
func (a *Archive) ask(ctx context.Context, doing, path string, header http.Header, body []byte) (*http.Response, error) {
	method := http.MethodPost
	if body == nil {
		method = http.MethodGet
	}
	address := a.base + path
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
	failure := &statusError{answer.StatusCode, fmt.Sprintf("%s: VictoriaLogs returned %d", doing, answer.StatusCode)}
	switch {
	case contentType(answer) == "text/html" || answer.Request.Method != method: // a page for people, or of whoever a redirection led to
		failure.text = doing + ": " + strange(address, answer)
	case answer.StatusCode/100 == 2:
		return answer, nil
	case answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden: // a proxy may quote the token
		failure.text += ": check the bearer token, or the username and password"
	case answer.StatusCode == http.StatusTooManyRequests && doing == "insert":
		if isReadOnly(answer) {
			failure.text += ": it is read-only, because its disk is full"
		}
	case header.Get("Content-Encoding") == "": // errors of inserts quote the lines sent
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 300))
		failure.text += fmt.Sprintf(": %q", text)
	}
	return nil, errors.Join(failure, answer.Body.Close())
}

// rows streams the rows of a LogsQL query. The next row overwrites the one before.
func (a *Archive) rows(ctx context.Context, logsQL string, handle func(row) error) error {
	const path = "/select/logsql/query"
	// A cluster may be configured to omit the rows of a storage node that is down.
	form := url.Values{"query": {logsQL}, "allow_partial_response": {"0"}}
	answer, err := a.ask(ctx, "query", path, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, []byte(form.Encode()))
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	err = readRows(queryResponse{ctx, answer.Body}, handle)
	if errors.Is(err, errNoRow) {
		return fmt.Errorf("query: %s: %w", strange(a.base+path, answer), err)
	}
	return err
}

func readRows(answer io.Reader, handle func(row) error) error {
	r := row{}
	return readLines(answer, func(line []byte) error {
		clear(r)
		if err := jsonv2.Unmarshal(line, &r, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)); err != nil {
			return err
		}
		return handle(r)
	})
}

// readLines calls handle with each line that is not empty, which the next overwrites.
func readLines(text io.Reader, handle func([]byte) error) error {
	lines := bufio.NewScanner(text)
	lines.Buffer(make([]byte, 0, 64<<10), maxRow)
	for lines.Scan() && lines.Err() == nil { // the last line of an answer that was cut short is none
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		if err := handle(lines.Bytes()); errors.Is(err, ErrNewerFormat) {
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

// sameTime is how far apart events may have been received that one query asks about.
const sameTime = 10 * time.Second

// recorded returns the identities of those events that the archive has. Of a replayed one a row of another pipeline will
// do: it has no id of ours, and to insert the event would be to have it twice.
func (a *Archive) recorded(ctx context.Context, list []event.Event) (map[string]bool, error) {
	slices.SortFunc(list, func(a, b event.Event) int { return rowTime(&a).Compare(rowTime(&b)) })
	found := map[string]bool{}
	for len(list) > 0 {
		end := 1
		for end < len(list) && rowTime(&list[end]).Sub(rowTime(&list[end-1])) < sameTime {
			end++
		}
		if err := a.recordedTogether(ctx, list[:end], found); err != nil {
			return nil, err
		}
		list = list[end:]
	}
	return found, nil
}

func (a *Archive) recordedTogether(ctx context.Context, list []event.Event, found map[string]bool) error {
	isReplayed := map[string]bool{}
	for i := range list {
		isReplayed[list[i].Identity()] = list[i].Source == sourceArchive
	}
	first, last := rowTime(&list[0]), rowTime(&list[len(list)-1])
	filter := "(" + Query{}.filter() + " or " + Query{KMS: true}.filter() + ")"
	return a.scan(ctx, first.Add(-time.Microsecond), last.Add(2*time.Microsecond), logSource, filter, func(r row) error {
		if _, err := readTime(r, fieldTime); err != nil {
			return err // not a row
		}
		e, err := fromRow(r)
		id := e.Identity() // whoever inserted the row chose its eventID field
		if anyRow, asked := isReplayed[id]; err == nil && asked && (anyRow || r[fieldEventID] == id) {
			found[id] = true
		}
		return nil
	})
}

// present returns the identities of the events that the archive shows of a batch, and "" for its seal.
func (a *Archive) present(ctx context.Context, e envelope) (map[string]bool, error) {
	present := map[string]bool{}
	rest := " _stream:{log_source=~" + quote(logSource+"|"+sealSource) + "} " + exactly(fieldBatch, e.Batch) + " | fields " + fieldBatch + ", " + fieldEventID
	return present, a.eachWindow(ctx, e.First, e.Last.Add(time.Microsecond), func(from, to time.Time) error {
		return a.rows(ctx, timeFilter(from, to)+rest, func(r row) error {
			present[r[fieldEventID]] = true
			return nil
		})
	})
}
