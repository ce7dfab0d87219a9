package docs

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestManualPaths(t *testing.T) {
	all := pages(t)
	t.Run("the index links to every page", func(t *testing.T) {
		for page := range all {
			if path, ok := strings.CutPrefix(page, "docs/"); ok && strings.Contains(path, "/") {
				assert.Contains(t, all["docs/README.md"], "]("+path+")")
			}
		}
	})
	t.Run("messages, charts and alerts link to existing sections", func(t *testing.T) {
		grep := exec.CommandContext(t.Context(), "grep", "-rIohE", `docs/[a-z/-]+\.md(#[a-z0-9-]+)?`, "cmd", "deploy", "ingest", "mint", "projector", "store")
		grep.Dir = root
		found, err := grep.Output()
		require.NoError(t, err)
		for _, reference := range regexp.MustCompile(`(\S+\.md)#?(\S*)`).FindAllStringSubmatch(string(found), -1) {
			require.FileExists(t, filepath.Join(root, reference[1]))
			if reference[2] != "" {
				assert.Contains(t, sections(all[reference[1]]), reference[2], reference[1])
			}
		}
	})
}
