package exposure

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// checkScope asks about a bystander in a namespace of their own, and draws for each part of the question whether it has
// evidence. Exactly the parts without any must be reported, and only --strict may fail for them.
func (w *world) checkScope(t *testing.T, seed uint64) {
	events, view, directory := slices.Clone(w.events), fixedView{accounts: w.view()}, t.TempDir()
	arguments := []string{"pat", "-n=quiet", "--log=" + directory}
	request := func(s sender, verb string, o event.ObjectRef, code int) event.Event {
		return newEvent(s, w.now, verb, o, code)
	}
	addOneOf := func(choices ...event.Event) { events = append(events, pick(w, choices...)) }
	var want []string
	lacks := func(doubt string) bool {
		if w.IntN(5) == 0 {
			want = append(want, doubt)
		}
		return slices.Contains(want, doubt)
	}
	addOneOf(request(ops, "get", secretRef("elsewhere", "db.app.account"), 200))

	asPat, pods, review := sender{user: "proxy", as: "pat"}, ref("pods", "shop", ""), ref("selfsubjectaccessreviews.authorization.k8s.io", "", "")
	if lacks("the name pat") {
		addOneOf(request(asPat, "list", pods, 403), request(asPat, "create", review, 201))
	} else {
		addOneOf(request(asPat, "list", pods, 200), request(sender{user: "pat"}, "list", pods, 403), request(sender{user: "pat"}, "create", review, 201))
	}
	lacksNamespace := lacks("the namespace quiet")
	if lacksNamespace {
		addOneOf(request(ops, pick(w, "list", "watch"), secretRef("quiet", ""), 200), request(ops, "get", secretRef("quiet", "tls"), pick(w, 400, 404)))
	} else {
		addOneOf(request(ops, "get", ref("pods", "quiet", "web.account"), 200))
	}
	switch {
	case lacks("the log ended"):
		addOneOf(newEvent(ops, time.Now().Add(-pick(w, 70*time.Minute, 200*time.Hour)), "get", smtp, 200))
	case w.IntN(2) == 0:
		addOneOf(newEvent(ops, time.Now().Add(-50*time.Minute), "get", smtp, 200))
	default:
		arguments = append(arguments, "--until="+w.now.Add(time.Second).Format(time.RFC3339))
	}
	neighbor := pick(w, "", "kind: Policy\n", "I0301 08:00:00.000001 1 server.go:42] started\n", "Nothing to rotate.\n", "\x89PNG\r\n\x1a\n\x00",
		"9f2c41d07b  logs/audit.log\n", "# pat\nTo list secrets, run `kubectl get secrets`.\n", "node1 kubelet: started 12 pods.\n", "name,verb\nbackup,create\n")
	if lacks("was skipped") {
		neighbor = pick(w, "cp1,pat,create,pods,exec,web\n", `{"Payload":{"method":"pods.exec.create","principal":"pat"}}`)
	}
	require.NoError(t, os.WriteFile(filepath.Join(directory, "neighbor"), []byte(neighbor), 0o600))
	if !lacksNamespace {
		addOneOf(request(ops, "get", credentialRef("quiet", "db.app", ""), 200), request(ops, "get", secretRef("quiet", "db.app.account"), 200))
		switch {
		case lacks("the password of quiet/db.app"):
		case w.IntN(2) == 0:
			addOneOf(request(mintlog, "create", secretRef("quiet", "db.app.account"), 201))
		default:
			view.accounts = append(view.accounts, accountMintedBy("quiet", "ops"))
		}
	}
	if lacks("may lack logins") {
		view.unlisted = errors.New("an AccountSet is not ready")
	}

	log := logOf(t, events...)
	out, err := runOn(view, log, append(arguments, "--strict")...)
	require.Equal(t, len(want) == 0, err == nil, "seed %d: %s", seed, out)
	require.Equal(t, len(want) == 0, strings.Contains(out, "Nothing to rotate."), "seed %d: %s", seed, out)
	require.Equal(t, len(want), strings.Count(out, "Not covered: "), "seed %d: %s", seed, out)

	out, err = runOn(view, log, append(arguments, "--exit-code", "-o=json")...)
	require.NoError(t, err, "seed %d: %s", seed, out)
	var report Report
	require.NoError(t, json.Unmarshal([]byte(out), &report))
	require.True(t, report.Complete, "seed %d", seed)
	require.Len(t, report.Doubts, len(want), "seed %d", seed)
	for i, doubt := range want {
		require.Contains(t, report.Doubts[i].Detail, doubt, "seed %d", seed)
	}
}

func accountMintedBy(namespace string, users ...string) *audit.Account {
	a := &audit.Account{Namespace: namespace, Name: "db.app", Hashed: true}
	for _, user := range users {
		a.Entries = append(a.Entries, audit.Entry{Entry: coverage.Entry{Operation: ledger.Mint, At: at(0), By: user}})
	}
	return a
}

func TestScopeEvidence(t *testing.T) {
	t.Run("in lines that the search skips", func(t *testing.T) {
		var s script
		s.send(jane, "list", ref("pods", "shop", ""), 200, "")
		s.send(ops, "get", ref("pods", "billing", "web"), 200, "")
		for namespace, exists := range map[string]bool{"shop": true, "billing": true, "shpo": false} {
			out, err := offline(t, s.log(t), "jane", "--strict", untilEnd, "-n="+namespace)
			assert.Equal(t, exists, err == nil, out)
		}
	})
	t.Run("in the view", func(t *testing.T) {
		out, err := run(script{}.log(t), []*audit.Account{accountMintedBy("shop", "ops", "jane")}, "jane", "--strict", untilEnd, "-n=shop")
		assert.NoError(t, err, out)
	})
}

func TestSecondSearch(t *testing.T) {
	log := logOf(t, newEvent(ops, at(0), "get", ref("pods", "shop", "web"), 200), newEvent(ops, at(1), "get", ref("pods", "billing", "web"), 200))
	for name, c := range map[string]struct {
		subject    Subject
		hasSubject bool
		namespace  string
		decoded    []string
	}{
		"for the user has every line":      {Subject{User: "jane"}, false, "shop", []string{"billing", "shop"}},
		"for the namespace has only those": {Subject{User: "jane"}, true, "shop", []string{"shop"}},
		"is not needed for a known user":   {Subject{User: "jane"}, true, "", nil},
		"is not needed for a token":        {Subject{Token: "0f3a"}, false, "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := &Search{Collector: NewCollector(c.subject, time.Time{}, time.Time{}), Report: Report{Subject: c.subject}, Namespace: c.namespace}
			defer s.Close()
			s.scope.hasSubject = c.hasSubject
			s.rereadable = &logfile.Source{Paths: []string{logfile.Stdin}, Stdin: strings.NewReader(log), Warn: t.Logf}
			require.NoError(t, s.searchSkippedLines(t.Context()))
			assert.Equal(t, c.decoded, slices.Sorted(maps.Keys(s.scope.namespaces)))
		})
	}
}
