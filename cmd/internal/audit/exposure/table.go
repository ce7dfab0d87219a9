package exposure

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
)

// namesWidth is about how many characters of names a cell has, unless the table is wide.
const namesWidth = 40

var stateTexts = map[State]string{
	Current: "still current", NotReplaced: "not replaced in the log", NotApplied: "replaced, but not applied yet",
	Concurrent: "maybe replaced", HolderUnknown: "holder unknown", FormatUnknown: "exposed unless it is a hash",
	NotWritten: "not written since", NotChanged: "no sign of a new value", LoginUnknown: "switched from an unknown login",
	Written: "written", Deleted: "deleted",
}

// A table prints rows. Unless it is wide, it folds similar routes into one line.
type table struct {
	zone *time.Location
	wide bool
}

func (t table) stamp(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return cli.FormatTime(at, t.zone, "2006-01-02 15:04")
}

func (r *Row) displayName() string {
	name := printable.Word(r.Name)
	switch {
	case r.Release == allReleases:
		return "all Helm releases"
	case r.Release != "":
		return "Helm release " + printable.Word(r.Release)
	case r.Kind == Password, r.Kind == Object:
		return name
	case r.Kind == Secret && r.Name == "":
		return "all Secrets"
	case r.Kind == GeneratedSecret:
		return "secret/<generated>"
	case r.Name == "":
		name = "<generated>"
	}
	return strings.ToLower(string(r.Kind)) + "/" + name
}

// some joins the names that fit, and counts the others.
func (t table) some(names []string) string {
	shown, width := 0, 0
	for ; shown < len(names); shown++ {
		if width += len(names[shown]) + len(", "); !t.wide && shown > 0 && width > namesWidth {
			return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
		}
	}
	return strings.Join(names, ", ")
}

func words(values []string) (safe []string) {
	for _, value := range values {
		safe = append(safe, printable.Word(value))
	}
	return safe
}

func (t table) explanation(r *Row) string {
	state := stateTexts[r.State]
	if r.State != NotChanged && !r.ChangedAt.IsZero() {
		state += " " + t.stamp(r.ChangedAt) + " by " + cli.Actor(attribution.Actor{User: r.ChangedBy, ActingAs: r.ChangedFor})
	}
	switch {
	case len(r.Secrets) > 0:
		var names []string
		for _, secret := range r.Secrets {
			namespace, name, _ := strings.Cut(secret, "/")
			if r.Release == allReleases {
				name = releaseOrSecret(object{name: name}).name
			}
			names = append(names, strings.TrimPrefix(namespace+"/"+name, r.Namespace+"/"))
		}
		return t.some(words(slices.Compact(names))) + "; there may be more"
	case r.Release != "" && r.State != Deleted, state == "":
		return printable.Escape(r.Reason)
	case r.Reason != "":
		return state + "; " + printable.Escape(r.Reason)
	}
	return state
}

// cells returns the line of one row, or of several similar ones.
func (t table) cells(rows []Row) []string {
	r := slices.MaxFunc(rows, func(a, b Row) int { return a.Time.Compare(b.Time) })
	namespace, name, explanation := printable.Word(r.Namespace), r.displayName(), t.explanation(&r)
	if r.Namespace == "" && r.Kind == Secret {
		namespace = "<all>"
	} else if r.Namespace == "" {
		namespace = "-"
	}
	if len(rows) > 1 {
		var names []string
		for _, row := range rows {
			if names = append(names, row.displayName()); row.Access != r.Access {
				r.Access = "used"
			}
		}
		name, explanation = cli.Quantity(int64(len(rows)), "object"), strings.TrimPrefix(explanation+": "+t.some(names), ": ")
	}
	cells := []string{namespace, name, strings.TrimSpace(printable.Word(r.Access) + " " + t.stamp(r.Time)), explanation}
	if !t.wide {
		return cells
	}
	var programs []string
	for _, agent := range r.UserAgents {
		programs = append(programs, cli.Program(agent))
	}
	return append(cells, t.stamp(r.First), t.stamp(r.Last), t.some(words(r.Addresses)), t.some(slices.Compact(programs)),
		t.some(words(r.Tokens)), t.some(words(r.IssuedTokens)), printable.Escape(strings.Join(r.ExecCommands, "; ")))
}

// lines groups the routes that share a namespace and a reason, if there are more than two.
func (t table) lines(rows []Row) (lines [][]Row) {
	type likeness struct{ namespace, reason string }
	isRoute := func(r Row) bool { return r.Kind == Pod || r.Kind == ServiceAccount || r.Kind == Object }
	groups := map[likeness][]Row{}
	for _, r := range rows {
		if key := (likeness{r.Namespace, r.Reason}); isRoute(r) {
			groups[key] = append(groups[key], r)
		}
	}
	for _, r := range rows {
		switch group := groups[likeness{r.Namespace, r.Reason}]; {
		case t.wide, !isRoute(r), len(group) <= 2:
			lines = append(lines, []Row{r})
		case group[0].Kind == r.Kind && group[0].Name == r.Name:
			lines = append(lines, group)
		}
	}
	return lines
}

func (t table) write(out io.Writer, r *Report) error {
	lines := t.lines(r.Rows)
	var cells [][]string
	if t.wide && len(lines) > 0 {
		cells = append(cells, strings.Fields("NAMESPACE NAME ACCESS STATE FIRST LAST ADDRESSES PROGRAMS TOKENS ISSUED EXEC"))
	}
	headers := len(cells)
	for _, rows := range lines {
		cells = append(cells, t.cells(rows))
	}
	var aligned, text strings.Builder
	_ = printable.WriteTable(&aligned, cells) // a Builder does not fail
	var section Action
	for i, line := range strings.Split(aligned.String(), "\n")[:len(cells)] {
		if i >= headers && lines[i-headers][0].Action != section {
			section = lines[i-headers][0].Action
			fmt.Fprintln(&text, strings.ToUpper(string(section)))
		}
		fmt.Fprintln(&text, strings.TrimRight(line, " "))
	}
	if len(lines) < len(r.Rows) {
		fmt.Fprintln(&text, "Use -o wide to list every object.")
	}
	_, err := io.WriteString(out, text.String()+cmp.Or(r.commands(), r.verdict())+r.footer())
	return err
}

func (r *Report) commands() string {
	var commands []string
	for _, row := range r.Rows {
		if row.Action == Rotate && row.SafeCommand != "" && !slices.Contains(commands, row.SafeCommand) {
			commands = append(commands, row.SafeCommand)
		}
	}
	if len(commands) == 0 {
		return ""
	}
	return "To rotate the passwords:\n  " + strings.Join(commands, "\n  ") + "\n"
}

func (r *Report) verdict() string {
	switch {
	case r.toRotate() > 0:
		return ""
	case len(r.notCovered()) > 0:
		return "Found nothing to rotate, but the search is incomplete.\n"
	case len(r.Rows) > 0:
		return "Found nothing to rotate, but the CHECK rows need a decision.\n"
	}
	return "Nothing to rotate.\n"
}
