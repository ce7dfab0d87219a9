package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// prose returns a page without its code blocks, link targets and table borders.
func prose(page string) string {
	return regexp.MustCompile(`\]\([^)]*\)|\|(---)?`).ReplaceAllString(codeBlock.ReplaceAllString(page, ""), "")
}

// section returns the text below a second-level heading.
func section(t *testing.T, page, title string) string {
	t.Helper()
	_, text, found := strings.Cut(page, "\n## "+title+"\n")
	require.True(t, found, title)
	text, _, _ = strings.Cut(text, "\n## ")
	return text
}

// definedTerms returns the terms in the first column of a text's tables.
func definedTerms(text string) []string {
	var terms []string
	for _, row := range regexp.MustCompile(`(?m)^\| ([A-Za-z, -]+) \|.*\. \|$`).FindAllStringSubmatch(text, -1) {
		terms = append(terms, strings.Split(row[1], ", ")...)
	}
	return terms
}

func TestGuideStyle(t *testing.T) {
	all := pages(t)
	t.Run("the guides for tenants use only the everyday terms", func(t *testing.T) {
		concepts := all["docs/explanation/concepts.md"]
		everyday := section(t, concepts, "Everyday terms")
		require.Len(t, definedTerms(everyday), 12)
		others := definedTerms(strings.Replace(concepts, everyday, "", 1))
		require.Contains(t, others, "Watermark")
		otherTerm := regexp.MustCompile(`(?i)\b(` + strings.Join(others, "|") + `)(s|ed)?\b`)
		notOurTerms := regexp.MustCompile("`[^`]*`|readiness probe")
		guides := regexp.MustCompile(`guides/[a-z-]+\.md`).FindAllString(section(t, all["docs/README.md"], "For tenants"), -1)
		require.NotEmpty(t, guides)
		for _, guide := range guides {
			assert.Empty(t, otherTerm.FindAllString(notOurTerms.ReplaceAllString(prose(all["docs/"+guide]), ""), -1), guide)
		}
	})
	t.Run("no guide or tutorial needs the internals of the archive or the stream", func(t *testing.T) {
		internals := regexp.MustCompile(`(?i)\b(seals?|batch(es)?|rounds?|consumers?|watermarks?)\b`)
		code := regexp.MustCompile("`[^`]*`")
		for page, text := range all {
			if regexp.MustCompile(`^docs/(guides|tutorials)/`).MatchString(page) {
				assert.Empty(t, internals.FindAllString(code.ReplaceAllString(prose(text), ""), -1), page)
			}
		}
	})
}
