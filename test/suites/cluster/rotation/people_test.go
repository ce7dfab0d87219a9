//go:build cluster

package rotation

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// A person has a client certificate, uses one kube-apiserver, and starts without permissions.
type person struct{ name, group, server string }

var (
	administrator = person{"ada", "platform", node.FirstAPIServer}
	developer     = person{"mira", "payments", node.SecondAPIServer}
	leaver        = person{"maria", "contractors", node.SecondAPIServer}
	onCall        = person{"noor", "support", node.FirstAPIServer}
	investigator  = person{"sam", "security", node.FirstAPIServer}
	responder     = person{"ravi", "security", node.SecondAPIServer}
	verifier      = person{"vera", "security", node.FirstAPIServer}
	compliance    = person{"carol", "compliance", node.SecondAPIServer}
	auditor       = person{name: "otto"} // has no kubeconfig
)

func (p person) kubeconfig() string { return "~/" + p.name + ".conf" }

// shell runs a script as this person, with the programs and the deploy directory of the installed release.
func (p person) shell(script string) string {
	return fmt.Sprintf("cd; export PATH=~/bin:$PATH KUBECONFIG=%s; exec 2>&1\n%s", p.kubeconfig(), script)
}

func (s *site) createUser(t *testing.T, p person) {
	t.Helper()
	s.Run(t, fmt.Sprintf(`export KUBECONFIG=%s
		kubeadm kubeconfig user --config /etc/kubernetes/kubeadm.yaml --client-name %s --org %s >$KUBECONFIG
		kubectl config set-cluster kubernetes --server https://%s
		kubectl config set-context --current --namespace shop`, p.kubeconfig(), p.name, p.group, p.server))
}

const clusterWide = ""

// grant binds ClusterRoles, such as those of testdata/permissions.yaml.
func (s *site) grant(t *testing.T, p person, namespace string, roles ...string) {
	t.Helper()
	binding := "rolebinding -n " + namespace
	if namespace == clusterWide {
		binding = "clusterrolebinding"
	}
	for _, role := range roles {
		s.Run(t, fmt.Sprintf("kubectl create %s %s-%s --user %[2]s --clusterrole %[3]s", binding, p.name, role))
	}
}

func (s *site) grantArchive(t *testing.T, p person) {
	t.Helper()
	s.grant(t, p, clusterWide, "find-mintlog")
	s.grant(t, p, "mintlog", "find-archive", "read-seals")
	s.grant(t, p, "monitoring", "reach-archive")
}

// try logs a person's command and its output, so a command must write any password to a file.
func (s *site) try(t *testing.T, p person, command string) (string, error) {
	t.Helper()
	output, err := s.Try(p.shell(command))
	t.Logf("\n%s$ %s\n%s", p.name, command, output)
	return output, err
}

// as runs a command that must succeed at the first attempt.
func (s *site) as(t *testing.T, p person, command string) string {
	t.Helper()
	output, err := s.try(t, p, command)
	require.NoError(t, err)
	return output
}
