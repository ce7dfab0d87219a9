package admin

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/format"
)

// firstDefinition is an ApplicationDefinition that a check finds nothing wrong with. Its arguments are the kind, its name in
// singular and plural, the value that holds its users, its format, and what that stores.
const firstDefinition = `apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata:
  name: %[2]s
spec:
  application:
    kind: %[1]s
    singular: %[2]s
    plural: %[3]s
    openAPISchema: | # what tenants may set
      {"type": "object", "properties": {"%[4]s": {"type": "object", "additionalProperties": {"type": "object"}}}}
  release:
    prefix: %[2]s-
    chartRef: {kind: ExternalArtifact, name: %[2]s, namespace: cozy-system} # your chart
  credentials:
    format: {name: %[5]s} # stored as %[6]s
    accounts:
      - {kind: ValuesMap, path: %[4]s} # each key is a login, as in {"%[4]s": {"app": {}}}
    # If the engine's operator reads no Secrets, pass the stored password through the chart's values:
    # valuesPath: _passwords.{username}
`

var (
	isKind  = regexp.MustCompile(`^[A-Z][a-zA-Z0-9]{0,39}$`)
	isValue = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9]*$`)
)

func definitionsInitCommand() *cobra.Command {
	var users, as string
	c := &cobra.Command{
		Use:   "init KIND",
		Short: "Print a starter ApplicationDefinition",
		Long: `init prints a complete ApplicationDefinition for a new application kind. Adjust
it, validate it with "mintlog definitions check", and apply it.`,
		Example: `  mintlog definitions init MailRelay --users senders --format bcrypt > mailrelay.yaml
  mintlog definitions check mailrelay.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, arguments []string) error {
			kind := arguments[0]
			err := errors.Join(
				cli.Unless(isKind.MatchString(kind), "KIND must be a word like MailRelay: a capital letter first, then letters and digits"),
				cli.Unless(isValue.MatchString(users), "--users must be the name of a value, of letters and digits"),
				cli.Unless(slices.Contains(format.Names(), as), "--format must say how the engine stores a password: "+strings.Join(format.Names(), ", ")),
			)
			if err != nil {
				return err
			}
			if as == "mysql-native" {
				fmt.Fprintln(c.ErrOrStderr(), "warning: this format suits MariaDB. MySQL 8.4 disables it, and MySQL's operators expect plaintext: see docs/guides/add-mysql.md")
			}
			singular := strings.ToLower(kind)
			plural := singular + "s"
			if strings.HasSuffix(singular, "s") {
				plural = singular + "es"
			}
			_, err = fmt.Fprintf(c.OutOrStdout(), firstDefinition, kind, singular, plural, users, as, format.Shape(as, format.Parameters{}))
			return err
		},
	}
	c.Flags().StringVar(&users, "users", "users", "the value whose keys are the logins")
	c.Flags().StringVar(&as, "format", "", "how the engine stores a password: "+strings.Join(format.Names(), ", "))
	return c
}
