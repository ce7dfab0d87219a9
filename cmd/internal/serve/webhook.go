package serve

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/webhook"
	"github.com/mintlog/mintlog/store/stream"
)

// webhookFlags say where audit events are received, and from whom.
type webhookFlags struct {
	prefix            string // of the flags' names, where they stand beside those of others
	address           string
	certFile, keyFile string
	clientCAFile      string
	clientNames       []string
	setAside          string
	format            string
	deprecated        deprecatedWebhookFlags
}

func (f *webhookFlags) Bind(flags *pflag.FlagSet) {
	f.address, f.setAside = ":9443", "/var/lib/mintlog/set-aside"
	flags.Var(cli.Text{Value: &f.address, Check: cli.IsAddress}, f.prefix+"address", "address to listen on for audit events")
	flags.Var(cli.Text{Value: &f.certFile, Check: cli.IsFile}, f.prefix+"tls-cert-file", "serving certificate, PEM; reloaded when the file changes")
	flags.Var(cli.Text{Value: &f.keyFile, Check: cli.IsFile}, f.prefix+"tls-private-key-file", "key of the serving certificate, PEM")
	flags.Var(cli.Text{Value: &f.clientCAFile, Check: cli.IsFile}, f.prefix+"client-ca-file", "CA of the senders' certificates, PEM; use a CA that signs nothing else")
	flags.StringArrayVar(&f.clientNames, f.prefix+"client-name", nil, "allowed common name of a sender's certificate; repeatable; default: any that the CA signed")
	flags.Var(cli.Text{Value: &f.setAside, Check: cli.IsFolder}, f.prefix+"set-aside", "directory for the newest 64 MiB of unreadable events, which can include request bodies")
	bindLogFormat(flags, &f.format, f.prefix+"format", "envelope of the posted records", envelope.WebhookFormats())
	f.deprecated.Bind(flags, f.prefix)
}

func (f *webhookFlags) Validate() error {
	flag := "--" + f.prefix
	return errors.Join(
		cli.Unless(f.clientCAFile != "", flag+"client-ca-file is required: without it anyone could forge audit events"),
		cli.Unless(!slices.Contains(f.clientNames, ""), flag+"client-name must not be empty"),
		cli.Unless(f.certFile != "" && f.keyFile != "", flag+"tls-cert-file and "+flag+"tls-private-key-file are required: events are sent over TLS"),
		f.deprecated.Validate(f.prefix),
	)
}

// parts are one receiver. It ends by itself behind the requests in hand.
func (f *webhookFlags) parts(p runtime, s *stream.Stream) ([]part, error) {
	p.watchExpiry("webhook", f.certFile, first)
	p.watchExpiry("webhook-client-ca", f.clientCAFile, last)
	receiver, err := webhook.New(webhook.Options{
		Address: f.address, CertFile: f.certFile, KeyFile: f.keyFile, ClientCAFile: f.clientCAFile, ClientNames: f.clientNames,
		Format: envelope.Format(f.format), SetAsideBytes: f.deprecated.setAsideBytes, RetryAfter: f.deprecated.retryAfter,
		Publisher: s, Heart: s, SetAside: f.setAside, Log: p.Log.With("part", "ingest-webhook"), Registerer: p.Registry,
	})
	if err != nil {
		return nil, err
	}
	p.Log.Info("receiving audit events", "address", receiver.Address().String())
	return []part{receiver.Run}, nil
}

func webhookCommand() *cobra.Command {
	where, receive := &connect.NATSFlags{}, &webhookFlags{}
	return running(&cobra.Command{
		Use:   "webhook",
		Short: "Receive audit events from kube-apiservers or a log shipper over HTTPS",
		Long: `webhook receives audit events from kube-apiserver's webhook backend (see
"mintlog ingest webhook-kubeconfig") or from a log shipper (see --format). Each
sender posts to /audit/<name> with a certificate signed by --client-ca-file.

It responds once the relevant events of a batch are durably published.
kube-apiserver drops a batch after about four minutes if the stream is down, and
after about 90 seconds if the receiver is. To survive longer outages, also
follow the audit log files.`,
		Example: `  mintlog ingest webhook --tls-cert-file tls.crt --tls-private-key-file tls.key --client-ca-file ca.crt \
    --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		return receive.parts(p, s)
	}, where, receive)
}
