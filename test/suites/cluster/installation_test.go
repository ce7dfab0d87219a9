//go:build cluster

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const examples = "deploy/examples/quickstart/"

// An installation is a node with the images, a volume and an operator's working directory, which has values.yaml and deploy/.
type installation struct {
	*node.Node
	credential  string // in tenant-demo
	doctorFlags string
	mints       int
}

func newInstallation(t *testing.T) *installation {
	t.Helper()
	n := node.Start(t)
	n.ImportMintlog(t)
	n.ImportVictoriaLogs(t)
	n.Volume(t, "state")
	n.Run(t, "ln -s $PWD/deploy $PWD/test ~; cp "+examples+"values.yaml ~")
	return &installation{Node: n, credential: "orders.app"}
}

// do runs a script in the working directory.
func (i *installation) do(t *testing.T, script string) string {
	t.Helper()
	return i.Run(t, "cd\n"+script)
}

func (i *installation) addValues(t *testing.T, values string) {
	t.Helper()
	i.do(t, "cat >>values.yaml <<'END'\n"+values+"\nEND")
}

func (i *installation) createTenantAndArchive(t *testing.T) {
	t.Helper()
	i.do(t, "kubectl apply -f "+examples+"victoria-logs.yaml -f "+examples+"tenant.yaml")
}

// codeBlocks returns the fenced blocks of a language under a heading of a page in docs/.
func (i *installation) codeBlocks(t *testing.T, page, heading, language string) [][]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(i.Root, "docs", page))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := regexp.MustCompile("(?s)```("+language+")\n(.*?)```").FindAllStringSubmatch(section, -1)
	require.NotEmpty(t, blocks, "%s has no %s block under %q", page, language, heading)
	return blocks
}

var promptedCommand = regexp.MustCompile(`(?m)^\$ ((?:.*\\\n)*.*)`)

// commands returns the commands of a documentation section as one script. test/suites/docs compares their output.
func (i *installation) commands(t *testing.T, page, heading string) string {
	t.Helper()
	var lines []string
	for _, block := range i.codeBlocks(t, page, heading, "sh|console") {
		if block[1] == "sh" {
			lines = append(lines, block[2])
		}
		for _, command := range promptedCommand.FindAllStringSubmatch(block[2], -1) {
			lines = append(lines, command[1])
		}
	}
	return strings.Join(lines, "\n")
}

func (i *installation) follow(t *testing.T, page, heading string) {
	t.Helper()
	i.do(t, i.commands(t, page, heading))
}

func (i *installation) awaitAPI(t *testing.T) {
	t.Helper()
	i.do(t, "kubectl rollout status statefulset,deployment,daemonset --namespace mintlog --timeout 3m")
	i.Eventually(t, "kubectl credentials list --namespace tenant-demo")
}

// mint mints as jane, and waits until the history attributes this and every earlier mint to her.
func (i *installation) mint(t *testing.T) {
	t.Helper()
	i.awaitAPI(t)
	target := i.credential + " --namespace tenant-demo"
	i.Eventually(t, "kubectl get credential "+target)
	i.do(t, "kubectl credentials mint "+target+" --as jane --yes | wc -c")
	i.mints++
	i.Eventually(t, fmt.Sprintf("history=$(kubectl credentials history %s); echo \"$history\"; [ $(grep -c 'acting as jane' <<<$history) = %d ]", target, i.mints))
}

// step runs an operation, after which a mint must be attributed and archived, and doctor and verify must pass.
func (i *installation) step(t *testing.T, name string, operation func(t *testing.T)) {
	t.Helper()
	if !t.Run(name, func(t *testing.T) {
		operation(t)
		i.mint(t)
		archive := i.archiveFlag(t)
		i.Eventually(t, fmt.Sprintf("who=$(mintlog who %s%s); echo \"$who\"; [ $(grep -c 'new password.*acting as jane' <<<$who) = %d ]", i.credential, archive, i.mints))
		i.Eventually(t, "mintlog doctor"+archive+i.doctorFlags)
		i.Eventually(t, "mintlog verify"+archive)
	}) {
		t.FailNow()
	}
}

func (i *installation) archiveFlag(t *testing.T) string {
	t.Helper()
	return " --victorialogs " + i.do(t, "kubectl get service victoria-logs --namespace logs -o jsonpath='http://{.spec.clusterIP}:9428'")
}

// breakPod upgrades to an image that does not exist.
func (i *installation) breakPod(t *testing.T, helm string) {
	t.Helper()
	i.do(t, helm+" upgrade mintlog deploy/chart/mintlog --namespace mintlog --reuse-values --set image.tag=missing,image.pullPolicy=Never")
	i.Eventually(t, "kubectl get pod mintlog-0 --namespace mintlog | grep ErrImageNeverPull")
}
