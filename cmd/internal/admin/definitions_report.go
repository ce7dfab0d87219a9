package admin

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/mintlog/mintlog/cmd/printable"
)

// A Report is the result of a check. Its JSON is the output of -o json.
type Report struct {
	Definitions []definitionReport `json:"definitions"`
	Unreadable  []Unreadable       `json:"unreadable,omitempty"`
	Problems    int                `json:"problems"`
	Warnings    []string           `json:"warnings,omitempty"` // differences from an openAPISchema
}

// Unreadable is a file, or a document in it, that cannot be read.
type Unreadable struct {
	From    string `json:"from"`
	Problem string `json:"problem"`
}

type definitionReport struct {
	Name         string              `json:"name"`
	Kind         string              `json:"kind"`
	From         string              `json:"from,omitempty"` // the file
	HasBlock     bool                `json:"hasBlock"`
	Problem      string              `json:"problem,omitempty"` // why the kind is not served
	Format       *formatReport       `json:"format,omitempty"`
	Applications []applicationReport `json:"applications,omitempty"`
}

type formatReport struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`
	Shape string `json:"shape"` // of a stored password
}

type applicationReport struct {
	Namespace string          `json:"namespace"`
	Release   string          `json:"release"`
	Problem   string          `json:"problem,omitempty"` // why its accounts are unknown
	Note      string          `json:"note,omitempty"`    // what was not checked
	Accounts  []accountReport `json:"accounts"`
}

type accountReport struct {
	Name       string `json:"name"`
	Username   string `json:"username"`
	Served     bool   `json:"served"`
	Credential string `json:"credential,omitempty"`
	Secret     string `json:"secret,omitempty"`
	ValuesPath string `json:"valuesPath,omitempty"`
	Platform   bool   `json:"platform,omitempty"` // reserved by the platform, which is not a problem
	Reason     string `json:"reason,omitempty"`   // why it is not served
}

func (r *Report) add(d definitionReport) {
	r.Definitions = append(r.Definitions, d)
	count := func(problem bool) {
		if problem {
			r.Problems++
		}
	}
	count(d.Problem != "")
	for _, a := range d.Applications {
		count(a.Problem != "")
		for _, account := range a.Accounts {
			count(!account.Served && !account.Platform)
		}
	}
}

// WriteTables prints the definitions, the accounts, and then notes and warnings.
func (r *Report) WriteTables(out io.Writer) error {
	definitions := [][]string{{"KIND", "DEFINITION", "STORED AS", "RESULT"}}
	accounts := [][]string{{"KIND", "NAMESPACE", "RELEASE", "ACCOUNT", "USERNAME", "SECRET", "VALUES PATH", "RESULT"}}
	var notes strings.Builder
	for _, d := range r.Definitions {
		definitions = append(definitions, d.row())
		for _, a := range d.Applications {
			accounts = append(accounts, a.rows(d.Kind)...)
			if a.Note != "" {
				fmt.Fprintf(&notes, "note: %s/%s: %s\n", printable.Name(a.Namespace), printable.Name(a.Release), a.Note)
			}
		}
	}
	for _, warning := range r.Warnings {
		fmt.Fprintln(&notes, "warning:", printable.Escape(warning))
	}
	var sections []string
	for _, rows := range [][][]string{definitions, accounts} {
		if len(rows) == 1 {
			continue
		}
		var table strings.Builder
		if err := printable.WriteTable(&table, rows); err != nil {
			return err
		}
		sections = append(sections, table.String())
	}
	if notes.Len() > 0 {
		sections = append(sections, notes.String())
	}
	_, err := io.WriteString(out, strings.Join(sections, "\n"))
	return err
}

func (d definitionReport) row() []string {
	stored, result := printable.None, "no spec.credentials"
	if d.Format != nil {
		stored, result = d.Format.Name+": "+d.Format.Shape, "served"
	}
	if d.Problem != "" {
		result = "not served: " + d.Problem
	}
	return []string{printable.Name(d.Kind), printable.Name(d.Name), stored, printable.Escape(result)}
}

func (a applicationReport) rows(kind string) (rows [][]string) {
	add := func(account accountReport, result string) {
		row := []string{kind, a.Namespace, a.Release, account.Name, account.Username, account.Secret, account.ValuesPath}
		for i, cell := range row {
			row[i] = printable.Name(cell)
		}
		rows = append(rows, append(row, printable.Escape(result)))
	}
	if len(a.Accounts) == 0 {
		add(accountReport{}, cmp.Or(a.Problem, "no accounts"))
	}
	for _, account := range a.Accounts {
		switch {
		case account.Served:
			add(account, "served")
		case account.Platform:
			add(account, "left alone: "+account.Reason)
		default:
			add(account, "refused: "+account.Reason)
		}
	}
	return rows
}
