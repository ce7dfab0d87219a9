package managed

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

const (
	eksCluster = "shop"
	logGroup   = "/aws/eks/shop/cluster"
	logsTarget = "Logs_20140328."
	// emptyPage starts the token of a page that has no events.
	emptyPage = "empty:"
)

var auditStreams = []string{"kube-apiserver-audit-a", "kube-apiserver-audit-b"}

type object = map[string]any

// An aws is moto behind a proxy that adds what moto lacks: filters, empty pages, throttling, refusals and a cluster's CA.
type aws struct {
	motoURL, url string

	mu       sync.Mutex
	ca       []byte
	refusal  refusal
	searches int
	delayed  map[string]time.Duration // by a text that the event has
}

// A refusal is the response to every call of CloudWatch. The zero value is none.
type refusal struct {
	status int
	code   string
}

// isolated keeps the SDK and moto from using any other credentials or address.
func isolated(endpoint string) []string {
	return []string{
		"AWS_ENDPOINT_URL=" + endpoint, "AWS_ENDPOINT_URL_EKS=" + endpoint, "AWS_ENDPOINT_URL_CLOUDWATCH_LOGS=" + endpoint,
		"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=false", "AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=eu-west-1",
		"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN=",
		"AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
	}
}

func startAWS(t *testing.T) *aws {
	t.Helper()
	program := need.Program(t, "moto_server")
	address, err := process.FreeAddress()
	require.NoError(t, err)
	host, port, _ := net.SplitHostPort(address)
	a := &aws{motoURL: "http://" + address, delayed: map[string]time.Duration{}}
	moto, err := process.Start(context.Background(), process.Options{
		Name: "moto", Path: program, Arguments: []string{"--host", host, "--port", port}, Environment: isolated(a.motoURL),
		LogFile: t.TempDir() + "/moto.log", Ready: func(context.Context) error { return a.callLogs("DescribeLogGroups", object{}) },
	})
	require.NoError(t, err)
	t.Cleanup(moto.Kill)
	proxy := httptest.NewServer(a)
	t.Cleanup(proxy.Close)
	a.url = proxy.URL
	return a
}

func (a *aws) change(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

// send passes a request to moto, which tells the service from the Authorization header.
func (a *aws) send(method, path string, header http.Header, body any) (*http.Response, object, error) {
	text, _ := json.Marshal(body)
	request, err := http.NewRequest(method, a.motoURL+path, bytes.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	for _, name := range []string{"Authorization", "X-Amz-Target", "Content-Type"} {
		request.Header.Set(name, header.Get(name))
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	var decoded object
	if err := json.NewDecoder(response.Body).Decode(&decoded); err != nil && err != io.EOF {
		return nil, nil, err
	}
	return response, decoded, nil
}

func (a *aws) call(service, path, target string, body object) error {
	contentType := map[string]string{"logs": "application/x-amz-json-1.1", "eks": "application/json"}[service]
	response, decoded, err := a.send(http.MethodPost, path, http.Header{
		"Authorization": {"AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/" + service + "/aws4_request"},
		"X-Amz-Target":  {target}, "Content-Type": {contentType},
	}, body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s%s: %s: %v", path, target, response.Status, decoded)
	}
	return err
}

func (a *aws) callLogs(operation string, body object) error {
	return a.call("logs", "/", logsTarget+operation, body)
}

func auditLogging(isEnabled bool) object {
	return object{"clusterLogging": []object{{"types": []string{"audit"}, "enabled": isEnabled}}}
}

// createLog creates the log group, which keeps events for a day.
func (a *aws) createLog(t *testing.T) {
	require.NoError(t, a.callLogs("CreateLogGroup", object{"logGroupName": logGroup}))
	require.NoError(t, a.callLogs("PutRetentionPolicy", object{"logGroupName": logGroup, "retentionInDays": 1}))
	for _, name := range auditStreams {
		require.NoError(t, a.callLogs("CreateLogStream", object{"logGroupName": logGroup, "logStreamName": name}))
	}
}

func (a *aws) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := object{}
	_ = json.NewDecoder(r.Body).Decode(&query) // DescribeCluster has no body
	operation := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), logsTarget)
	a.mu.Lock()
	refused, ca := a.refusal, a.ca
	if operation == "FilterLogEvents" {
		if a.searches++; a.searches%5 == 0 {
			refused = cmp.Or(refused, refusal{http.StatusBadRequest, "ThrottlingException"})
		}
	}
	a.mu.Unlock()
	if operation != "" && refused.status != 0 {
		w.WriteHeader(refused.status)
		_ = json.NewEncoder(w).Encode(object{"__type": refused.code, "message": "refused"})
		return
	}
	if operation == "FilterLogEvents" && !preparePage(query) {
		_ = json.NewEncoder(w).Encode(object{"events": []any{}, "nextToken": emptyPage})
		return
	}
	response, result, err := a.send(r.Method, r.URL.Path, r.Header, query)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	if cluster, isDescribed := result["cluster"].(object); isDescribed {
		cluster["certificateAuthority"] = object{"data": base64.StdEncoding.EncodeToString(ca)}
	}
	if groups, _ := result["logGroups"].([]any); len(groups) > 0 {
		groups[0].(object)["creationTime"] = 1 // long ago
	}
	if events, isSearch := result["events"].([]any); isSearch {
		result["events"] = filterEvents(events, query)
	}
	w.Header().Set("X-Amzn-Errortype", response.Header.Get("X-Amzn-Errortype"))
	w.WriteHeader(response.StatusCode)
	_ = json.NewEncoder(w).Encode(result)
}

