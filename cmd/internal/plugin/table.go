package plugin

import (
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/mintlog/mintlog/cmd/printable"
)

// A grid is a table of cells that are safe to print.
type grid struct {
	header []string
	rows   [][]string
}

// fit leaves columns out, in the order given, until the grid is no wider than width, and returns their names. Width 0 is
// any.
func (g *grid) fit(width int, expendable ...string) []string {
	var missing []string
	for _, name := range expendable {
		var table strings.Builder
		if _ = g.print(&table); width == 0 || printable.Widest(table.String()) <= width { // a builder takes everything
			break
		}
		i := slices.Index(g.header, name)
		if i < 0 {
			continue
		}
		g.header = slices.Delete(slices.Clone(g.header), i, i+1)
		for r, row := range g.rows {
			g.rows[r] = slices.Delete(slices.Clone(row), i, i+1)
		}
		missing = append(missing, name)
	}
	return missing
}

func (g *grid) print(to io.Writer) error {
	return printable.WriteTable(to, append([][]string{g.header}, g.rows...))
}

// wrapped is a text as lines of at most width characters, each with the indent. Width 0: one line.
func wrapped(text, indent string, width int) string {
	return strings.Join(printable.Fold(text, indent, width), "\n") + "\n"
}

// age is how long ago a time was, as kubectl says it. A time ahead of this machine's clock was just now.
func age(now, at time.Time) string {
	if at.IsZero() {
		return printable.None
	}
	return duration.HumanDuration(max(0, now.Sub(at)))
}

// exact is a time in UTC to the millisecond; -o json has the microseconds.
func exact(at time.Time) string {
	if at.IsZero() {
		return printable.None
	}
	return at.UTC().Format("2006-01-02T15:04:05.000Z")
}
