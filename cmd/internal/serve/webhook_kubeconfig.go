package serve

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/ingest/webhook"
)

// webhookKubeconfig is what a kube-apiserver needs to reach the receiver.
type webhookKubeconfig struct {
	server, serverName, name string
	ca, certificate, key     string
	embed                    bool
}

func webhookKubeconfigCommand() *cobra.Command {
	var k webhookKubeconfig
	c := &cobra.Command{
		Use:   "webhook-kubeconfig",
		Short: "Print the file for a kube-apiserver's --audit-webhook-config-file",
		Long: `webhook-kubeconfig prints the kubeconfig that tells a kube-apiserver where to
send its audit events. Give each kube-apiserver its own --name, which becomes
the source of its events.

kube-apiserver does not resolve Service names. Put the Service's IP address in
--server, and a name from the receiver's certificate in --tls-server-name.

If the certificate files exist on this machine, they are embedded, so the output
contains the private key. Otherwise, or with --embed=false, the output refers to
their paths on the kube-apiserver's host.`,
		Example: `  mintlog ingest webhook-kubeconfig --server https://10.96.0.50:9443 --name control-plane-1 \
    --tls-server-name mintlog-ingest.mintlog.svc --certificate-authority ca.crt \
    --client-certificate tls.crt --client-key tls.key --embed > webhook.yaml`,
		RunE: func(c *cobra.Command, _ []string) error { return k.print(c) },
	}
	flags := c.Flags()
	flags.StringVar(&k.server, "server", "", "URL at which the kube-apiserver reaches \"mintlog ingest webhook\"")
	flags.StringVar(&k.serverName, "tls-server-name", "", "name to verify the receiver's certificate against; default: the host of --server")
	flags.StringVar(&k.name, "name", "", "name of the kube-apiserver")
	flags.StringVar(&k.ca, "certificate-authority", "", "CA of the receiver's certificate, PEM")
	flags.StringVar(&k.certificate, "client-certificate", "", "client certificate of the kube-apiserver, PEM")
	flags.StringVar(&k.key, "client-key", "", "key of the client certificate, PEM")
	flags.BoolVar(&k.embed, "embed", false, "embed the three files instead of their paths; default: if they exist on this machine")
	return cli.NoArguments(c)
}

func (k *webhookKubeconfig) print(c *cobra.Command) error {
	chosen := c.Flags().Changed("embed")
	if !chosen {
		k.embed = k.anyFileIsLocal()
	}
	text, err := k.render()
	if err != nil {
		return err
	}
	// The notes are YAML comments, so that 2>&1 still gives a valid kubeconfig.
	if !chosen && k.embed {
		fmt.Fprintln(c.ErrOrStderr(), "# The kubeconfig contains the private key. Use --embed=false to write paths instead.")
	} else if !chosen {
		fmt.Fprintln(c.ErrOrStderr(), "# The certificate files are not on this machine: their paths must exist on the kube-apiserver's host.")
	}
	_, err = c.OutOrStdout().Write(text)
	return err
}

func (k *webhookKubeconfig) anyFileIsLocal() bool {
	for _, path := range []string{k.ca, k.certificate, k.key} {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			return true
		}
	}
	return false
}

func (k *webhookKubeconfig) render() ([]byte, error) {
	u, err := url.Parse(k.server)
	if err != nil || u.Scheme != "https" || u.Host == "" || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil {
		return nil, errors.New("--server must be a URL such as https://10.96.0.50:9443, without a path")
	}
	if k.serverName != "" && isHost(k.serverName) != nil {
		return nil, errors.New("--tls-server-name must be a host name such as mintlog-ingest.mintlog.svc")
	}
	if err := webhook.CheckName(k.name); err != nil {
		return nil, fmt.Errorf("--name: %w", err)
	}
	if k.ca == "" || k.certificate == "" || k.key == "" {
		return nil, errors.New("--certificate-authority, --client-certificate and --client-key are required: the webhook uses mutual TLS")
	}
	u.Path = webhook.Path(k.name)
	cluster := &clientcmdapi.Cluster{Server: u.String(), TLSServerName: k.serverName, CertificateAuthority: k.ca}
	user := &clientcmdapi.AuthInfo{ClientCertificate: k.certificate, ClientKey: k.key}
	if k.embed {
		if err := embedCertificates(cluster, user); err != nil {
			return nil, err
		}
	}
	const name = "mintlog"
	return clientcmd.Write(clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{name: cluster},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{name: user},
		Contexts:       map[string]*clientcmdapi.Context{name: {Cluster: name, AuthInfo: name}},
		CurrentContext: name,
	})
}

// embedCertificates replaces the paths with the files' contents, and validates them.
func embedCertificates(cluster *clientcmdapi.Cluster, user *clientcmdapi.AuthInfo) error {
	for _, f := range []struct {
		flag    string
		path    *string
		content *[]byte
	}{
		{"--certificate-authority", &cluster.CertificateAuthority, &cluster.CertificateAuthorityData},
		{"--client-certificate", &user.ClientCertificate, &user.ClientCertificateData},
		{"--client-key", &user.ClientKey, &user.ClientKeyData},
	} {
		text, err := os.ReadFile(*f.path)
		if err != nil {
			return fmt.Errorf("%s: %w; if the path is on another machine, use --embed=false", f.flag, err)
		}
		*f.content, *f.path = text, ""
	}
	if !x509.NewCertPool().AppendCertsFromPEM(cluster.CertificateAuthorityData) {
		return errors.New("--certificate-authority must contain a PEM certificate")
	}
	if _, err := tls.X509KeyPair(user.ClientCertificateData, user.ClientKeyData); err != nil {
		return fmt.Errorf("--client-certificate and --client-key: %w", err)
	}
	return nil
}
