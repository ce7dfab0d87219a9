package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// wrongValues are some that no flag of a type takes, and of those that take a text none whose names end like that.
var wrongValues = map[string][]string{
	"bool": {"maybe"}, "duration": {"soon", "-1s"}, "int": {"many"}, "int64": {"many"}, "uint": {"-1"}, "uint16": {"70000"}, "uint64": {"-1"}, "stringArray": {""},
}

func TestEveryFlagOfEveryPartRefusesAWrongValueAndIsNamed(t *testing.T) {
	file := fileWith(t, "")
	wrongTexts := map[string]string{
		"log-level": "loud", "address": "9404", "admission-policies": "off", "bind-address": "a b", "namespace": "A_b", "own-user": "", "allowed-hosts": "a b",
		"service-account": "a/b", "nats": "nats", "nats-credentials": "/no/such/file", "nats-nkey-file": "/no/such/file", "kubeconfig": "/no/such/file",
		"-file": "/no/such/file", "state": file, "set-aside": file, "victorialogs": "victoria-logs:9428", "insert-url": "victoria-logs:9428", "cluster": "",
		"host": "a b", "scope": "/all", "path": "/credentials/", "attribution": "late", "key-file": filepath.Join(file, "key"), "config": "/no/such/file", "nats-domain": "a.b",
		"tenant": "a", "front-proxy-names": "a,", "username": "alone", "format": "auto", "audit-log-source": "inode", "retry-after": "0", "max-bytes": "0",
		"cozystack-users": "hook=jane",
	}
	texts := func(name string) []string {
		best := ""
		for end := range wrongTexts {
			if strings.HasSuffix(name, end) && len(end) > len(best) {
				best = end
			}
		}
		require.NotEmpty(t, best, "no wrong value is known for --%s", name)
		return []string{wrongTexts[best]}
	}
	nats, keys := "--nats=nats://127.0.0.1:1", []string{"--tls-cert-file=" + file, "--tls-private-key-file=" + file}
	for part, arguments := range map[string][]string{
		"mint":           slices.Concat(keys, []string{"--kubeconfig=" + file}),
		"accounts":       {"--kubeconfig=" + file},
		"kms":            {"--kubeconfig=" + file, "--host=127.0.0.1:1"},
		"page":           nil,
		"ingest":         {nats, "--audit-log=x", "--state=" + t.TempDir()},
		"ingest webhook": slices.Concat(keys, []string{nats, "--client-ca-file=" + file}),
		"project":        {nats, "--kubeconfig=" + file},
		"archive":        {nats, "--victorialogs=http://127.0.0.1:1", "--key-file=" + filepath.Join(t.TempDir(), "key")},
		"all": slices.Concat(keys, []string{"--state=" + t.TempDir(), "--audit-log=x", "--victorialogs=http://127.0.0.1:1",
			"--mint-kubeconfig=" + file, "--accounts-kubeconfig=" + file, "--projector-kubeconfig=" + file,
			"--webhook-tls-cert-file=" + file, "--webhook-tls-private-key-file=" + file, "--webhook-client-ca-file=" + file}),
	} {
		c, _, err := command().Find(strings.Fields(part))
		require.NoError(t, err)
		c.Flags().VisitAll(func(flag *pflag.Flag) {
			values := wrongValues[flag.Value.Type()]
			if values == nil {
				values = texts(flag.Name)
			}
			for _, value := range values {
				wrong := "--" + flag.Name + "=" + value
				more := arguments
				if strings.HasPrefix(flag.Name, "nats") && part != "ingest" {
					more = append(slices.Clone(arguments), nats)
				}
				err := run(t, slices.Concat(strings.Fields(part), []string{"--metrics-address="}, more, []string{wrong})...)
				assert.ErrorContains(t, err, "--"+flag.Name, "%s %s", part, wrong)
			}
		})
	}
}
