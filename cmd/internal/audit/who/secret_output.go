package who

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
)

var accessHeadings = map[audit.Access]string{
	audit.Write:         "WRITES",
	audit.PossibleWrite: "POSSIBLE WRITES (requests without a name that could include it)",
	audit.Read:          "READS",
	audit.PossibleRead:  "POSSIBLE READS (lists and watches that could include it)",
}

// accessTable has one section for each kind of access, with columns aligned across them.
func (s *Search) accessTable(rows []AccessRow) string {
	var cells [][]string
	for i := range rows {
		cells = append(cells, s.accessCells(&rows[i]))
	}
	var aligned, b strings.Builder
	_ = printable.WriteTable(&aligned, cells) // a Builder does not fail
	for i, line := range strings.SplitAfter(aligned.String(), "\n")[:len(rows)] {
		if i == 0 || rows[i].Access != rows[i-1].Access {
			if s.Denied {
				b.WriteString("REFUSED ")
			}
			b.WriteString(accessHeadings[rows[i].Access] + "\n")
		}
		b.WriteString(line)
	}
	return b.String()
}

func (s *Search) accessCells(r *AccessRow) []string {
	cells := []string{cli.FormatTime(r.Time, s.Now.Location(), time.DateTime)}
	if s.files != nil && len(s.files.Logs.Clusters) > 1 {
		cells = append(cells, printable.Word(r.Cluster))
	}
	if s.Namespace == "" && r.Namespace == "" {
		cells = append(cells, "<all>")
	} else if s.Namespace == "" {
		cells = append(cells, printable.Word(r.Namespace))
	}
	if audit.IsPattern(s.Secret) && r.Secret == "" {
		cells = append(cells, "<any>")
	} else if audit.IsPattern(s.Secret) {
		cells = append(cells, printable.Word(r.Secret))
	}
	verb := r.Verb
	switch r.Effect {
	case attribution.EffectDryRun:
		verb += " (dry run)"
	case attribution.EffectUnknown:
		verb += " (result unknown)"
	case attribution.EffectRefused:
		verb += fmt.Sprintf(" (%d)", r.Code)
	}
	who := cli.ShortActor(r.Actor())
	if r.Count > 1 {
		who += fmt.Sprintf(" (%d times)", r.Count)
	}
	address := printable.Word(r.Address)
	if r.ManyAddresses {
		address += " and others"
	}
	return append(cells, verb, who, address, cli.Program(r.UserAgent))
}

// writeAccessCSV uses WHO and THROUGH as the CSV of password changes does.
func writeAccessCSV(out io.Writer, rows []AccessRow) error {
	const layout = "2006-01-02T15:04:05.000Z"
	err := cli.WriteCSV(out, []string{
		"TIME", "FIRST", "COUNT", "NAMESPACE", "SECRET", "ACCESS", "VERB", "EFFECT", "WHO", "THROUGH", "PERSON", "ADDRESS", "AGENT", "TOKEN",
		"CLUSTER", "MANY_ADDRESSES",
	})
	for i := 0; i < len(rows) && err == nil; i++ {
		r := &rows[i]
		who, through := r.Who, ""
		if r.ActingAs != "" {
			who, through = r.ActingAs, r.Who
		}
		err = cli.WriteCSV(out, []string{
			r.Time.UTC().Format(layout), r.FirstTime.UTC().Format(layout), strconv.Itoa(r.Count), r.Namespace, r.Secret,
			string(r.Access), r.Verb, string(r.Effect), who, through, r.Person, r.Address, r.UserAgent, r.Token, r.Cluster, strconv.FormatBool(r.ManyAddresses),
		})
	}
	return err
}
