package serve

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
)

func certificatesCommand() *cobra.Command {
	var kubernetes connect.ClusterFlags
	var serving []string
	options := CertificateOptions{Now: time.Now}
	c := &cobra.Command{
		Use:   "certificates",
		Short: "Create and renew self-signed serving certificates",
		Long: `certificates issues serving certificates from a self-signed CA and sets the
APIService's caBundle. It renews a serving certificate after 60 days and the CA
after six years, and changes nothing otherwise. Run it daily. The Secrets must
exist, but may be empty.`,
		Example: `  mintlog certificates --namespace mintlog --serving mintlog-mint-tls=mintlog-mint.mintlog.svc`,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if options.Serving, err = parseServing(serving); err != nil {
				return err
			}
			cluster, err := kubernetes.Connect("certificates")
			if err != nil {
				return err
			}
			options.Client, options.Objects = cluster.Client, cluster.Objects
			renewed, err := RenewCertificates(c.Context(), options)
			for _, object := range renewed {
				fmt.Fprintln(c.OutOrStdout(), object, "renewed")
			}
			return err
		},
	}
	flags := c.Flags()
	kubernetes.Bind(flags)
	flags.StringVar(&options.Namespace, "namespace", "mintlog", "namespace of the Secrets")
	flags.StringVar(&options.Authority, "authority", "mintlog-ca", "Secret that holds the CA")
	flags.StringArrayVar(&serving, "serving", nil, "a serving certificate's Secret and DNS names, as SECRET=NAME,NAME; repeatable")
	flags.StringVar(&options.APIService, "api-service", "v1alpha1.credentials.cozystack.io", "APIService whose caBundle is updated")
	return cli.NoArguments(c)
}

func parseServing(values []string) ([]Serving, error) {
	if len(values) == 0 {
		return nil, errors.New("--serving is required")
	}
	var all []Serving
	for _, value := range values {
		secret, hosts, ok := strings.Cut(value, "=")
		if !ok || secret == "" || hosts == "" {
			return nil, fmt.Errorf("--serving %q: must be SECRET=NAME,NAME, such as mintlog-mint-tls=mintlog-mint.mintlog.svc", value)
		}
		all = append(all, Serving{Secret: secret, Hosts: strings.Split(hosts, ",")})
	}
	return all, nil
}
