package exposure

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

func at(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.Local) }

func logOf(t *testing.T, events ...event.Event) string {
	t.Helper()
	var log strings.Builder
	for _, e := range events {
		line, err := json.Marshal(e)
		require.NoError(t, err)
		log.WriteString(`{"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata",` + string(line[1:]) + "\n")
	}
	return log.String()
}

// A fixedView is a cluster that shows the given accounts.
type fixedView struct {
	audit.Cluster
	unlisted error
	accounts []*audit.Account
}

func (fixedView) Bind(*pflag.FlagSet) {}
func (fixedView) Validate() error     { return nil }
func (v fixedView) View() (audit.View, error) {
	return listed{accounts: v.accounts, unlisted: v.unlisted}, nil
}
func (fixedView) Find(context.Context) (audit.Settings, error) {
	return audit.Settings{Namespace: audit.DefaultNamespace}, nil
}

type listed struct {
	audit.View
	unlisted error
	accounts []*audit.Account
}

func (l listed) List(context.Context, string, string) ([]*audit.Account, []string, error) {
	return l.accounts, nil, nil
}

func (l listed) CheckServed(context.Context, string) error { return l.unlisted }

func run(log string, accounts []*audit.Account, arguments ...string) (string, error) {
	return runOn(fixedView{accounts: accounts}, log, arguments...)
}

func runOn(cluster audit.Cluster, log string, arguments ...string) (string, error) {
	var out bytes.Buffer
	c := Command(cluster)
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetArgs(append(arguments, "--log=-"))
	c.SetIn(strings.NewReader(log))
	c.SetOut(&out)
	c.SetErr(&bytes.Buffer{})
	err := c.Execute()
	return out.String(), err
}

