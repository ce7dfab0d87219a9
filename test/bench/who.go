package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"time"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

const (
	whoRows   = 1_000_000
	whoMints  = 1000 // requests among them, each with its commit
	whoDays   = 29
	whoRounds = 9

	// bare is who's question, for requests and for what proves that they were done, as somebody puts it with curl.
	bare = `_time:30d _stream:{log_source="audit_log"} (` +
		`("objectRef.apiGroup":="credentials.cozystack.io" "objectRef.resource":=credentials "objectRef.subresource":in(mint,revoke)) or ` +
		`("objectRef.resource":=secrets "objectRef.name":~"[.]account$"))`
)

var whoKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// who asks an archive of a platform's whole audit log who rotated what.
func (b *bencher) who(ctx context.Context) ([]figure, error) {
	server, err := victorialogs.Run(ctx, b.path("who"), b.path("who.log"), "-retentionPeriod=60d", "-memory.allowedBytes=1GiB")
	if err != nil {
		return nil, err
	}
	defer server.Kill()
	fmt.Fprintf(os.Stderr, "filling the archive with %d events\n", whoRows)
	if err := fillArchive(ctx, server.URL); err != nil {
		return nil, err
	}
	var first, unchecked, joined, asked, curl []time.Duration
	for range whoRounds {
		took, err := firstRow(ctx, server.URL, "Signed", "--public-key="+archive.EncodePublicKey(whoKey.Public().(ed25519.PublicKey)))
		if err != nil {
			return nil, err
		}
		first = append(first, took)
		if took, err = firstRow(ctx, server.URL, "Unchecked"); err != nil {
			return nil, err
		}
		unchecked = append(unchecked, took)
		logsQL := ""
		client := &http.Client{Transport: sandbox.RoundTripper(func(r *http.Request) (*http.Response, error) {
			logsQL = formOf(r).Get("query")
			return http.DefaultTransport.RoundTrip(r)
		})}
		for _, way := range []struct {
			into *[]time.Duration
			ask  func() error
		}{
			{&joined, func() error {
				month := archive.Query{Start: time.Now().Add(-30 * 24 * time.Hour)}
				return archive.New(server.URL, archive.DefaultCluster, client).Changes(ctx, month, "mintlog", func(*archive.Change) error { return nil })
			}},
			{&asked, func() error { return askBare(server.URL, logsQL) }},
			{&curl, func() error { return askBare(server.URL, bare) }},
		} {
			took, err := timed(way.ask)
			if err != nil {
				return nil, err
			}
			*way.into = append(*way.into, took)
		}
	}
	beside := func(what string, took []time.Duration) figure {
		return figure{what, ms(percentile(took, 50)), ms(percentile(curl, 50)), ratio(percentile(took, 50), percentile(curl, 50)), "≤ 1.2"}
	}
	return []figure{
		{"who --since 30d, 1,000 requests among a million events: median time to the first row with signatures checked; baseline: unchecked",
			ms(percentile(first, 50)), ms(percentile(unchecked, 50)), ratio(percentile(first, 50), percentile(unchecked, 50)), "≤ 300 ms"},
		beside("the same, its LogsQL; baseline: the bare query, both over HTTP", asked),
		beside("the same, its query, rows read and joined; baseline: the bare query over HTTP", joined),
	}, nil
}

// formOf is what a request posts, which stays unread.
func formOf(r *http.Request) url.Values {
	body, err := r.GetBody()
	if err != nil {
		return nil
	}
	text, _ := io.ReadAll(body) // it is in memory
	form, _ := url.ParseQuery(string(text))
	return form
}

// askBare asks as curl does, for every request and its commit.
func askBare(server, query string) error {
	answer, err := http.PostForm(server+"/select/logsql/query", url.Values{"query": {query}})
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	rows, err := io.ReadAll(answer.Body)
	if n := bytes.Count(rows, []byte("\n")); err == nil && n != 2*whoMints {
		err = fmt.Errorf("%q finds %d of %d requests and commits", query, n, 2*whoMints)
	}
	return err
}

// firstRow is how long the command takes to print its first row.
func firstRow(ctx context.Context, server, signature string, flags ...string) (first time.Duration, err error) {
	binary, err := process.Binary("mintlog")
	if err != nil {
		return 0, err
	}
	command := exec.CommandContext(ctx, binary, "who", "--victorialogs", server, "--since", "30d", "-o", "json")
	command.Args, command.Env = append(command.Args, flags...), append(os.Environ(), "KUBECONFIG="+os.DevNull)
	out, err := command.StdoutPipe()
	if err != nil {
		return 0, err
	}
	began, rows := time.Now(), 0
	if err := command.Start(); err != nil {
		return 0, err
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if first == 0 {
			first = time.Since(began)
		}
		if bytes.Contains(lines.Bytes(), []byte(`"signature":"`+signature+`"`)) {
			rows++
		}
	}
	if err := command.Wait(); err != nil || rows != whoMints {
		return 0, fmt.Errorf("who finds %d of %d requests: %w", rows, whoMints, err)
	}
	return first, nil
}

// fillArchive inserts a platform's audit log of a month as Cozystack's pipeline does: what it reads and writes of pods, and a
// request with its commit once in a thousand. Each request is signed in a batch of its own, the worst case for checking.
func fillArchive(ctx context.Context, server string) error {
	var mints [][]event.Event
	begin, step := time.Now().UTC().Add(-whoDays*24*time.Hour), whoDays*24*time.Hour/whoRows
	var records []map[string]any
	add := func(at time.Time, id int, verb, user string, object map[string]any) {
		records = append(records, map[string]any{
			"date": at.Format(time.RFC3339Nano), "stageTimestamp": at.Add(8 * time.Millisecond).Format(time.RFC3339Nano), "log_source": "audit_log", "cluster": archive.DefaultCluster,
			"auditID": fmt.Sprintf("00000000-0000-4000-8000-%012d", id), "stage": "ResponseComplete", "verb": verb, "user_username": user, "user_groups": []string{"system:authenticated"},
			"requestURI": fmt.Sprintf("/apis/v1/namespaces/tenant-acme/%s/%s", object["resource"], object["name"]), "sourceIPs": []string{"10.0.0.7"}, "userAgent": "client/v1",
			"objectRef": object, "responseStatus": map[string]any{"code": 200}, "annotations": map[string]any{"authorization.k8s.io/decision": "allow"},
		})
	}
	for i := range whoRows {
		at := begin.Add(time.Duration(i) * step)
		switch i % (whoRows / whoMints) {
		case 0:
			mint := auditlog.At(auditlog.Mint(begin, i), at.Truncate(time.Microsecond))
			mints = append(mints, []event.Event{mint, auditlog.Commit(mint, 5*time.Millisecond)})
		case 1: // the commit
		default:
			add(at, i, []string{"get", "update", "patch"}[i%3], fmt.Sprintf("system:serviceaccount:kube-system:controller-%d", i%20),
				map[string]any{"resource": []string{"pods", "secrets", "configmaps"}[i%3], "namespace": "tenant-acme", "name": fmt.Sprintf("object-%d", i%5000)})
		}
		if len(records) == 5000 || i == whoRows-1 {
			victorialogs.InsertAsCozystack(must{}, server, records...)
			records = nil
		}
	}
	if _, err := probedSince(whoKey, begin).insert(server); err != nil {
		return err
	}
	defer victorialogs.Flush(must{}, server)
	return archive.New(server, archive.DefaultCluster, nil).Import(ctx, whoKey, mints...)
}
