//go:build cluster

package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

func TestSeparateComponents(t *testing.T) {
	i := newInstallation(t)
	i.createTenantAndArchive(t)
	i.useNATS(t)
	i.step(t, "install", func(t *testing.T) {
		i.follow(t, "guides/install.md", "Install")
		i.declareAccountSet(t)
	})
	i.step(t, "reinstall under another name with Helm 3", func(t *testing.T) {
		const key = "kubectl get secret mintlog-archive-key --namespace mintlog -o jsonpath='{.data.key}' | sha256sum"
		before := i.do(t, key)
		i.follow(t, "guides/install.md", "Uninstall")
		i.do(t, "helm3 install renamed deploy/chart/mintlog --namespace mintlog --values values.yaml")
		require.Equal(t, before, i.do(t, key))
	})
}

func TestGitOps(t *testing.T) {
	for _, mode := range []string{"all", "parts", "external"} {
		t.Run(mode, func(t *testing.T) {
			i := newInstallation(t)
			i.createTenantAndArchive(t)
			i.addValues(t, i.codeBlocks(t, "guides/install-with-gitops.md", "Values", "yaml")[0][2])
			switch mode {
			case "parts":
				i.addValues(t, "mode: parts")
			case "external":
				i.useNATS(t)
			}
			i.step(t, "first apply", func(t *testing.T) {
				i.follow(t, "guides/install-with-gitops.md", "kubectl")
				i.do(t, "kubectl delete lease mintlog-accounts --namespace mintlog --ignore-not-found") // Argo CD never applies it
				i.declareAccountSet(t)
			})
			i.step(t, "second apply", func(t *testing.T) {
				const state = `kubectl get secrets --namespace mintlog -o jsonpath='{.items[*].data}' | sha256sum
					kubectl get pods --namespace mintlog --selector '!job-name' -o jsonpath='{.items[*].metadata.uid}'`
				before := i.do(t, state)
				i.do(t, "kubectl delete jobs --all --namespace mintlog") // so that they run again, as after an upgrade
				i.follow(t, "guides/install-with-gitops.md", "kubectl")
				i.do(t, "kubectl credentials list --namespace tenant-demo")
				i.follow(t, "guides/install-with-gitops.md", "Keys and certificates")
				i.do(t, "kubectl wait jobs --all --namespace mintlog --for condition=Complete --timeout 2m")
				require.Equal(t, before, i.do(t, state), "no key and no pod may change")
			})
		})
	}
}

// useNATS runs a NATS pod with deploy/nats/accounts.conf, and adds the values of mode "parts".
func (i *installation) useNATS(t *testing.T) {
	t.Helper()
	accounts := natsserver.StartGuarded(t) // for its keys and account file
	i.Import(t, node.Image{
		Name: "localhost/nats:1", Entrypoint: []string{"/nats-server", "--config", "/nats.conf"},
		Files: map[string]string{"/nats-server": "bin/nats-server", "/accounts.conf": accounts.Directory + "/accounts.conf"},
		Text:  map[string]string{"/nats.conf": "jetstream { store_dir: /tmp, max_file_store: 10GB, sync_interval: always }\ninclude accounts.conf\n"},
	})
	i.do(t, "kubectl run nats --image localhost/nats:1 --port 4222 --expose; kubectl create namespace mintlog --dry-run=client -o yaml | kubectl apply -f -")
	values := "stream:\n  url: nats://nats.default:4222\n  replicas: 1\n  nkeys:\n"
	for _, component := range []string{"streams", "mint", "ingest", "projector", "archiver"} {
		i.do(t, fmt.Sprintf("kubectl create secret generic nats-%s --namespace mintlog --from-file nkey=%s", component, accounts.Seed(strings.ToUpper(component))))
		values += fmt.Sprintf("    %s: nats-%[1]s\n", component)
	}
	i.addValues(t, values)
	i.doctorFlags = " --nats-nkey-file " + accounts.Seed("DOCTOR") + " --nats " + i.do(t, "kubectl get service nats -o jsonpath='nats://{.spec.clusterIP}:4222'")
}
