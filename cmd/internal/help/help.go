// Package help lays out help pages: flags in groups with the common ones first, wrapped at the terminal's width.
package help

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/printable"
)

// defaultWidth applies if the output is not a terminal.
const defaultWidth = 80

// commonFlags come first, in this order.
var commonFlags = []string{
	"namespace", "all-namespaces", "since", "until", "by", "log", "to-secret", "restart", "every", "leaked",
	"output", "to-file", "yes", "strict", "follow",
}

// A group is a section of flags, for the commands that have its first one. The command reference uses the same titles.
type group struct {
	title string
	flags []string
}

var groups = []group{
	{"Target", []string{"target-context", "target-kubeconfig", "target-namespace"}},
	{"Login check", []string{"login-backoff", "address", "engine", "http-path", "tls", "tls-ca", "tls-name"}},
	{"Precondition", []string{"if-id", "if-revision", "if-origin", "unless-switched", "dry-run"}},
	{"KMS", []string{"to-kms", "kms-credentials", "require-tls"}},
	{"Kubernetes", []string{"context", "kubeconfig"}},
	{"VictoriaLogs", []string{
		"victorialogs", "victorialogs-bearer-token-file", "victorialogs-insert-url", "victorialogs-password-file", "victorialogs-tenant",
		"victorialogs-username",
	}},
	{"Signature", []string{"public-key", "revoked-key"}},
	{"NATS", []string{"nats", "nats-ca-file", "nats-credentials", "nats-domain", "nats-nkey-file"}},
	{"Component", []string{"log-level", "metrics-address"}},
}

// cobra keeps template functions in a global map without a lock, so they are registered before any command exists.
func init() {
	cobra.AddTemplateFunc("flagSections", flagSections)
	cobra.AddTemplateFunc("groupsExcept", groupsExcept)
}

// Install gives a program a usage template, which may call flagSections with a command and a set of its flags.
func Install(root *cobra.Command, template string) {
	root.SetUsageTemplate(template)
	showHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, arguments []string) { // cobra renders the template into a buffer, which has no width
		c.SetContext(context.WithValue(context.Background(), widthKey{}, printable.Width(c.OutOrStdout())))
		showHelp(c, arguments)
	})
}

type widthKey struct{}

func widthOf(c *cobra.Command) int {
	width, _ := cmp.Or(c.Context(), context.Background()).Value(widthKey{}).(int)
	return cmp.Or(width, defaultWidth)
}

// Template returns cobra's usage template with grouped flags.
func Template() string {
	const plain = "Flags:\n{{.LocalFlags.FlagUsages | trimTrailingWhitespaces}}"
	return strings.Replace(new(cobra.Command).UsageTemplate(), plain, "{{flagSections . .LocalFlags}}", 1)
}

func flagSections(c *cobra.Command, flags *pflag.FlagSet) string {
	var ordered []*pflag.Flag
	flags.VisitAll(func(flag *pflag.Flag) { ordered = append(ordered, flag) })
	slices.SortStableFunc(ordered, func(a, b *pflag.Flag) int { return cmp.Compare(rank(a), rank(b)) })

	sets := map[string]*pflag.FlagSet{}
	for _, flag := range ordered {
		title := titleOf(flag, flags)
		if sets[title] == nil {
			sets[title] = &pflag.FlagSet{} // it keeps the order
		}
		sets[title].AddFlag(flag)
	}

	titles := []string{"Flags"}
	for _, g := range groups {
		titles = append(titles, g.title+" flags")
	}
	var sections []string
	for _, title := range titles {
		if set := sets[title]; set != nil && set.HasAvailableFlags() {
			sections = append(sections, title+":\n"+strings.TrimRight(set.FlagUsagesWrapped(widthOf(c)), " \n"))
		}
	}
	return strings.Join(sections, "\n\n")
}

func rank(flag *pflag.Flag) int {
	if i := slices.Index(commonFlags, flag.Name); i >= 0 {
		return i
	}
	if flag.Name == "help" {
		return len(commonFlags) + 1
	}
	return len(commonFlags)
}

func titleOf(flag *pflag.Flag, siblings *pflag.FlagSet) string {
	for _, g := range groups {
		if siblings.Lookup(g.flags[0]) != nil && slices.Contains(g.flags, flag.Name) {
			return g.title + " flags"
		}
	}
	return "Flags"
}
