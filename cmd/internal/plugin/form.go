package plugin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// A form is how a new password is written down.
type form struct {
	name      string // empty: the bare password
	envPrefix string
	scheme    string
	host      string
	port      uint16 // 0: none
	database  string
}

// formFlags are the flags of a form, each with the forms that it means something to.
var formFlags = map[string][]string{
	"env-prefix": {"dotenv", "env"},
	"scheme":     {"uri"},
	"host":       {"dotenv", "env", "pgpass", "netrc", "secret", "uri"},
	"port":       {"dotenv", "env", "pgpass", "secret", "uri"},
	"database":   {"dotenv", "env", "pgpass", "secret", "uri"},
}

var (
	formNames    = []string{"dotenv", "env", "json", "netrc", "pgpass", "secret", "uri"}
	variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	schemeName   = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*$`)
	// plain is what no reader of a form takes for anything but itself. Of nothing else are mintlog's logins and passwords.
	plain = regexp.MustCompile(`^[A-Za-z0-9_.-]*$`)
)

func (f *form) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVarP(&f.name, "output", "o", "", "Output format: dotenv, env, json, netrc, pgpass, secret or uri. Defaults to the bare password.")
	flags.StringVar(&f.envPrefix, "env-prefix", "CREDENTIAL_", "Variable name prefix, for -o env and dotenv.")
	flags.StringVar(&f.scheme, "scheme", "postgresql", "URI scheme, for -o uri.")
	flags.StringVar(&f.host, "host", "", "Database HOST or HOST:PORT. Required for -o netrc and uri; optional for dotenv, env, pgpass and secret.")
	flags.Uint16Var(&f.port, "port", 0, "Database port, for -o dotenv, env, pgpass, secret and uri.")
	flags.StringVar(&f.database, "database", "", "Database name, for the login check and for -o dotenv, env, pgpass, secret and uri.")
	_ = cmd.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formNames, cobra.ShellCompDirectiveNoFileComp))
}

// check tells of flags that cannot stand together, before anything is asked of a server.
func (f *form) check(cmd *cobra.Command) error {
	if f.name != "" && !slices.Contains(formNames, f.name) {
		return usage("--output must be one of %s, not %q", strings.Join(formNames, ", "), f.name)
	}
	for flag, forms := range formFlags {
		if flag == "database" && cmd.Flags().Changed("address") {
			continue
		}
		if cmd.Flags().Changed(flag) && !slices.Contains(forms, f.name) {
			return usage("--%s applies only to -o %s", flag, strings.Join(forms, ", "))
		}
	}
	switch {
	case (f.name == "netrc" || f.name == "uri") && f.host == "":
		return usage("-o %s requires --host", f.name)
	case !schemeName.MatchString(f.scheme):
		return usage("--scheme must be a URI scheme, not %q", f.scheme)
	case !variableName.MatchString(f.envPrefix + "X"):
		return usage("--env-prefix must be a valid start of a variable name, not %q", f.envPrefix)
	case strings.ContainsFunc(f.database, unicode.IsControl):
		return usage("--database must not contain control characters")
	case f.name == "dotenv" && !plain.MatchString(f.database):
		return usage("--database must consist of letters, digits, '.', '_' and '-' with -o dotenv, which has no quoting")
	case f.host == "":
		return nil
	}
	return f.splitHost()
}

// splitHost validates --host and moves its port, if any, to f.port.
func (f *form) splitHost() error {
	host, port, err := splitAddress(f.host)
	switch {
	case err != nil:
		return usage("--host %s", err)
	case port != 0 && f.port != 0 && port != f.port:
		return usage("--host and --port must not specify different ports")
	case port != 0 && f.name == "netrc": // some clients look up HOST:PORT
	case f.name != "env" && f.name != "secret": // scripts rely on these two passing --host through
		f.host, f.port = host, cmp.Or(port, f.port)
	}
	return nil
}

// write is the text that holds the answer's password, and ends with a line break. The error does not quote it.
func (f *form) write(a call, answer v1alpha1.MintStatus) (string, error) {
	if f.name != "" && !plain.MatchString(answer.Username+answer.Password) {
		return "", errors.New("the server returned a username or password with unexpected characters")
	}
	port := ""
	if f.port != 0 {
		port = strconv.Itoa(int(f.port))
	}
	var b bytes.Buffer
	switch f.name {
	case "json":
		err := printable.WriteJSON(&b, struct {
			Namespace string `json:"namespace"`
			Name      string `json:"name"`
			Username  string `json:"username"`
			Password  string `json:"password"`
			ID        string `json:"id"`
			Revision  int64  `json:"revision"`
			At        string `json:"at"`
		}{a.namespace, a.credential, answer.Username, answer.Password, answer.ID, answer.Revision, answer.At.UTC().Format(time.RFC3339Nano)}, "")
		return b.String(), err
	case "secret": // a manifest of the credential's name for the namespace that it is in
		data := map[string][]byte{corev1.BasicAuthUsernameKey: []byte(answer.Username), corev1.BasicAuthPasswordKey: []byte(answer.Password)}
		for key, value := range map[string]string{"host": f.host, "port": port, "database": f.database} {
			if value != "" {
				data[key] = []byte(value)
			}
		}
		manifest, err := yaml.Marshal(map[string]any{
			"apiVersion": "v1", "kind": "Secret", "type": corev1.SecretTypeBasicAuth, "data": data,
			"metadata": map[string]string{"name": a.credential, "namespace": a.namespace},
		})
		return string(manifest), err
	case "uri":
		host := strings.ReplaceAll(f.host, "%", "%25") // an IPv6 zone
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		fmt.Fprintf(&b, "%s://%s:%s@%s", f.scheme, answer.Username, answer.Password, host)
		if port != "" {
			b.WriteString(":" + port)
		}
		if f.database != "" {
			b.WriteString("/" + strings.ReplaceAll(url.QueryEscape(f.database), "+", "%20"))
		}
		b.WriteString("\n")
	case "env", "dotenv":
		for _, v := range [][2]string{{"USERNAME", answer.Username}, {"PASSWORD", answer.Password}, {"HOST", f.host}, {"PORT", port}, {"DATABASE", f.database}} {
			if v[1] != "" {
				fmt.Fprintf(&b, "%s%s=%s\n", f.envPrefix, v[0], f.variableValue(v[1]))
			}
		}
	case "pgpass":
		fmt.Fprintf(&b, "%s:%s:%s:%s:%s\n", pgpassField(f.host), pgpassField(port), pgpassField(f.database), answer.Username, answer.Password)
	case "netrc":
		fmt.Fprintf(&b, "machine %s login %s password %s\n", f.host, answer.Username, answer.Password)
	default:
		return answer.Password + "\n", nil
	}
	return b.String(), nil
}

// variableValue quotes a value for a shell. Readers of dotenv files, such as kubectl and docker, would keep the quotes.
func (f *form) variableValue(value string) string {
	if f.name == "dotenv" {
		return value
	}
	return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
}

// pgpassField escapes a value; an empty one becomes the wildcard.
func pgpassField(value string) string {
	return cmp.Or(strings.NewReplacer(`\`, `\\`, ":", `\:`, "*", `\*`).Replace(value), "*")
}