func TestCommand(t *testing.T) {
	hostile := sender{user: "=cmd\x1b[2J"}
	log := logOf(t,
		newEvent(jane, at(1), "get", secretRef("shop", "smtp"), 200),
		newEvent(hostile, at(2), "update", secretRef("shop", "smtp"), 200),
		newEvent(jane, at(3), "list", secretRef("", ""), 200),
		newEvent(jane, at(4), "create", event.ObjectRef{Resource: "pods", Namespace: "billing"}, 201),
		newEvent(jane, at(5), "create", secretRef("billing", ""), 201),
		newEvent(jane, at(6), "get", secretRef("shop", "stripe-key"), 200),
	)
	mint := func(hour int, by string) audit.Entry {
		return audit.Entry{Entry: coverage.Entry{Operation: ledger.Mint, At: at(hour), By: by}}
	}
	accounts := []*audit.Account{
		{Namespace: "shop", Name: "orders.blue", ID: "b1", Hashed: true, Entries: []audit.Entry{mint(9, "jane"), mint(8, "jane")}},
		{Namespace: "shop", Name: "orders.green", ID: "c2", Hashed: true, NotApplied: true, Entries: []audit.Entry{mint(9, "ops"), mint(8, "jane")}},
		{Namespace: "shop", Name: "orders.broken", Hashed: true},
	}
	t.Run("table", func(t *testing.T) {
		out, err := run(log, accounts, "jane", "--exit-code")
		assert.EqualError(t, err, "--exit-code: 3 items left to rotate")
		assert.Regexp(t, `\AROTATE
shop +orders.blue +minted 2026-03-01 09:00 +still current
shop +orders.green +minted 2026-03-01 08:00 +replaced, but not applied yet
shop +secret/stripe-key +read 2026-03-01 06:00 +not written since
CHECK
<all> +all Secrets +listed 2026-03-01 03:00 +shop/smtp, shop/stripe-key; there may be more
billing +secret/<generated> +wrote 2026-03-01 05:00
billing +pod/<generated> +created 2026-03-01 04:00 +reaches the pod's Secrets
shop +orders.broken +written +holder unknown
shop +secret/smtp +read 2026-03-01 01:00 +written 2026-03-01 02:00 by "=cmd\\x1b\[2J"
To rotate the passwords:
  kubectl credentials mint orders.blue -n shop --if-id b1 --unless-switched
  kubectl credentials wait orders.green -n shop
Replaced since: 1 password that jane minted.
Not covered: .*the log ended.*
Covered 2026-03-01 01:00 to 2026-03-01 06:00`, out)
	})
	t.Run("CSV cells stay text and name what is not covered", func(t *testing.T) {
		out, err := run(log, nil, "jane", "-o=csv", "--since=2026-01-01")
		require.NoError(t, err)
		assert.Contains(t, out, `,'=cmd\x1b[2J,`)
		assert.Contains(t, out, "\nNotCovered,")
	})
	t.Run("a namespace keeps lists of the whole cluster", func(t *testing.T) {
		out, err := run(log, accounts, "jane", "-n=billing", "--exit-code")
		require.NoError(t, err)
		assert.Contains(t, out, "all Secrets")
		assert.NotContains(t, out, "shop")
	})
	t.Run("since omits earlier reads", func(t *testing.T) {
		out, err := run(log, nil, "jane", "--since="+at(5).Format(time.RFC3339))
		require.NoError(t, err)
		assert.Contains(t, out, "stripe-key")
		assert.NotContains(t, out, "smtp")
	})
	t.Run("unusual requests", func(t *testing.T) {
		exec := newEvent(jane, at(1), "get", event.ObjectRef{Resource: "pods", Subresource: "exec", Namespace: "shop", Name: "web"}, 101)
		exec.Annotations = nil
		watch := newEvent(jane, at(1), "watch", secretRef("shop", "smtp"), 200)
		watch.StageTimestamp = at(3)
		out, err := run(logOf(t, exec, watch,
			newEvent(ops, at(2), "update", secretRef("shop", "smtp"), 200),
			newEvent(jane, at(4), "list", secretRef("", "tls"), 200),
			newEvent(jane, at(5), "patch", secretRef("shop", "quoted"), 422),
			newEvent(jane, at(6), "create", credentialRef("shop", "--as=root", "mint"), 503),
		), nil, "jane")
		require.NoError(t, err)
		assert.Regexp(t, `\AROTATE
shop +--as=root +minted .*
shop +secret/smtp +watched 2026-03-01 01:00 +written 2026-03-01 02:00 by ops
CHECK
<all> +secret/tls +listed 2026-03-01 04:00
shop +pod/web +exec 2026-03-01 01:00 +reaches the pod's Secrets
shop +secret/quoted +read 2026-03-01 05:00 +not written since
Not covered`, out)
	})
	t.Run("the prefilter keeps a ServiceAccount's exec and others' writes", func(t *testing.T) {
		robot := sender{user: "system:serviceaccount:shop:deployer"}
		out, err := run(logOf(t,
			newEvent(robot, at(1), "create", event.ObjectRef{Resource: "pods", Subresource: "exec", Namespace: "shop", Name: "web"}, 101),
			newEvent(robot, at(2), "get", secretRef("shop", "smtp"), 200),
			newEvent(ops, at(3), "update", secretRef("shop", "smtp"), 200),
		), nil, "shop/deployer", "--exit-code")
		require.NoError(t, err)
		assert.Regexp(t, `pod/web +exec .*\n.*secret/smtp .* by ops`, out)
	})
	for name, incomplete := range map[string]string{
		"a log without reads": logOf(t, newEvent(ops, at(1), "update", secretRef("shop", "smtp"), 200)),
		"a truncated line":    logOf(t, newEvent(ops, at(1), "get", secretRef("shop", "smtp"), 200)) + log[:strings.Index(log, "responseStatus")] + "\n",
	} {
		t.Run(name+" is incomplete", func(t *testing.T) {
			out, err := run(incomplete, nil, "jane", "--exit-code", "-o=json")
			assert.ErrorContains(t, err, "the search is incomplete")
			assert.Contains(t, out, `"complete": false`)
		})
	}
	t.Run("bad arguments", func(t *testing.T) {
		for _, arguments := range [][]string{{}, {""}, {"jane", "ops"}, {"jane", "--token=1"}, {"--token="}, {"jane", "-o=yaml"}, {"jane", "--since=2200-01-01"}, {"jane", "--since=1d", "--until=2d"}} {
			out, err := run(log, nil, arguments...)
			assert.Error(t, err, "%q", arguments)
			assert.Empty(t, out)
		}
	})
}

// A probedCluster has a complete archive without requests, whose watermark is half a minute old.
type probedCluster struct{ fixedView }

func (probedCluster) Archive(context.Context) (audit.Source, error) { return probedArchive{}, nil }
func (probedCluster) ReadSeals(context.Context) error               { return nil }

type probedArchive struct{ audit.Source }

func (probedArchive) Requests(_ context.Context, q audit.RequestQuery, _ audit.Collector) (audit.Coverage, error) {
	return audit.Coverage{End: q.Now.Add(-30 * time.Second)}, nil
}

func TestMintInTransit(t *testing.T) {
	search := func(minted time.Time) error {
		c := Command(probedCluster{fixedView{accounts: []*audit.Account{{Namespace: "shop", Name: "orders.app", Hashed: true, Entries: []audit.Entry{
			{Entry: coverage.Entry{Operation: ledger.Mint, At: minted}, Pending: true},
			{Entry: coverage.Entry{Operation: ledger.Mint, At: at(1), By: "jane"}},
		}}}}})
		c.SetArgs([]string{"jane", "--exit-code"})
		c.SetOut(&bytes.Buffer{})
		c.SetErr(&bytes.Buffer{})
		return c.Execute()
	}
	assert.EqualError(t, search(time.Now().Add(-10*time.Second)), "--exit-code: the search is incomplete", "it may be the user's")
	assert.NoError(t, search(time.Now().Add(time.Minute)), "it followed the start of the search")
}
