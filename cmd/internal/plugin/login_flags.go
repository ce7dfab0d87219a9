package plugin

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const (
	postgresql = "postgresql"
	mariadb    = "mariadb"

	tlsVerify  = "verify-full"
	tlsRequire = "require"
	tlsDisable = "disable"
)

var (
	tlsModes     = []string{tlsVerify, tlsRequire, tlsDisable}
	defaultPorts = map[string]uint16{postgresql: 5432, mariadb: 3306}
	hostname     = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
)

// loginFlags say where and how to log in.
type loginFlags struct {
	Address                 string
	engine, database        string
	tlsMode, tlsCA, tlsName string
}

// Add registers the flags.
func (f *loginFlags) Add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.Address, "address", "", "Database address for the login check, as HOST or HOST:PORT.")
	flags.StringVar(&f.engine, "engine", "", "Engine for the login check: postgresql or mariadb. Detected from the credential by default.")
	flags.StringVar(&f.database, "database", "", "Database for the login check. On PostgreSQL, the login needs CONNECT on it. Behind a pooler, it must be one that the pooler serves.")
	flags.StringVar(&f.tlsMode, "tls", tlsVerify, "TLS mode for the login check: verify-full, require (any certificate) or disable.")
	flags.StringVar(&f.tlsCA, "tls-ca", "", "PEM file with the database's CA. Defaults to the system roots.")
	flags.StringVar(&f.tlsName, "tls-name", "", "Expected name in the database's certificate. Defaults to the host of --address.")
	_ = cmd.RegisterFlagCompletionFunc("engine", cobra.FixedCompletions([]string{postgresql, mariadb}, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("tls", cobra.FixedCompletions(tlsModes, cobra.ShellCompDirectiveNoFileComp))
}

// Given returns the name of one of the flags that was set, or "".
func (f *loginFlags) Given(cmd *cobra.Command) string {
	for _, name := range []string{"address", "engine", "database", "tls", "tls-ca", "tls-name"} {
		if cmd.Flags().Changed(name) {
			return name
		}
	}
	return ""
}

// Validate checks the flags without any I/O.
func (f *loginFlags) Validate() error {
	_, _, err := splitAddress(f.Address)
	switch {
	case f.Address == "":
		return errors.New("a login check requires --address")
	case err != nil:
		return fmt.Errorf("--address %w", err)
	case f.engine != "" && defaultPorts[f.engine] == 0:
		return fmt.Errorf("--engine must be postgresql or mariadb, not %q", f.engine)
	case !slices.Contains(tlsModes, f.tlsMode):
		return fmt.Errorf("--tls must be one of %s, not %q", strings.Join(tlsModes, ", "), f.tlsMode)
	case f.tlsMode != tlsVerify && (f.tlsCA != "" || f.tlsName != ""):
		return errors.New("--tls-ca and --tls-name require --tls verify-full")
	}
	return nil
}

// splitAddress parses HOST or HOST:PORT. The host is returned without brackets, and the port is 0 if there is none.
func splitAddress(address string) (host string, port uint16, err error) {
	invalid := fmt.Errorf("must be HOST or HOST:PORT, not %q", address)
	host = address
	if h, p, err := net.SplitHostPort(address); err == nil {
		number, err := strconv.ParseUint(p, 10, 16)
		if err != nil || number == 0 {
			return "", 0, invalid
		}
		host, port = h, uint16(number)
	} else if strings.HasPrefix(address, "[") && strings.HasSuffix(address, "]") {
		host = address[1 : len(address)-1]
	}
	ip, err := netip.ParseAddr(host)
	if hostname.MatchString(host) || err == nil && (ip.Zone() == "" || hostname.MatchString(ip.Zone())) {
		return host, port, nil
	}
	return "", 0, invalid
}

// Account prepares to log in to a credential's account.
func (f *loginFlags) Account(spec v1alpha1.CredentialSpec) (*loginAccount, error) {
	a := &loginAccount{engine: cmp.Or(f.engine, detectEngine(spec)), username: spec.Username, database: f.database}
	if a.engine == "" {
		return nil, fmt.Errorf("cannot detect the engine of kind %q: set --engine", spec.Application.Kind)
	}
	host, port, err := splitAddress(f.Address)
	if err != nil {
		return nil, fmt.Errorf("--address %w", err)
	}
	a.host, a.port = host, cmp.Or(port, defaultPorts[a.engine])
	a.tls, err = f.tlsConfig(host)
	return a, err
}

func detectEngine(spec v1alpha1.CredentialSpec) string {
	switch strings.ToLower(spec.Application.Kind) {
	case "postgres", "postgresql":
		return postgresql
	case "mariadb", "mysql":
		return mariadb
	}
	return map[string]string{"scram-sha-256": postgresql, "mysql-native": mariadb}[spec.Format]
}

func (f *loginFlags) tlsConfig(host string) (*tls.Config, error) {
	if f.tlsMode == tlsDisable {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: cmp.Or(f.tlsName, host), InsecureSkipVerify: f.tlsMode == tlsRequire}
	if f.tlsCA == "" {
		return config, nil
	}
	pem, err := os.ReadFile(f.tlsCA)
	if err != nil {
		return nil, fmt.Errorf("reading --tls-ca: %w", err)
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("--tls-ca %s must contain a PEM certificate", f.tlsCA)
	}
	return config, nil
}
