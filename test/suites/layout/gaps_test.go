package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// gapRule matches the expressions that tell the kinds of gaps apart, or decode or assess their records.
var gapRule = regexp.MustCompile(strings.Join([]string{
	`^gap\.(Archive|Projector)$`,
	`\.(OfLog|Explains|WithHoles|WithoutEvents|MayHideRequest)$`,
	`^coverage\.(ParseAccepted|GapsKey|ProbingKey)$`,
	`^"(archive|stream|file):\S*"$`,
	`\.Source [=!]= coverage\.\w+$`,
}, "|"))

// gapWriters may use one such expression each, to find the records that they write.
var gapWriters = map[string][]string{
	"projector/seals/accept.go":              {"coverage.ParseAccepted"},
	"projector/seals/record.go":              {"coverage.GapsKey", "coverage.ProbingKey"},
	"cmd/internal/serve/archive_disabled.go": {"g.Source != coverage.DisabledSource"},
}

// gapRulesIn parses a file, or the source if that is not nil.
func gapRulesIn(t *testing.T, name string, source any) (rules []string) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	ast.Inspect(file, func(node ast.Node) bool {
		switch node.(type) {
		case *ast.SelectorExpr, *ast.BasicLit, *ast.BinaryExpr:
			text := types.ExprString(node.(ast.Expr))
			isOfAnEvent := strings.HasSuffix(text, "coverage.ReplaySource")
			if gapRule.MatchString(text) && !isOfAnEvent && !slices.Contains(gapWriters[name], text) {
				rules = append(rules, text)
			}
		}
		return true
	})
	return rules
}

func TestGapRules(t *testing.T) {
	t.Run("are only in internal/coverage", func(t *testing.T) {
		for _, directory := range productPackages(t) {
			if directory == "internal/coverage" || directory == "store/gap" { // the stored type keeps its released methods
				continue
			}
			files, err := filepath.Glob(directory + "/*.go")
			require.NoError(t, err)
			for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
				assert.Empty(t, gapRulesIn(t, name, nil), "%s must ask coverage.KindOf or coverage.Assess", name)
			}
		}
	})
	t.Run("are recognized", func(t *testing.T) {
		for _, rule := range []string{`g.OfLog()`, `g.Source == gap.Projector`, `strings.HasPrefix(g.Source, "archive:")`, `g.Source == coverage.DisabledSource`} {
			assert.NotEmpty(t, gapRulesIn(t, "reader.go", "package reader; var _ = "+rule), rule)
		}
	})
}
