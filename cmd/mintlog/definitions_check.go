package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/mint/informers"
)

// A checked is what was found: a table of definitions, one of accounts, and what was not looked at.
type checked struct {
	definitions, accounts [][]string
	notes                 []string
	problems              int
	hasBlock              bool // one of them
}

// checkSubjects looks at each definition, in their order.
func checkSubjects(ctx context.Context, subjects []subject) *checked {
	c := &checked{
		definitions: [][]string{{"KIND", "DEFINITION", "STORED AS", "RESULT"}},
		accounts:    [][]string{{"KIND", "NAMESPACE", "RELEASE", "ACCOUNT", "USERNAME", "SECRET", "VALUES PATH", "RESULT"}},
	}
	claimed := map[string]int{}
	for _, s := range subjects {
		claimed[s.Kind]++
	}
	for _, s := range subjects {
		c.hasBlock = c.hasBlock || s.HasBlock
		stored, result := printable.None, "served"
		switch {
		case s.Kind == "":
			result = c.problem("not served: it has no spec.application.kind")
		case claimed[s.Kind] > 1:
			result = c.problem("not served: several ApplicationDefinitions are of this kind, and none of them is served")
		case s.Err != nil:
			result = c.problem("not served: %v", s.Err)
		case !s.HasBlock:
			result = "no spec.credentials"
		default:
			stored = s.Block.Format.Name + ": " + format.Shape(s.Block.Format.Name, s.Block.Format.Parameters)
			if s.Block.Format.Kind == definition.Webhook {
				stored = s.Block.Format.Name + ": <what the webhook answers>"
			}
			if err := c.block(ctx, s); err != nil {
				result = c.problem("wrong: %v", err)
			}
		}
		c.definitions = append(c.definitions, []string{printable.Name(s.Kind), printable.Name(s.Name), stored, printable.Escape(result)})
	}
	return c
}

// problem counts what is wrong.
func (c *checked) problem(format string, a ...any) string {
	c.problems++
	return fmt.Sprintf(format, a...)
}

// block looks at the applications of a block that is understood. Its error is that the block is not of its kind's schema.
func (c *checked) block(ctx context.Context, s subject) error {
	schema, err := definition.ParseSchema(s.schema)
	if err == nil {
		err = schema.CheckBlock(s.Block)
	}
	for _, r := range s.releases {
		if wrong := schema.CheckValues(r.Values); wrong != nil && s.recorded == nil { // those of a cluster have been taken
			c.account(r, "", "", "", "", c.problem("%v", wrong))
		} else {
			c.application(ctx, s, r)
		}
	}
	return err
}

func (c *checked) application(ctx context.Context, s subject, r *informers.Release) {
	block := s.Block
	block.Sources = slices.DeleteFunc(slices.Clone(block.Sources), func(s definition.Source) bool { return s.Kind == definition.Webhook })
	if len(block.Sources) < len(s.Block.Sources) {
		c.notes = append(c.notes, fmt.Sprintf("%s/%s: the accounts that webhooks add are missing", printable.Name(r.Namespace), printable.Name(r.Name)))
	}
	accounts, refused, err := r.Accounts(ctx, block, nil, func(segment string) (string, bool) {
		name, err := accountsecret.Name(r.Name, segment)
		username, ok := s.recorded[types.NamespacedName{Namespace: r.Namespace, Name: name}]
		return username, ok && err == nil
	})
	switch {
	case err != nil:
		c.account(r, "", "", "", "", c.problem("the accounts are not known: %v", err))
	case len(accounts)+len(refused) == 0:
		c.account(r, "", "", "", "", "no accounts")
	}
	for _, a := range accounts {
		path, result := "", "served"
		if block.ValuesPath != "" {
			if path, err = block.ValuesPath.TargetPath(a, block.Defaulted(r.Values)); err != nil {
				result = c.problem("refused: %v", err)
			}
		}
		c.account(r, a.Name, a.Username, a.SecretName, path, result)
	}
	for _, a := range refused {
		result := "left alone: " + a.Reason
		if !a.Platform {
			result = c.problem("refused: %s", a.Reason)
		}
		c.account(r, a.Name, a.Username, "", "", result)
	}
}

func (c *checked) account(r *informers.Release, name, username, secret, path, result string) {
	row := []string{r.Kind, r.Namespace, r.Name, name, username, secret, path}
	for i, cell := range row {
		row[i] = printable.Name(cell)
	}
	c.accounts = append(c.accounts, append(row, printable.Escape(result)))
}

func (c *checked) print(out io.Writer) error {
	if len(c.definitions) > 1 {
		if err := printable.WriteTable(out, c.definitions); err != nil {
			return err
		}
	}
	if len(c.accounts) > 1 {
		fmt.Fprintln(out)
		if err := printable.WriteTable(out, c.accounts); err != nil {
			return err
		}
	}
	for i, note := range c.notes {
		if i == 0 {
			fmt.Fprintln(out)
		}
		fmt.Fprintln(out, "note:", note)
	}
	return nil
}
