package docs

import (
	"flag"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

var update = flag.Bool("update", false, "record the output of console blocks, and the README's film")

// A scene is what a person types, and what is printed.
type scene struct {
	says, command string
	seconds       int
	printed       []string
}

func TestTheFilmOfTheREADMEShowsWhatTheCommandsPrint(t *testing.T) {
	quickstart(t)
	layOrders(t)
	jane := openShell(t, environment(t, sandbox.Jane)...)
	run := func(s *shell, command string) string {
		caughtUp(t, sandbox.TenantAcme)
		printed, code, err := s.run(command)
		require.NoError(t, err)
		require.Zero(t, code, redacted(printed))
		return printed
	}
	const mint, history = "kubectl credentials mint postgres-orders.app", "kubectl credentials history postgres-orders.app"
	scenes := []scene{{
		says: "Jane needs a password for her database. It is shown once.", command: mint, seconds: 5, printed: lines(run(jane, mint)),
	}}
	run(openShell(t, environment(t, sandbox.TenantRoot)...), mint+" --namespace tenant-acme --as jane --as-group tenant-acme-admin --yes --to-file $HOME/password")
	run(jane, "kubectl credentials wait postgres-orders.app --for attributed")
	scenes = append(scenes, scene{
		says: "Later her application cannot log in. Who changed the password?", command: history, seconds: 7, printed: lines(run(jane, history)),
	})
	film := draw(scenes)
	path := filepath.Join(root, "docs", "images", "film.svg")
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(film), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(want), film, "the commands print something else now: go test ./test/suites/docs -run Film -update")
}

// What differs from one run to the next is shown as it was once.
var (
	password = regexp.MustCompile(`^[A-Za-z0-9_-]{32,}$`)
	gaps     = regexp.MustCompile(` {3,}`)
	ages     = []string{"AGE", "2m", "3d", "9d"}
)

// widest is how many characters of a line a film shows.
const widest = 91

// lines are what a film has room for: of a table no times and ids, and no line that is too long.
func lines(printed string) []string {
	var all []string
	row := 0
	for line := range strings.Lines(printed) {
		line = strings.TrimRight(line, "\n")
		cells := gaps.Split(line, -1)
		switch {
		case password.MatchString(line):
			line = "x97nez8ONnWQjLwZt1mlirwSWOWgEUoy"
		case len(cells) == 6:
			line = fmt.Sprintf("%-6s%-15s%s", ages[row], cells[2], cells[3])
			row++
		}
		if len(line) <= widest {
			all = append(all, line)
		}
	}
	return all
}

const (
	lineHeight = 19
	filmHead   = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 %[1]d" width="800" height="%[1]d" role="img" aria-label="A password is minted and shown once; later the history names who changed it">
<style>text{font:14px ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono",monospace;fill:#c9d1d9;white-space:pre}.p{font-weight:700;fill:#fff}.c{fill:#8b949e}.g{fill:#7ee787}
%[2]s@media (prefers-reduced-motion:reduce){g{animation:none!important}.s%[3]d{opacity:1}}</style>
<rect width="100%%" height="100%%" rx="8" fill="#0d1117"/><circle cx="18" cy="15" r="5" fill="#ff5f56"/><circle cx="34" cy="15" r="5" fill="#ffbd2e"/><circle cx="50" cy="15" r="5" fill="#27c93f"/>
`
)

// draw makes an SVG that shows one scene after another, without a script. Whoever wants no motion sees the last.
func draw(scenes []scene) string {
	total, tallest := 0, 0
	for _, s := range scenes {
		total += s.seconds
		tallest = max(tallest, len(s.printed))
	}
	var styles, groups strings.Builder
	began := 0
	for i, s := range scenes {
		from, to := 100*float64(began)/float64(total), 100*float64(began+s.seconds)/float64(total)
		fmt.Fprintf(&styles, "@keyframes s%[1]d{0%%{opacity:0}%.2[2]f%%{opacity:1}%.2[3]f%%,100%%{opacity:0}}.s%[1]d{opacity:0;animation:s%[1]d %[4]ds step-end infinite}\n", i, from, to-0.01, total)
		began += s.seconds
		fmt.Fprintf(&groups, "<g class=\"s%d\">\n", i)
		for n, line := range append([]string{"# " + s.says, "$ " + s.command}, s.printed...) {
			fmt.Fprintf(&groups, "<text x=\"16\" y=\"%d\"%s xml:space=\"preserve\">%s</text>\n", 52+n*lineHeight, classOf(line), html.EscapeString(line))
		}
		groups.WriteString("</g>\n")
	}
	return fmt.Sprintf(filmHead, 52+(tallest+2)*lineHeight, styles.String(), len(scenes)-1) + groups.String() + "</svg>\n"
}

func classOf(line string) string {
	switch {
	case strings.HasPrefix(line, "# "):
		return ` class="c"`
	case strings.HasPrefix(line, "$ "):
		return ` class="p"`
	case password.MatchString(line), strings.Contains(line, "acting as"):
		return ` class="g"`
	}
	return ""
}
