package plugin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/store/attribution"
)

// An ageLimit is the value of --older-than or --if-older.
type ageLimit struct {
	time.Duration
	text string // empty if the flag is not set
}

func (l *ageLimit) String() string { return l.text }
func (l *ageLimit) Type() string   { return "duration" }

func (l *ageLimit) Set(text string) error {
	parsed, err := model.ParseDuration(text)
	if err != nil {
		return errors.New("must be a duration such as 8h or 90d")
	}
	l.Duration, l.text = time.Duration(parsed), text
	return nil
}

// A selection filters and orders a list on the client, so that it also works with earlier servers.
type selection struct {
	olderThan  ageLimit
	by, sortBy string
}

var sortKeys = []string{"age", "name", "user"}

// holders returns the user who set the current password, or the candidates if it was written directly.
func holders(c *v1alpha1.Credential) []v1alpha1.Writer {
	if h := c.Status.History; len(h) > 0 && h[0].By != "" && !api.Overwritten(c) {
		return []v1alpha1.Writer{{By: h[0].By, ImpersonatedBy: h[0].ImpersonatedBy}}
	}
	return c.Status.Writers
}

func (s *selection) isUser(w v1alpha1.Writer) bool {
	return cli.IsUser(attribution.Actor{User: w.ImpersonatedBy, ActingAs: w.By}, s.by)
}

// compare puts the oldest passwords first: those of unknown age, then the known, then those that have no age.
func (s *selection) compare(a, b *v1alpha1.Credential) int {
	order := 0
	switch s.sortBy {
	case "age":
		x, y := ageOf(a), ageOf(b)
		states := []string{v1alpha1.AgeUnknown, v1alpha1.AgeKnown, v1alpha1.AgeNone}
		order = cmp.Or(slices.Index(states, x.State)-slices.Index(states, y.State), x.Changed.Compare(y.Changed))
	case "user":
		order = slices.CompareFunc(holders(a), holders(b), func(x, y v1alpha1.Writer) int { return cmp.Compare(x.By, y.By) })
	case "name":
		order = cmp.Compare(a.Name, b.Name)
	}
	return cmp.Or(order, cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

// apply merges lists or tables into one page that has only the selected entries, and also returns their credentials.
// Entries stay as the server sent them, including fields that this release does not know.
func (s *selection) apply(t terminal, pages []page, table bool) ([]page, []*v1alpha1.Credential, error) {
	if len(pages) == 0 {
		return nil, nil, nil
	}
	field, kind := "items", v1alpha1.CredentialListKind
	if table {
		field, kind = "rows", "Table"
	}
	var merged map[string]json.RawMessage
	var selected []*v1alpha1.Credential
	raw, anonymous := map[*v1alpha1.Credential]json.RawMessage{}, 0
	for _, p := range pages {
		columns := merged["columnDefinitions"]
		merged = nil
		var entries []json.RawMessage
		if json.Unmarshal(p.body, &merged) != nil || string(merged["kind"]) != `"`+kind+`"` || json.Unmarshal(merged[field], &entries) != nil {
			return nil, nil, other("", "the server's response is not a %s", kind)
		}
		if columns != nil && !bytes.Equal(columns, merged["columnDefinitions"]) {
			return nil, nil, errDifferentColumns
		}
		for _, entry := range entries {
			c := new(v1alpha1.Credential)
			var into any = c
			if table {
				into = &struct{ Object *v1alpha1.Credential }{c}
			}
			if json.Unmarshal(entry, into) != nil || c.Name == "" {
				return nil, nil, other("", "the server's response has an entry that is not a credential")
			}
			switch age, users := ageOf(c), holders(c); {
			case s.olderThan.text != "" && !age.mayBeOverdue(t.now(), s.olderThan.Duration):
			case s.by == "" || slices.ContainsFunc(users, s.isUser):
				selected, raw[c] = append(selected, c), entry
			case len(users) == 0 && age.State != v1alpha1.AgeNone:
				anonymous++
			}
		}
	}
	if anonymous > 0 {
		t.say("Passwords in use whose user is unknown, not listed: %d. Omit --by to see them.", anonymous)
	}
	slices.SortFunc(selected, s.compare)
	entries := make([]json.RawMessage, len(selected))
	for i, c := range selected {
		entries[i] = raw[c]
	}
	merged[field], _ = json.Marshal(entries) // they were just decoded
	body, _ := json.Marshal(merged)
	return []page{{body: body}}, selected, nil
}

// passwordAge formats an age that is known.
func passwordAge(c *v1alpha1.Credential, none string, format func(changed time.Time) string) string {
	switch a := ageOf(c); a.State {
	case v1alpha1.AgeKnown:
		return format(a.Changed)
	case v1alpha1.AgeNone:
		return none
	}
	return "unknown"
}

func ageCell(c *v1alpha1.Credential, now time.Time) string {
	return passwordAge(c, printable.None, func(changed time.Time) string { return age(now, changed) })
}

var csvColumns = []string{
	"NAMESPACE", "CREDENTIAL", "USERNAME", "ORIGIN", "CHANGED", "AGE_DAYS", "BY", "IMPERSONATED_BY", "ATTRIBUTION", "FINDINGS", "ID",
}

func printCSV(out io.Writer, credentials []*v1alpha1.Credential, header bool, now time.Time) error {
	var rows [][]string
	if header {
		rows = append(rows, csvColumns)
	}
	for _, c := range credentials {
		a, changed, newest, holder := ageOf(c), "", v1alpha1.Operation{}, v1alpha1.Writer{}
		if !a.Changed.IsZero() {
			changed = exact(a.Changed)
		}
		if len(c.Status.History) > 0 {
			newest = c.Status.History[0]
		}
		if api.Overwritten(c) { // that operation did not set this password
			newest.Attribution = ""
		}
		if users := holders(c); len(users) == 1 {
			holder = users[0]
		}
		var findings []string
		for _, f := range c.Status.Findings {
			findings = append(findings, f.Type)
		}
		slices.Sort(findings)
		days := passwordAge(c, "", func(changed time.Time) string { return fmt.Sprint(int(max(0, now.Sub(changed)).Hours() / 24)) })
		rows = append(rows, []string{
			c.Namespace, c.Name, c.Spec.Username, c.Status.Password.Origin, changed, days, holder.By, holder.ImpersonatedBy,
			newest.Attribution, strings.Join(slices.Compact(findings), " "), newest.ID,
		})
	}
	return written(cli.WriteCSV(out, rows...))
}
