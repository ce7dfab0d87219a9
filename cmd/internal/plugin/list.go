package plugin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	k8sjson "sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const acceptTable = "application/json;as=Table;v=v1;g=meta.k8s.io"

// A listing is one command `list`, as its flags say.
type listing struct {
	output    string // empty: a table
	selector  string
	all       bool // namespaces
	noHeaders bool
	exitCode  bool
	strict    bool
	selection
}

var listFormats = []string{"json", "yaml", "csv", "name", "table", "wide"}

func newList(c *connection) *cobra.Command {
	var l listing
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls", "get"},
		Short:   "List credentials",
		Long: `List credentials with the origin of each password, when it last changed and who
changed it.

--older-than leaves out revoked and never-issued passwords. It always lists a
password of unknown age: one that was migrated or written directly. It warns of
AccountSets that are not ready, because a login without a Secret is not listed.

--all-namespaces uses the cluster-wide list if you have that permission.
Otherwise it lists each namespace you can see, and reports skipped namespaces on
standard error.`,
		Example: `  kubectl credentials list
  kubectl credentials list -n tenant-acme -o wide
  kubectl credentials list -A -l apps.cozystack.io/application.kind=Postgres
  kubectl credentials list -A --older-than 90d --sort-by age -o csv --strict
  kubectl credentials list --by jane
  kubectl credentials list -o json | jq -r '.items[] | select(.status.findings) | .metadata.name'`,
		Args: pointToHistory,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if l.output != "" && !slices.Contains(listFormats, l.output) {
				return usage("--output must be one of %s, not %q", strings.Join(listFormats, ", "), l.output)
			}
			if _, err := labels.Parse(l.selector); err != nil {
				return usage("--selector: %s", err)
			}
			if cmd.Flags().Changed("sort-by") && !slices.Contains(sortKeys, l.sortBy) {
				return usage("--sort-by must be one of %s, not %q", strings.Join(sortKeys, ", "), l.sortBy)
			}
			if cmd.Flags().Changed("by") && l.by == "" {
				return usage("--by must not be empty")
			}
			if l.strict && l.olderThan.text == "" {
				return usage("--strict requires --older-than")
			}
			l.exitCode = l.exitCode || l.strict
			client, err := c.open()
			if err != nil {
				return err
			}
			return l.run(cmd.Context(), client, c.terminal)
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&l.output, "output", "o", "", "Output format: json, yaml, csv, name, table (the default) or wide.")
	flags.StringVarP(&l.selector, "selector", "l", "", "Label selector, such as apps.cozystack.io/application.name=orders.")
	flags.BoolVarP(&l.all, "all-namespaces", "A", false, "List credentials in all namespaces that you can read.")
	flags.BoolVar(&l.noHeaders, "no-headers", false, "Omit the table header.")
	flags.Var(&l.olderThan, "older-than", "List only passwords older than this, such as 90d, or of unknown age.")
	flags.StringVar(&l.by, "by", "", "List only passwords that this user changed last, as themselves, as an impersonator or while impersonated.")
	flags.StringVar(&l.sortBy, "sort-by", "", "Sort by age (oldest first), name or user.")
	flags.BoolVar(&l.exitCode, "exit-code", false, "Exit with code 8 if any credential is listed, or else with 3 if a namespace could not be checked.")
	flags.BoolVar(&l.strict, "strict", false, "Like --exit-code, but also exit with 1 if --older-than may have missed a login.")
	_ = cmd.RegisterFlagCompletionFunc("sort-by", cobra.FixedCompletions(sortKeys, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(listFormats, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// pointToHistory answers a user who names a credential, as with kubectl get.
func pointToHistory(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	f := usage("%s takes no arguments, got %q", cmd.CalledAs(), args[0])
	f.hint = "To show one credential, run: " + cli.Suggest(nil, "kubectl", "credentials", "history", args[0]) + cli.ClusterArguments(cmd.Flags(), "namespace")
	return f
}

func noArguments(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage("this command takes no arguments, got %q", args[0])
	}
	return nil
}

// A page is the body of one namespace's list.
type page struct {
	namespace string // empty for the cluster-wide list
	body      []byte
}

func (l *listing) run(ctx context.Context, c *client, t terminal) error {
	accept := acceptTable
	if l.output == "json" || l.output == "yaml" || l.output == "name" || l.output == "csv" {
		accept = runtime.ContentTypeJSON
	}
	var pages []page
	var skipped int
	var err error
	if l.all {
		pages, skipped, err = c.listAll(ctx, t, l.selector, accept)
	} else {
		pages = []page{{namespace: c.namespace}}
		pages[0].body, err = c.list(ctx, c.namespace, l.selector, accept)
	}
	var unchecked int
	if err == nil && l.olderThan.text != "" {
		selector, _ := labels.Parse(l.selector) // it was validated
		unchecked = c.warnOfUnlistedLogins(ctx, t, pages, selector)
	}
	isSearch := l.olderThan.text != "" || l.by != ""
	omitsCozystack := err == nil && l.all && isSearch && !c.excludesCozystack(ctx, l.selector) && c.warnOfCozystack(ctx, t)
	var listed []*v1alpha1.Credential
	if err == nil && (l.selection != selection{} || l.exitCode || l.output == "csv") {
		pages, listed, err = l.apply(t, pages, accept == acceptTable)
	}
	switch {
	case err != nil:
	case accept == acceptTable:
		err = l.printTable(t, c.namespace, pages)
	case l.output == "csv":
		err = printCSV(t.out, listed, !l.noHeaders, t.now())
	case l.output == "name":
		err = printNames(t.out, pages)
	case l.all:
		err = printLists(t.out, pages, l.output)
	default:
		err = printObject(t.out, pages[0].body, l.output)
	}
	switch {
	case err != nil || !l.exitCode:
		return err
	case len(listed) > 0:
		return &failure{err: fmt.Errorf("credentials listed: %d", len(listed)), code: exitListed}
	case skipped > 0:
		return &failure{err: fmt.Errorf("namespaces that could not be checked: %d", skipped), code: exitRefused}
	case l.strict && unchecked > 0:
		return other("", "--strict: the logins of AccountSets could not all be checked")
	case l.strict && omitsCozystack:
		return other("", "--strict: Cozystack's accounts were not checked")
	}
	return nil
}

// printTable prints the tables that the server makes of the lists.
func (l *listing) printTable(t terminal, namespace string, pages []page) error {
	var g grid
	for _, p := range pages {
		if err := l.append(t, &g, p); err != nil {
			return err
		}
	}
	if len(g.rows) == 0 {
		where := "in " + printable.Name(namespace)
		if l.all {
			where = "in any namespace that could be read"
		}
		if l.by != "" || l.olderThan.text != "" {
			where += " match"
		}
		fmt.Fprintf(t.err, "No credentials %s.\n", where)
		return nil
	}
	if l.output != "wide" {
		if missing := g.fit(t.width, "AGE", "USERNAME", "ENGINE", "ORIGIN", "LAST CHANGE"); len(missing) > 0 {
			defer t.say("Columns omitted to fit the terminal: %s. Use -o wide.", strings.Join(missing, ", "))
		}
	}
	if l.noHeaders {
		return written(printable.WriteTable(t.out, g.rows))
	}
	return written(g.print(t.out))
}

var errDifferentColumns = other("", "the server returned different columns for two namespaces: use -o json")

// append adds one namespace's table to the grid. Cells hold user names, which a terminal must not act on; the columns are
// the server's too. What the server put in angle brackets stays as it is: <pending> is its word for a name that is not
// there.
func (l *listing) append(t terminal, g *grid, p page) error {
	var table metav1.Table
	if err := k8sjson.UnmarshalCaseSensitivePreserveInts(p.body, &table); err != nil || table.Kind != "Table" {
		return other("", "the server's response is not a table")
	}
	var header []string
	if l.all {
		header = append(header, "NAMESPACE")
	}
	for _, column := range table.ColumnDefinitions {
		if l.output == "wide" || column.Priority == 0 {
			header = append(header, strings.ToUpper(printable.Escape(column.Name)))
		}
	}
	showAge := l.olderThan.text != "" || l.sortBy == "age"
	if showAge {
		header = append(header, "PASSWORD AGE")
	}
	if g.header != nil && !slices.Equal(g.header, header) {
		return errDifferentColumns
	}
	g.header = header
	for _, row := range table.Rows {
		var c v1alpha1.Credential
		if len(row.Object.Raw) > 0 && json.Unmarshal(row.Object.Raw, &c) != nil {
			return other("", "the server's response is not a table of credentials")
		}
		if password := c.Status.Password; password.Origin == v1alpha1.OriginRevoked && password.Waiting != "" {
			t.say("Warning: %s: %s", printable.Name(c.Name), printable.Escape(password.Waiting))
		}
		var cells []string
		if l.all {
			cells = append(cells, printable.Name(cmp.Or(p.namespace, c.Namespace)))
		}
		for i, cell := range row.Cells {
			if i < len(table.ColumnDefinitions) && (l.output == "wide" || table.ColumnDefinitions[i].Priority == 0) {
				cells = append(cells, cellText(cell))
			}
		}
		if showAge {
			cells = append(cells, ageCell(&c, t.now()))
		}
		g.rows = append(g.rows, cells)
	}
	return nil
}

func cellText(cell any) string {
	s, isText := cell.(string)
	switch {
	case cell == nil:
		return ""
	case !isText:
		return printable.Escape(fmt.Sprint(cell))
	case s == "" || strings.HasPrefix(s, "<"):
		return printable.Escape(s)
	default:
		return printable.Name(s)
	}
}

// printLists prints the lists of several namespaces as one.
func printLists(out io.Writer, pages []page, format string) error {
	items := []json.RawMessage{}
	for _, p := range pages {
		var one struct {
			Items []json.RawMessage `json:"items"`
		}
		if err := json.Unmarshal(p.body, &one); err != nil {
			return other("", "the server's response is not a list: %w", err)
		}
		items = append(items, one.Items...)
	}
	list, err := json.Marshal(map[string]any{
		"apiVersion": v1alpha1.SchemeGroupVersion.String(), "kind": v1alpha1.CredentialListKind, "metadata": struct{}{}, "items": items,
	})
	if err != nil {
		return other("", "merging the lists: %w", err)
	}
	return printObject(out, list, format)
}

func printNames(out io.Writer, pages []page) error {
	for _, p := range pages {
		all, err := names(p.body)
		if err != nil {
			return other("", "%w", err)
		}
		for _, name := range all {
			if _, err := fmt.Fprintf(out, "credential.%s/%s\n", v1alpha1.GroupName, printable.Name(name)); err != nil {
				return written(err)
			}
		}
	}
	return nil
}

// printObject prints the server's JSON as json or yaml.
func printObject(out io.Writer, text []byte, format string) error {
	if !json.Valid(text) {
		return other("", "the server's response is not JSON")
	}
	if format == "yaml" {
		// The YAML encoder leaves some invisible characters unescaped. In that case print JSON, which is also valid YAML.
		converted, err := yaml.JSONToYAML(printable.JSON(text))
		if joined := strings.ReplaceAll(string(converted), "\n", ""); err == nil && printable.Escape(joined) == joined {
			_, err := out.Write(converted)
			return written(err)
		}
	}
	return written(printable.WriteJSON(out, json.RawMessage(text), "    "))
}
