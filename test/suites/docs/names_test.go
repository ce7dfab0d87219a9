package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/format"
)

// pages are the texts of all documents by their paths from the top folder.
func pages(t *testing.T) map[string]string {
	t.Helper()
	var names []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "deploy/*/README.md", "test/*.md", "test/*/README.md"} {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, found, pattern)
		names = append(names, found...)
	}
	all := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		path, err := filepath.Rel(root, name)
		require.NoError(t, err)
		all[path] = string(text)
	}
	return all
}

var (
	// commandLine is a command of ours with its arguments, at the beginning of a line or of a span of code, or in a pipe.
	commandLine = regexp.MustCompile("(?:^|[`(]|\\| )(mintlog-audit|mintlog|kubectl credentials)((?: [^`|>\\n]*)?)")
	// commandGroup is a list of commands in a help text.
	commandGroup = regexp.MustCompile(`(?m)^.*\b(?:Commands|Components)\b.*:\n((?:  .+\n)+)`)
	// flagName is a flag as it is given on a command line.
	flagName = regexp.MustCompile("(?:^|[ `(])--([a-z][a-z0-9-]*)")
	// theirs are flags of others' commands that the pages show.
	theirs = regexp.MustCompile(`^(audit-(log|policy|webhook)-.*|requestheader-.*|` + // kube-apiserver's
		`namespace|filename|create-namespace|values|for|timeout|type|patch-file|raw|minify|flatten|output|subresource|as|as-group|list|selector|field-selector|all-namespaces|recursive|` + // kubectl's and helm's
		`bound-object-(kind|name)|duration|set|from-file|server-side|host|username|command|` +
		`take-ownership|hide-notes|force-conflicts|overwrite|install|reuse-values|cascade|from|stdin|from-env-file|attach|previous|` + // helm's and kubectl's
		`env-file|use-service-account-credentials|log-group-name|log-stream-name-prefix|filter-pattern|` + // docker's, kube-controller-manager's and aws's
		`capabilities|event-hub|event-hub-rule|from-literal|logging|logs|namespace-name|parameter-overrides|query|region|resource|rights|sku|stack-name|template-file|` + // aws's and az's
		`assume-role-policy-document|cluster-name|policy-document|policy-name|role-arn|role-name|` + // aws's
		`clusterrole|role|group|user|batch|skip-column-names|execute|patch|signal|color|` + // of kubectl, mysql, nats-server and grep
		`config|retain|name|tag|image|` + // kind's and docker's
		`data-urlencode|bump-revision|mark-compacted|data-dir|initial-cluster|initial-advertise-peer-urls)$`)
)

// helps are what each command of ours says of itself, by its words.
func helps(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	var ask func(binary, words string, arguments []string)
	ask = func(binary, words string, arguments []string) {
		out, err := exec.CommandContext(t.Context(), filepath.Join(root, "bin", binary), append(arguments, "--help")...).CombinedOutput()
		require.NoError(t, err, "%s: %s", words, out)
		if words == "mintlog" {
			components, err := exec.CommandContext(t.Context(), filepath.Join(root, "bin", binary), "help", "components").Output()
			require.NoError(t, err)
			out = slices.Concat(out, []byte("\n"), components, []byte("\n"))
		}
		all[words] = string(out)
		for _, group := range commandGroup.FindAllStringSubmatch(string(out), -1) {
			for line := range strings.Lines(group[1]) {
				if name := strings.Fields(line)[0]; name != "help" && name != "completion" {
					ask(binary, words+" "+name, append(slices.Clone(arguments), name))
				}
			}
		}
	}
	ask("mintlog", "mintlog", nil)
	ask("mintlog-audit", "mintlog-audit", nil)
	ask("kubectl-credentials", "kubectl credentials", nil)
	options, err := exec.CommandContext(t.Context(), filepath.Join(root, "bin", "kubectl-credentials"), "options").Output()
	require.NoError(t, err)
	for words := range all {
		if strings.HasPrefix(words, "kubectl credentials") {
			all[words] += string(options)
		}
	}
	return all
}

func TestEachCommandAndFlagThatAPageNamesIsThere(t *testing.T) {
	known := helps(t)
	ours := strings.Join(slices.Collect(maps.Values(known)), "\n")
	has := func(help, flag string) bool {
		return regexp.MustCompile(`--` + regexp.QuoteMeta(flag) + `\b[^-]`).MatchString(help)
	}
	commands := 0
	for page, text := range pages(t) {
		text = strings.ReplaceAll(text, "\\\n", " ")
		for _, found := range flagName.FindAllStringSubmatch(text, -1) {
			assert.True(t, has(ours, found[1]) || theirs.MatchString(found[1]), "%s: nothing has --%s", page, found[1])
		}
		for line := range strings.Lines(text) {
			for _, found := range commandLine.FindAllStringSubmatch(strings.TrimPrefix(strings.TrimSpace(line), "$ "), -1) {
				command, rest := found[1], strings.Fields(found[2])
				for len(rest) > 0 && known[command+" "+rest[0]] != "" {
					command, rest = command+" "+rest[0], rest[1:]
				}
				for _, flag := range flagName.FindAllStringSubmatch(strings.Join(rest, " "), -1) {
					commands++
					assert.True(t, has(known[command], flag[1]), "%s: %s has no --%s", page, command, flag[1])
				}
			}
		}
	}
	require.Greater(t, commands, 20)
}