// preparePage returns false for the first page of a search, which is left empty. It makes the others small.
func preparePage(query object) bool {
	token, hasToken := query["nextToken"]
	if token == emptyPage {
		delete(query, "nextToken")
	}
	query["limit"] = 200
	return hasToken
}

func filterEvents(events []any, query object) []any {
	pattern := regexp.MustCompile(strings.Trim(query["filterPattern"].(string), "%"))
	events = slices.DeleteFunc(events, func(e any) bool {
		isOfStream := strings.HasPrefix(e.(object)["logStreamName"].(string), query["logStreamNamePrefix"].(string))
		return !isOfStream || !pattern.MatchString(e.(object)["message"].(string))
	})
	slices.Reverse(events)
	return events
}

// deliver copies the new lines of an audit log to CloudWatch until the test ends. Each mint arrives twice.
func (a *aws) deliver(t *testing.T, path string) {
	file, err := os.Open(path)
	require.NoError(t, err)
	_, err = file.Seek(0, io.SeekEnd)
	require.NoError(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		defer file.Close()
		var partial string
		var waiting []string
		for round := 0; t.Context().Err() == nil; round++ {
			text, err := io.ReadAll(file)
			lines := strings.Split(partial+string(text), "\n")
			partial, waiting = lines[len(lines)-1], append(waiting, lines[:len(lines)-1]...)
			var due []object
			due, waiting = a.takeDue(waiting)
			if err == nil && len(due) > 0 {
				err = a.callLogs("PutLogEvents", object{"logGroupName": logGroup, "logStreamName": auditStreams[round%2], "logEvents": due})
			}
			if !assert.NoError(t, err) {
				return
			}
			time.Sleep(250 * time.Millisecond)
		}
	})
}

func (a *aws) takeDue(lines []string) (due []object, waiting []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, line := range lines {
		at, delay := envelope.EventTime([]byte(line)), time.Duration(0)
		for text, d := range a.delayed {
			if strings.Contains(line, text) {
				delay = d
			}
		}
		if time.Since(at) < delay {
			waiting = append(waiting, line)
			continue
		}
		e := object{"timestamp": at.UnixMilli(), "message": line}
		if due = append(due, e); strings.Contains(line, `"subresource":"mint"`) {
			due = append(due, e)
		}
	}
	slices.SortStableFunc(due, func(a, b object) int { return cmp.Compare(a["timestamp"].(int64), b["timestamp"].(int64)) })
	return due, waiting
}
