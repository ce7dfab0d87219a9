// A suggested command must reach the same cluster as the command that printed it.

package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/printable"
)

// Suggest quotes words for a shell and appends --context and --kubeconfig if they were set in flags, which may be nil.
func Suggest(flags *pflag.FlagSet, words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ") + ClusterArguments(flags)
}

// ClusterArguments returns --context, --kubeconfig and any extra flags that were set, quoted and each preceded by a space.
func ClusterArguments(flags *pflag.FlagSet, extra ...string) string {
	if flags == nil {
		return ""
	}
	var b strings.Builder
	for _, name := range append([]string{"context", "kubeconfig"}, extra...) {
		if flag := flags.Lookup(name); flag != nil && flag.Changed && flag.Value.String() != "" {
			fmt.Fprintf(&b, " --%s %s", name, Quote(flag.Value.String()))
		}
	}
	return b.String()
}

// zsh expands a word that begins with "=".
var literal = regexp.MustCompile(`^[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+=:,./-]*$`)

// Quote returns word as a single shell argument that is safe to print on a terminal.
func Quote(word string) string {
	switch {
	case literal.MatchString(word):
		return word
	case printable.Escape(word) == word:
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(word) {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' {
			fmt.Fprintf(&b, `\%03o`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return "$'" + b.String() + "'"
}