func TestEachValueOfTheChartThatAPageNamesIsThere(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "deploy", "chart", "mintlog", "values.yaml"))
	require.NoError(t, err)
	var values map[string]any
	require.NoError(t, yaml.Unmarshal(text, &values))
	named := 0
	for page, text := range pages(t) {
		for _, found := range regexp.MustCompile("`([a-z][a-zA-Z]*(?:\\.[a-zA-Z]+)+)(?:: [^`]*)?`").FindAllStringSubmatch(text, -1) {
			path := strings.Split(found[1], ".")
			if values[path[0]] == nil || slices.Contains([]string{"json", "conf", "crt", "key", "go"}, path[len(path)-1]) {
				continue // something else with dots
			}
			named++
			var at any = values
			for _, key := range path {
				in, ok := at.(map[string]any)
				require.True(t, ok, "%s: %s", page, found[1])
				at, ok = in[key]
				assert.True(t, ok, "%s: the chart has no value %s", page, found[1])
			}
		}
	}
	require.Greater(t, named, 8)
}

func TestEachMetricThatAPageNamesIsInTheCatalogue(t *testing.T) {
	all := pages(t)
	catalogue := all[filepath.Join("docs", "reference", "metrics.md")]
	for page, text := range all {
		for _, name := range regexp.MustCompile(`\bmintlog_[a-z]+_[a-z_]+[a-z]\b`).FindAllString(text, -1) {
			name = strings.TrimSuffix(strings.TrimSuffix(name, "_bucket"), "_count")
			assert.True(t, strings.Contains(catalogue, "`"+name+"`"), "%s names %s", page, name)
		}
	}
}

// constants are the texts of a package's constants whose names begin with one of the prefixes.
func constants(t *testing.T, folder string, prefixes ...string) []string {
	t.Helper()
	var texts []string
	files, err := filepath.Glob(filepath.Join(root, folder, "*.go"))
	require.NoError(t, err)
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 || !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(spec.Names[0].Name, p) }) {
				return true
			}
			if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, err := strconv.Unquote(literal.Value)
				require.NoError(t, err)
				texts = append(texts, text)
			}
			return true
		})
	}
	return texts
}

func TestThePageInTheBrowserHasWordsForEachWarning(t *testing.T) {
	words, err := os.ReadFile(filepath.Join(root, "mint", "page", "static", "words.js"))
	require.NoError(t, err)
	for _, name := range append(constants(t, "store/history", "Finding"), v1alpha1.FindingNotServed) {
		assert.Contains(t, string(words), "\n  "+name+": ['")
	}
}

// What a reader may meet stands, with its name, at the beginning of a table's row or of a list's item on the page that is
// for him.
func TestWhateverAReaderMayMeetHasItsPlaceOnHisPage(t *testing.T) {
	all := pages(t)
	f := func(page string, atLeast int, names ...string) {
		t.Helper()
		require.GreaterOrEqual(t, len(names), atLeast, "%v", names)
		for _, name := range names {
			place := regexp.MustCompile(`(?m)^(\||- )[^|:]*\b` + regexp.QuoteMeta(name) + `\b`)
			assert.True(t, place.MatchString(all[filepath.Join("docs", page)]), "%s does not say what %s is", page, name)
		}
	}
	f("alerts.md", 10, append(constants(t, "store/history", "Finding"), v1alpha1.FindingNotServed)...)
	for _, value := range []string{v1alpha1.OriginNotIssued, v1alpha1.OriginMigrated, v1alpha1.OriginMinted, v1alpha1.OriginRevoked,
		v1alpha1.AttributionAuditLog, v1alpha1.AttributionPlatform, v1alpha1.AttributionPending, v1alpha1.AttributionUnattributed,
		v1alpha1.AttributionExpired, v1alpha1.ResponseSuccess, v1alpha1.ResponseUnknown} {
		assert.Contains(t, all["docs/reference/api.md"], " "+value+": ", "the field's description")
	}
	f("reference/api.md", 8, constants(t, "mint/controller", "reason")...)
	f("guides/sync-from-a-kms.md", 15, constants(t, "mint/kms", "reason")...)
	f("reference/definitions.md", 5, definition.ValuesMap, definition.ValuesList, definition.Static, definition.Expression, definition.Webhook)
	f("reference/definitions.md", 6, format.Names()...)
}
