package layout

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const module = "github.com/mintlog/mintlog/"

// forbidden are the imports that no package of a room may have, directly or through others.
var forbidden = map[string][]string{
	"mint":      {module + "ingest", module + "projector", module + "cmd", module + "deploy"},
	"ingest":    {module + "mint", module + "projector", module + "cmd", module + "deploy", "k8s.io/"},
	"projector": {module + "mint", module + "ingest", module + "cmd", module + "deploy"},
	"store":     {module + "mint", module + "ingest", module + "projector", module + "cmd", module + "deploy", "k8s.io/", "sigs.k8s.io/"},
	"internal":  {module + "mint", module + "ingest", module + "projector", module + "cmd", module + "deploy"},
}

// typesOnly may import apimachinery, and no server or client: the kubectl plugin is built from it.
const typesOnly = "mint/api/v1alpha1"

type listed struct {
	ImportPath string
	Deps       []string
}

var listPackages = sync.OnceValues(exec.Command("go", "list", "-json=ImportPath,Deps", "./...").Output)

func packages(t *testing.T) []listed {
	t.Helper()
	readSources(t)
	out, err := listPackages()
	require.NoError(t, err)
	var all []listed
	for decoder := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		err := decoder.Decode(&p)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		all = append(all, p)
	}
}

// readSources has go test see what "go list" reads, so that a result is not taken from its cache when an import came.
func readSources(t *testing.T) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".go" {
			return err
		}
		_, err = os.ReadFile(path)
		return err
	}))
}

func TestTheRoomsDoNotImportEachOther(t *testing.T) {
	seen := map[string]bool{}
	for _, p := range packages(t) {
		room, _, _ := strings.Cut(strings.TrimPrefix(p.ImportPath, module), "/")
		seen[room] = true
		for _, dependency := range p.Deps {
			for _, prefix := range forbidden[room] {
				assert.False(t, strings.HasPrefix(dependency, prefix), "%s must not import %s", p.ImportPath, dependency)
			}
		}
	}
	for room := range forbidden {
		assert.True(t, seen[room], "no package in room %s: is the module named otherwise?", room)
	}
}

func TestTheKMSClientAndThePageKnowNothingOfKubernetes(t *testing.T) {
	light := map[string]bool{module + "mint/kms/wire": true, module + "mint/page": true}
	for _, p := range packages(t) {
		if light[p.ImportPath] {
			assert.NotContains(t, strings.Join(p.Deps, " "), "k8s.io/", p.ImportPath)
			delete(light, p.ImportPath)
		}
	}
	assert.Empty(t, light, "there are no such packages")
}

func TestTheAPITypesNeedNoServerAndNoClient(t *testing.T) {
	for _, p := range packages(t) {
		if p.ImportPath != module+typesOnly {
			continue
		}
		for _, dependency := range p.Deps {
			assert.False(t, strings.HasPrefix(dependency, "k8s.io/apiserver") || strings.HasPrefix(dependency, "k8s.io/client-go"),
				"%s must not import %s", p.ImportPath, dependency)
		}
		return
	}
	t.Fatal("no package " + typesOnly)
}

func TestRootInternal(t *testing.T) {
	// These have types and pure functions, and reach no server.
	storeTypes := []string{"attribution", "event", "gap", "history", "ledger"}
	var found []string
	for _, p := range packages(t) {
		if !strings.HasPrefix(p.ImportPath, module+"internal/") {
			continue
		}
		found = append(found, p.ImportPath)
		for _, dependency := range p.Deps {
			if name, inStore := strings.CutPrefix(dependency, module+"store/"); inStore {
				assert.Contains(t, storeTypes, name, "%s must not import %s", p.ImportPath, dependency)
			}
		}
	}
	assert.NotEmpty(t, found)
}

