package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/webhook"
)

func definitionsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "definitions",
		Short: "Create and check ApplicationDefinitions",
	}
	c.AddCommand(definitionsInitCommand(), definitionsCheckCommand())
	return c
}

// checkFlags say which definitions are checked, and for which application.
type checkFlags struct {
	cluster, strict, askWebhooks       bool
	kubernetes                         connect.ClusterFlags
	limits                             connect.LimitFlags
	values, release, namespace, output string
}

func definitionsCheckCommand() *cobra.Command {
	f := checkFlags{output: "table"}
	c := &cobra.Command{
		Use:   "check FILE… | --cluster",
		Short: "Validate definitions and list the accounts they yield",
		Long: `check validates spec.credentials of ApplicationDefinitions. It prints whether
each kind is served and how its passwords are stored. For an application, it
lists the accounts, their Secrets, and the reason for any refusal. It changes
nothing and calls no webhooks.

Files are YAML or JSON, and "-" is standard input. Other objects in them are
ignored. --cluster checks a cluster's definitions, HelmReleases and AccountSets
instead, and needs permission to list them.

The exit code is 1 if there is a problem. A path or value that the kind's
openAPISchema lacks is a warning, unless you pass --strict.`,
		Example: `  mintlog definitions check wiki.yaml --strict
  mintlog definitions check wiki.yaml --values values.yaml --release wiki-docs
  helm template ./platform | mintlog definitions check -
  mintlog definitions check --cluster -o json`,
		RunE: f.run,
	}
	flags := c.Flags()
	f.kubernetes.BindPerson(flags)
	f.limits.Bind(flags)
	f.bindDeprecated(flags)
	flags.BoolVar(&f.cluster, "cluster", false, "check the definitions and applications of a cluster")
	flags.BoolVar(&f.strict, "strict", false, "treat warnings as problems")
	flags.StringVar(&f.values, "values", "", `file with an application's spec.values, YAML or JSON; "-" for standard input`)
	flags.StringVar(&f.release, "release", "", "name of the application's HelmRelease; default: the definition's prefix and \"example\"")
	flags.VarP(cli.Text{Value: &f.output, Check: cli.OneOf("table", "json")}, "output", "o", "output format: table or json")
	return c
}

func (f *checkFlags) run(c *cobra.Command, paths []string) (err error) {
	check := &Check{Limits: f.limits.Limits, Strict: f.strict}
	if f.askWebhooks {
		check.Webhooks = webhook.New(webhook.Options{})
	}
	switch {
	case f.cluster && (len(paths) > 0 || f.values != "" || f.release != ""):
		return errors.New("--cluster cannot be combined with files, --values or --release")
	case f.release != "" && len(validation.IsDNS1123Subdomain(f.release)) > 0:
		return errors.New("--release must be an object name such as wiki-docs")
	case f.cluster:
		err = f.readCluster(c.Context(), check, c.ErrOrStderr())
	case len(paths) == 0:
		return errors.New(`name the files with ApplicationDefinitions ("-" for standard input), or pass --cluster`)
	case f.values == "-" && slices.Contains(paths, "-"):
		return errors.New("standard input can be read only once")
	default:
		err = f.readFiles(c.InOrStdin(), paths, check)
	}
	if err != nil {
		return err
	}
	report := check.Run(c.Context())
	if f.output == "json" {
		err = printable.WriteJSON(c.OutOrStdout(), report, "  ")
	} else {
		err = report.WriteTables(c.OutOrStdout())
	}
	for _, u := range report.Unreadable {
		err = errors.Join(err, fmt.Errorf("%s: %s", u.From, u.Problem))
	}
	switch {
	case err != nil:
		return err
	case report.Problems > 0:
		return fmt.Errorf("problems found: %d", report.Problems)
	case !f.cluster && !slices.ContainsFunc(check.Subjects, func(s Subject) bool { return s.HasBlock }):
		return errors.New("no ApplicationDefinition with spec.credentials was found")
	}
	return nil
}

func (f *checkFlags) readCluster(ctx context.Context, check *Check, stderr io.Writer) error {
	c, err := f.kubernetes.Connect("definitions")
	if err != nil {
		return err
	}
	definitions, err := c.List(ctx, informers.DefinitionResource, "")
	if err != nil {
		return err
	}
	releases, err := c.List(ctx, informers.ReleaseResource, accountsecret.KindLabel)
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	sets, errSets := c.List(ctx, informers.AccountSetResource, "")
	check.Secrets = map[string][]*corev1.Secret{}
	errSecrets := c.AccountSecrets(ctx, func(s *corev1.Secret) {
		kept := accountsecret.New(accountsecret.Application{}, s.Name, accountsecret.Username(s), nil)
		check.Secrets[s.Namespace] = append(check.Secrets[s.Namespace], kept)
	})
	for _, err := range []error{errSets, errSecrets} {
		if apierrors.IsForbidden(err) && !f.strict { // 0.1.0 needed neither permission
			fmt.Fprintln(stderr, "warning: the check is incomplete:", err)
		} else if err != nil && !apierrors.IsNotFound(err) {
			return err
		}
	}
	byKind := map[string][]*informers.Release{}
	add := func(objects []*unstructured.Unstructured, read func(*unstructured.Unstructured) *informers.Release) {
		for _, u := range objects {
			r := read(u)
			byKind[r.Kind] = append(byKind[r.Kind], r)
		}
	}
	add(releases, informers.ReadRelease)
	add(sets, informers.ReadAccountSet)
	for _, u := range definitions {
		s := NewSubject(u, "")
		s.Applications = byKind[s.Kind]
		check.Subjects = append(check.Subjects, s)
	}
	return nil
}

func (f *checkFlags) readFiles(stdin io.Reader, paths []string, check *Check) (err error) {
	var values map[string]any
	if f.values != "" {
		if values, err = ReadValues(stdin, f.values); err != nil {
			return fmt.Errorf("--values %s: %w", f.values, err)
		}
	}
	for _, path := range paths {
		definitions, unreadable := ReadDefinitions(stdin, path)
		check.Unreadable = append(check.Unreadable, unreadable...)
		for _, u := range definitions {
			s := NewSubject(u, path)
			if f.values != "" || f.release != "" {
				prefix, _, _ := unstructured.NestedString(u.Object, "spec", "release", "prefix")
				name := cmp.Or(f.release, prefix+"example")
				s.Applications = []*informers.Release{{Namespace: f.namespace, Name: name, Kind: s.Kind, Application: strings.TrimPrefix(name, prefix), Values: values}}
			}
			check.Subjects = append(check.Subjects, s)
		}
	}
	return nil
}

// readDefinitions returns the ApplicationDefinitions of a file, or an error if any of it cannot be read.
func readDefinitions(stdin io.Reader, path string) ([]*unstructured.Unstructured, error) {
	definitions, unreadable := ReadDefinitions(stdin, path)
	if len(unreadable) > 0 {
		return nil, errors.New(unreadable[0].Problem)
	}
	return definitions, nil
}
