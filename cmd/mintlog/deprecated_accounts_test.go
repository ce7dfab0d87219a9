package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/klog/v2"

	"github.com/mintlog/mintlog/mint/server"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/mint/webhook/webhooktest"
)

func TestDefinitionsCheckCallsWebhooksOnRequestAndPrintsJSON(t *testing.T) {
	hook := webhooktest.Serve(t, webhook.Account{Name: "bot"})
	reference, err := json.Marshal(hook.Reference(5))
	require.NoError(t, err)
	manifest := strings.ReplaceAll(`{apiVersion: cozystack.io/v1alpha1, kind: ApplicationDefinition, metadata: {name: a}, spec: {
  application: {kind: A, openAPISchema: "{}"},
  credentials: {format: {kind: Webhook, name: own, webhook: HOOK}, accounts: [{kind: Webhook, webhook: HOOK}]}}}`, "HOOK", string(reference))
	_, err = runDefinitions(t, manifest, "-", "--release=r")
	require.NoError(t, err)
	assert.Empty(t, hook.Asked())

	out, err := runDefinitions(t, manifest, "-", "--release=r", "--ask-webhooks", "--namespace=shop", "-o", "json")
	require.NoError(t, err)
	assert.Len(t, hook.Shown(), 1)
	assert.JSONEq(t, `{"problems": 0, "definitions": [{"name": "a", "kind": "A", "from": "-", "hasBlock": true,
		"format": {"name": "own", "kind": "Webhook", "shape": "<what the webhook answers>"},
		"applications": [{"namespace": "shop", "release": "r", "accounts": [
			{"name": "bot", "username": "bot", "served": true, "credential": "r.bot", "secret": "r.bot.account"}]}]}]}`,
		out[strings.Index(out, "{"):]) // after the deprecation notices
}

func TestMintFlagsAreValidatedAndApplied(t *testing.T) {
	parse := func(argument string) *mintFlags {
		f, flags := &mintFlags{certFile: "crt", keyFile: "key"}, pflag.NewFlagSet("mint", pflag.ContinueOnError)
		f.Bind(flags)
		require.NoError(t, flags.Parse([]string{argument}))
		return f
	}
	assert.NoError(t, parse("--attribution-deadline=20m").Validate())
	assert.ErrorContains(t, parse("--attribution-deadline=1000h").Validate(), "must not exceed --retention")
	assert.ErrorContains(t, parse("--front-proxy-names=a,").Validate(), "empty name")
	assert.ErrorContains(t, parse("--kubernetes-verbosity=8").Validate(), "log passwords")

	t.Cleanup(func() { require.NoError(t, server.SetKubernetesVerbosity(0)) })
	require.NoError(t, parse("--kubernetes-verbosity=3").applyVerbosity())
	assert.True(t, klog.V(3).Enabled())
	assert.False(t, klog.V(4).Enabled())
}