func TestOfflineImports(t *testing.T) {
	online := []string{"k8s.io/", "sigs.k8s.io/", "github.com/nats-io/", "net/http", "golang.org/x/net/http"}
	offline := map[string]bool{module + "cmd/internal/cli": true, module + "cmd/mintlog-audit": true}
	for _, p := range packages(t) {
		if !offline[p.ImportPath] {
			continue
		}
		delete(offline, p.ImportPath)
		for _, dependency := range p.Deps {
			for _, prefix := range online {
				assert.False(t, strings.HasPrefix(dependency, prefix), "%s must not import %s", p.ImportPath, dependency)
			}
		}
	}
	assert.Empty(t, offline, "there are no such packages")
}

func TestEngineClientsStayInThePlugin(t *testing.T) {
	linksClients := map[string]bool{module + "cmd/kubectl-credentials": true, module + "cmd/mintlog": false, module + "cmd/mintlog-audit": false}
	for _, p := range packages(t) {
		want, isProgram := linksClients[p.ImportPath]
		if !isProgram {
			continue
		}
		delete(linksClients, p.ImportPath)
		for _, client := range []string{"/pgx/", "/go-sql-driver/", "/redigo/", "/mongo-driver/", "/amqp091-go"} {
			ofApplier := p.ImportPath == module+"cmd/mintlog" && slices.Contains([]string{"/pgx/", "/go-sql-driver/"}, client)
			assert.Equal(t, want || ofApplier, strings.Contains(strings.Join(p.Deps, " "), client), "%s and %s", p.ImportPath, client)
		}
	}
	assert.Empty(t, linksClients)
}

func TestCentralComponentsLinkNoDatabaseClient(t *testing.T) {
	for _, p := range packages(t) {
		folder, _, _ := strings.Cut(strings.TrimPrefix(p.ImportPath, module), "/")
		if _, isCentral := forbidden[folder]; isCentral {
			assert.NotRegexp(t, "/pgx/|/go-sql-driver/", strings.Join(p.Deps, " "), p.ImportPath)
		}
	}
}

func TestTheAWSSDKStaysInTheServer(t *testing.T) {
	linksSDK := map[string]bool{module + "cmd/mintlog": true, module + "cmd/kubectl-credentials": false, module + "cmd/mintlog-audit": false}
	for _, p := range packages(t) {
		if want, isProgram := linksSDK[p.ImportPath]; isProgram {
			delete(linksSDK, p.ImportPath)
			assert.Equal(t, want, strings.Contains(strings.Join(p.Deps, " "), "github.com/aws/"), p.ImportPath)
		}
	}
	assert.Empty(t, linksSDK)
}

func TestArchiveLayers(t *testing.T) {
	// The packages that each one may import, directly or through others.
	allowed := map[string][]string{
		"timing":      {},
		"vlogs":       {"timing"},
		"format":      {"timing"},
		"search":      {"timing", "vlogs", "format"},
		"checker":     {"timing", "vlogs", "format", "search"},
		"writer":      {"timing", "vlogs", "format", "search"},
		"deriver":     {"timing", "vlogs", "format", "search", "writer"},
		"archivetest": {"timing", "vlogs", "format", "search", "checker"},
		"writertest":  {"timing", "vlogs", "format", "search", "checker", "writer", "deriver", "archivetest"},
	}
	const prefix = module + "store/archive/internal/"
	dependencies := map[string][]string{}
	for _, p := range packages(t) {
		if name, isLayer := strings.CutPrefix(p.ImportPath, prefix); isLayer {
			dependencies[name] = p.Deps
		}
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(allowed)), slices.Collect(maps.Keys(dependencies)))

	t.Run("imports run one way", func(t *testing.T) {
		for name, imported := range dependencies {
			assert.NotContains(t, imported, module+"store/archive", name)
			for _, dependency := range imported {
				if layer, isLayer := strings.CutPrefix(dependency, prefix); isLayer {
					assert.Contains(t, allowed[name], layer, "%s must not import %s", name, layer)
				}
			}
		}
	})
	t.Run("the checker cannot reach the stream", func(t *testing.T) {
		assert.NotContains(t, dependencies["checker"], module+"store/stream")
	})
	t.Run("the format reaches no server", func(t *testing.T) {
		assert.NotContains(t, dependencies["format"], "net/http")
	})
}
