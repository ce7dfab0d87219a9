package connect

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/archive"
)

// ArchiveFlags say where VictoriaLogs is, and what of it is this cluster's.
type ArchiveFlags struct {
	URL, Cluster, tenant string
	Access               archive.Access
	Flags                *pflag.FlagSet
	client               *http.Client // nil unless Discover has found the URL
}

func (f *ArchiveFlags) Bind(flags *pflag.FlagSet) {
	f.Flags = flags
	bindWithEnvironment(flags, &f.URL, "victorialogs", "URL of VictoriaLogs")
	bindWithEnvironment(flags, &f.tenant, "victorialogs-tenant", "VictoriaLogs tenant, as ACCOUNT or ACCOUNT:PROJECT")
	bindWithEnvironment(flags, &f.Access.BearerTokenFile, "victorialogs-bearer-token-file", "file with a bearer token for VictoriaLogs")
	bindWithEnvironment(flags, &f.Access.Username, "victorialogs-username", "basic auth username for VictoriaLogs")
	bindWithEnvironment(flags, &f.Access.PasswordFile, "victorialogs-password-file", "file with the basic auth password for VictoriaLogs")
	flags.StringVar(&f.Cluster, "cluster", archive.DefaultCluster, "name of this cluster in the cluster field of VictoriaLogs rows")
}

// BindInsert adds the flag of commands that write to VictoriaLogs.
func (f *ArchiveFlags) BindInsert(flags *pflag.FlagSet) {
	bindWithEnvironment(flags, &f.Access.InsertURL, "victorialogs-insert-url", "URL of vlinsert, if --victorialogs serves only queries")
}

func bindWithEnvironment(flags *pflag.FlagSet, value *string, name, usage string) {
	variable := "MINTLOG_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
	flags.StringVar(value, name, os.Getenv(variable), usage+"; default: $"+variable)
	flags.Lookup(name).DefValue = "" // help would show it, and a URL may contain a password
}

func isEmptyOrHTTP(address string) bool {
	u, err := url.Parse(address)
	return address == "" || err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// Validate quotes no value: the URL may contain a password, and a token may have been given in place of its file.
func (f *ArchiveFlags) Validate() error {
	_, tenantErr := archive.ParseTenant(f.tenant)
	return errors.Join(
		cli.Unless(isEmptyOrHTTP(f.URL), "--victorialogs: must be a URL such as http://victoria-logs:9428"),
		cli.Unless(isEmptyOrHTTP(f.Access.InsertURL), "--victorialogs-insert-url: must be a URL such as http://vlinsert:9481"),
		cli.Unless(f.Access.InsertURL == "" || f.URL != "", "--victorialogs-insert-url requires --victorialogs, because the archiver reads its rows back"),
		cli.Unless(f.Cluster != "" && len(f.Cluster) <= 253, "--cluster: must be 1 to 253 characters long"),
		cli.Unless(tenantErr == nil, fmt.Sprint("--victorialogs-tenant: ", tenantErr)),
		cli.Unless(cli.IsFile(f.Access.BearerTokenFile) == nil, "--victorialogs-bearer-token-file: must be a readable file"),
		cli.Unless(cli.IsFile(f.Access.PasswordFile) == nil, "--victorialogs-password-file: must be a readable file"),
		cli.Unless((f.Access.Username == "") == (f.Access.PasswordFile == ""), "--victorialogs-username and --victorialogs-password-file must be used together"),
		cli.Unless(f.Access.BearerTokenFile == "" || f.Access.Username == "", "--victorialogs-bearer-token-file cannot be combined with --victorialogs-username"),
	)
}

func (f *ArchiveFlags) Open() (*archive.Archive, error) {
	if f.URL == "" {
		return nil, errors.New("--victorialogs is required")
	}
	f.Access.Tenant, _ = archive.ParseTenant(f.tenant) // Validate reports the error
	return archive.New(f.URL, f.Cluster, f.client).WithAccess(f.Access), f.Validate()
}

// OpenOf is the archive of an installation, whose chart sets the cluster name and the tenant.
func (f *ArchiveFlags) OpenOf(i *Installation) (*archive.Archive, error) {
	if name := i.ClusterName; name != "" && !f.Flags.Changed("cluster") {
		f.Cluster = name
	}
	f.tenant = cmp.Or(f.tenant, i.ArchiveTenant)
	return f.Open()
}
