package admin

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/mint/informers"
)

// A Subject is a definition and the applications to check it with.
type Subject struct {
	*informers.Definition
	Applications []*informers.Release
	from, schema string
}

// NewSubject reads an ApplicationDefinition. from is its file, or empty if it comes from a cluster.
func NewSubject(u *unstructured.Unstructured, from string) Subject {
	schema, _, _ := unstructured.NestedString(u.Object, "spec", "application", "openAPISchema")
	return Subject{Definition: informers.ReadDefinition(u), from: from, schema: schema}
}

// A Check holds everything that a report depends on.
type Check struct {
	Subjects   []Subject
	Unreadable []Unreadable
	Secrets    map[string][]*corev1.Secret // existing account Secrets, by namespace
	Limits     accountsecret.Limits
	Webhooks   definition.Webhooks // nil: none is called
	Strict     bool                // warnings count as problems
}

// Run checks each definition, in order.
func (c *Check) Run(ctx context.Context) *Report {
	report := &Report{Definitions: []definitionReport{}, Unreadable: c.Unreadable, Problems: len(c.Unreadable)}
	claimed := map[string]int{}
	for _, s := range c.Subjects {
		claimed[s.Kind]++
	}
	for _, s := range c.Subjects {
		d := definitionReport{Name: s.Name, Kind: s.Kind, From: s.from, HasBlock: s.HasBlock}
		switch {
		case s.Name == "":
			d.Problem = "it has no metadata.name"
		case len(validation.IsDNS1123Subdomain(s.Name)) > 0:
			d.Problem = "metadata.name must be at most 253 lower-case letters, digits, '-' and '.', and start and end with a letter or digit"
		case s.Kind == "":
			d.Problem = "it has no spec.application.kind"
		case claimed[s.Kind] > 1:
			d.Problem = "more than one ApplicationDefinition defines this kind"
		case s.Err != nil:
			d.Problem = s.Err.Error()
		case s.HasBlock:
			d.Format, d.Problem = c.format(ctx, s)
			for _, r := range s.Applications {
				d.Applications = append(d.Applications, c.application(ctx, s, r))
			}
			report.Warnings = append(report.Warnings, s.schemaWarnings()...)
		}
		report.add(d)
	}
	if c.Strict {
		report.Problems += len(report.Warnings)
	}
	return report
}

// schemaWarnings are likely typos. They do not stop a kind from being served: values need not be in the schema.
func (s Subject) schemaWarnings() (warnings []string) {
	if len(validation.IsValidLabelValue(s.Kind)) > 0 {
		warnings = append(warnings, fmt.Sprintf("%s: no application can have the kind %q: it must be a word like MailRelay", s.Name, s.Kind))
	}
	schema, err := definition.ParseSchema(s.schema)
	if err == nil {
		err = schema.CheckBlock(s.Block)
	}
	if err != nil {
		warnings = append(warnings, fmt.Sprintf("%s: %v", s.Name, err))
	}
	for _, r := range s.Applications {
		if err := schema.CheckValues(r.Values); err != nil && s.from != "" { // a cluster has accepted its values
			warnings = append(warnings, fmt.Sprintf("%s: %v", r.Name, err))
		}
	}
	return warnings
}

func (c *Check) format(ctx context.Context, s Subject) (report *formatReport, problem string) {
	f := s.Block.Format
	report = &formatReport{Name: f.Name, Kind: f.Kind, Shape: format.Shape(f.Name, f.Parameters)}
	if f.Kind != definition.Webhook {
		return report, ""
	}
	report.Shape = "<what the webhook answers>"
	if c.Webhooks != nil {
		if _, err := s.Block.Unissued(ctx, s.Kind, c.Webhooks, rand.Reader, definition.Account{Name: "example", Username: "example"}); err != nil {
			problem = err.Error()
		}
	}
	return report, problem
}

func (c *Check) application(ctx context.Context, s Subject, r *informers.Release) applicationReport {
	report := applicationReport{Namespace: r.Namespace, Release: r.Name, Accounts: []accountReport{}}
	if err := r.CheckKind(s.Definition); err != nil {
		report.Problem = err.Error()
		return report
	}
	block := s.Block
	block.Sources = slices.DeleteFunc(slices.Clone(block.Sources), func(s definition.Source) bool { return s.Kind == definition.Webhook && c.Webhooks == nil })
	if len(block.Sources) < len(s.Block.Sources) {
		report.Note = "the accounts that webhooks add are missing"
	}
	secrets := accountsecret.Of(r.Name, c.Secrets[r.Namespace])
	accounts, refused, err := r.Accounts(ctx, block, c.Webhooks, secrets.Username)
	if err != nil {
		report.Problem = fmt.Sprintf("the accounts are not known: %v", err)
		return report
	}
	room, values := c.Limits.Room(len(secrets), len(c.Secrets[r.Namespace])), block.Defaulted(r.Values)
	for _, a := range accounts {
		account := accountReport{Name: a.Name, Username: a.Username, Secret: a.SecretName, Credential: r.Name + "." + a.Segment}
		if block.ValuesPath != "" {
			if account.ValuesPath, err = block.ValuesPath.TargetPath(a, values); err != nil {
				account.Reason = err.Error()
			}
		}
		if secrets[a.Segment] == nil {
			if room--; room < 0 {
				account.Reason = fmt.Sprintf("TooManyAccounts: the limit is %d per application and %d per namespace", c.Limits.PerApplication, c.Limits.PerNamespace)
			}
		}
		account.Served = account.Reason == ""
		report.Accounts = append(report.Accounts, account)
	}
	for _, a := range refused {
		report.Accounts = append(report.Accounts, accountReport{Name: a.Name, Username: a.Username, Platform: a.Platform, Reason: a.Reason})
	}
	return report
}
