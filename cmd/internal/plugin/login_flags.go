package plugin

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/cmd/internal/plugin/login"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

const (
	tlsVerify  = database.VerifyTLS
	tlsRequire = database.RequireTLS
	tlsDisable = database.DisableTLS
)

var (
	tlsModes    = []string{tlsVerify, tlsRequire, tlsDisable}
	engineNames = slices.Sorted(maps.Keys(login.Engines))
	hostname    = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
	// Without a pause, a check fails three logins in two seconds, which can lock an account before its operator has acted.
	defaultBackoff = map[string]time.Duration{"mariadb": 4 * time.Second, "mysql": 4 * time.Second, "opensearch": 30 * time.Second}
)

// loginFlags say where and how to log in.
type loginFlags struct {
	Address                 string
	engine, database, path  string
	tlsMode, tlsCA, tlsName string
	backoff                 time.Duration
	set                     *pflag.FlagSet
}

// Add registers the flags.
func (f *loginFlags) Add(cmd *cobra.Command) {
	flags := pflag.NewFlagSet("login", pflag.ContinueOnError)
	flags.StringVar(&f.Address, "address", "", "Database address for the login check, as HOST or HOST:PORT.")
	flags.StringVar(&f.engine, "engine", "", "Engine for the login check: "+strings.Join(engineNames, ", ")+". Detected from the credential by default.")
	if cmd.Flags().Lookup("database") == nil { // mint has its own
		flags.StringVar(&f.database, "database", "", "Database for the login check. On PostgreSQL, the login needs CONNECT on it. Behind a pooler, it must be one that the pooler serves. On MongoDB it is the authentication database, and on RabbitMQ the virtual host.")
	}
	flags.StringVar(&f.path, "http-path", "/", "Path that requires the password, for a login check over HTTP.")
	flags.DurationVar(&f.backoff, "login-backoff", 0, "Minimum pause after a refused login, for engines that lock an account after failed logins. Defaults to 4s for MySQL and MariaDB, and 30s for OpenSearch.")
	flags.StringVar(&f.tlsMode, "tls", tlsVerify, "TLS mode for the login check: verify-full, require (any certificate) or disable.")
	flags.StringVar(&f.tlsCA, "tls-ca", "", "PEM file with the database's CA. Defaults to the system roots.")
	flags.StringVar(&f.tlsName, "tls-name", "", "Expected name in the database's certificate. Defaults to the host of --address.")
	f.set = flags
	cmd.Flags().AddFlagSet(flags)
	_ = cmd.RegisterFlagCompletionFunc("engine", cobra.FixedCompletions(engineNames, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("tls", cobra.FixedCompletions(tlsModes, cobra.ShellCompDirectiveNoFileComp))
}

// Given returns the name of one of the flags that was set, or "".
func (f *loginFlags) Given() (name string) {
	f.set.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed {
			name = cmp.Or(name, flag.Name)
		}
	})
	return name
}

// Validate checks the flags without any I/O.
func (f *loginFlags) Validate() error {
	_, _, err := splitAddress(f.Address)
	switch {
	case f.Address == "":
		return errors.New("a login check requires --address")
	case err != nil:
		return fmt.Errorf("--address %w", err)
	case f.engine != "" && !slices.Contains(engineNames, f.engine):
		return fmt.Errorf("--engine must be one of %s, not %q", strings.Join(engineNames, ", "), f.engine)
	case !strings.HasPrefix(f.path, "/"):
		return errors.New("--http-path must start with /")
	case f.backoff < 0:
		return errors.New("--login-backoff must not be negative")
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
func (f *loginFlags) Account(spec v1alpha1.CredentialSpec) (*login.Account, error) {
	name := cmp.Or(f.engine, login.Detect(spec.Application.Kind, spec.Format))
	if name == "" {
		return nil, errors.New("cannot detect the engine without an account Secret: set --engine")
	}
	engine, known := login.Engines[name]
	if !known {
		return nil, fmt.Errorf("cannot detect the engine of kind %q: set --engine", spec.Application.Kind)
	}
	host, port, err := splitAddress(f.Address)
	if err != nil {
		return nil, fmt.Errorf("--address %w", err)
	}
	config, err := f.tlsConfig(host)
	return &login.Account{
		Engine: engine, Host: host, Port: cmp.Or(port, engine.DefaultPort(config != nil)), TLS: config,
		Username: spec.Username, Database: f.database, Path: f.path, Backoff: cmp.Or(f.backoff, defaultBackoff[name]),
	}, err
}

func (f *loginFlags) tlsConfig(host string) (*tls.Config, error) {
	ca, err := f.readCA()
	if err != nil {
		return nil, err
	}
	return database.TLSConfig(f.tlsMode, cmp.Or(f.tlsName, host), ca)
}

// readCA returns nil without --tls-ca.
func (f *loginFlags) readCA() ([]byte, error) {
	if f.tlsCA == "" {
		return nil, nil
	}
	pem, err := os.ReadFile(f.tlsCA)
	if err != nil {
		return nil, fmt.Errorf("reading --tls-ca: %w", err)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("--tls-ca %s must contain a PEM certificate", f.tlsCA)
	}
	return pem, nil
}
