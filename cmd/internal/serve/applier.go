package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/applier"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/mint/accountsecret"
)

type applierFlags struct {
	options         applier.Options
	credentials     []string
	engine, address string
}

func (f *applierFlags) Bind(flags *pflag.FlagSet) {
	o := &f.options
	flags.VarP(cli.Text{Value: &o.Namespace, Check: connect.IsNamespace}, "namespace", "n", "namespace of the AccountSet")
	flags.StringSliceVar(&f.credentials, "accounts", nil, "credentials of one AccountSet, such as orders.blue,orders.green")
	flags.StringVar(&o.LoginSecret, "login-secret", "", "Secret with the applier's username and password, and optionally the database's CA in ca.crt")
	flags.StringVar(&f.engine, "engine", "", "postgresql, mysql or mariadb")
	flags.StringVar(&f.address, "address", "", "HOST:PORT of the database's primary")
	flags.StringVar(&o.Server.Database, "database", "", "on PostgreSQL, the database that has the applier's function")
	flags.StringVar(&o.TLSMode, "tls", database.VerifyTLS, "TLS mode: verify-full, require (any certificate) or disable")
	flags.StringVar(&o.TLSName, "tls-name", "", "expected name in the database's certificate; default: the host of --address")
	flags.DurationVar(&o.CheckInterval, "check-interval", 30*time.Second, "how often to check that the database still holds each password")
}

// Validate also completes the options.
func (f *applierFlags) Validate() error {
	o := &f.options
	host, portText, _ := net.SplitHostPort(f.address)
	port, _ := strconv.ParseUint(portText, 10, 64)
	o.Server.Engine, o.Server.Host, o.Server.Port, o.Server.Dial = database.Engine(f.engine), host, uint16(port), database.DialDirectly
	switch {
	case o.Namespace == "", o.LoginSecret == "", len(f.credentials) == 0:
		return errors.New("--namespace, --accounts and --login-secret are required")
	case database.Kinds[o.Server.Engine] == "":
		return fmt.Errorf("--engine must be postgresql, mysql or mariadb, not %q", f.engine)
	case host == "", port == 0, port > 65535:
		return fmt.Errorf("--address must be HOST:PORT, not %q", f.address)
	case o.Server.Engine == database.PostgreSQL && o.Server.Database == "":
		return errors.New("--database is required for PostgreSQL")
	case !slices.Contains([]string{database.VerifyTLS, database.RequireTLS, database.DisableTLS}, o.TLSMode):
		return fmt.Errorf("--tls must be verify-full, require or disable, not %q", o.TLSMode)
	case o.CheckInterval <= 0:
		return errors.New("--check-interval must be positive")
	}
	o.TLSName = cmp.Or(o.TLSName, host)
	for _, credential := range f.credentials {
		set, account, valid := accountsecret.SplitCredential(credential)
		if o.AccountSet = cmp.Or(o.AccountSet, set); !valid || set != o.AccountSet {
			return fmt.Errorf("--accounts must be credentials of one AccountSet, not %q", strings.Join(f.credentials, ","))
		}
		o.Accounts = append(o.Accounts, account)
	}
	return nil
}

func applierCommand() *cobra.Command {
	kubernetes, f := &connect.ClusterFlags{}, &applierFlags{}
	c := running(&cobra.Command{
		Use:   "applier",
		Short: "Set passwords in a database that has no operator",
		Long: `applier watches account Secrets, and sets their hashes in one PostgreSQL, MySQL
or MariaDB. It sets a password again if the database holds another one.

It runs in the team's namespace. "kubectl credentials adopt secret/NAME" creates
its Deployment, its login and the SQL routines that it calls.`,
		Example: `  mintlog applier -n shop --accounts orders.orders-blue,orders.orders-green \
    --login-secret orders-applier --engine mysql --address db.example.org:3306`,
	}, func(_ context.Context, p runtime) ([]part, error) {
		cluster, err := kubernetes.Connect("applier")
		if err != nil {
			return nil, err
		}
		f.options.Client, f.options.Objects, f.options.Log = cluster.Client, cluster.Objects, p.Log
		return []part{func(ctx context.Context) error { return applier.Run(ctx, f.options) }}, nil
	}, kubernetes, f)
	c.AddCommand(tunnelCommand())
	return c
}

// tunnelCommand is hidden, because only adopt runs it.
func tunnelCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "tunnel [HOST:PORT]",
		Short:  "Connect standard input and output to a database, or else wait",
		Hidden: true,
		Args:   cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, addresses []string) error {
			if len(addresses) == 0 { // the pod's main process
				<-c.Context().Done()
				return nil
			}
			return database.ServeTunnel(c.Context(), addresses[0], c.InOrStdin(), c.OutOrStdout())
		},
	}
}
