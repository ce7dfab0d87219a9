package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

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
}

func (f *webhookFlags) bind(flags *pflag.FlagSet) {
	f.address, f.setAside = ":9443", "/var/lib/mintlog/set-aside"
	flags.Var(text{&f.address, isAddress}, f.prefix+"address", "address to listen on for audit events")
	flags.Var(text{&f.certFile, isFile}, f.prefix+"tls-cert-file", "serving certificate, PEM; a changed file is taken over without a restart")
	flags.Var(text{&f.keyFile, isFile}, f.prefix+"tls-private-key-file", "key of the serving certificate, PEM")
	flags.Var(text{&f.clientCAFile, isFile}, f.prefix+"client-ca-file", "CA of the callers' certificates, PEM; use one that signs for kube-apiservers' webhooks alone")
	flags.StringArrayVar(&f.clientNames, f.prefix+"client-name", nil, "common name of a caller's certificate that is let in; repeatable; default: all that the CA has signed")
	flags.Var(text{&f.setAside, isFolder}, f.prefix+"set-aside", "directory for events that cannot be used, the newest 64 MiB; they may hold what your audit policy records")
}

func (f *webhookFlags) validate() error {
	flag := "--" + f.prefix
	return errors.Join(
		unless(f.clientCAFile != "", flag+"client-ca-file is needed: without it anybody could make up audit events"),
		unless(!slices.Contains(f.clientNames, ""), flag+"client-name: an empty one is among them"),
		unless(f.certFile != "" && f.keyFile != "", flag+"tls-cert-file and "+flag+"tls-private-key-file are needed: kube-apiserver sends events over TLS"),
	)
}

// parts are one receiver. It ends by itself behind the requests in hand.
func (f *webhookFlags) parts(p runtime, s *stream.Stream) ([]part, error) {
	p.watchExpiry("webhook", f.certFile, first)
	p.watchExpiry("webhook-client-ca", f.clientCAFile, last)
	receiver, err := webhook.New(webhook.Options{
		Address: f.address, CertFile: f.certFile, KeyFile: f.keyFile, ClientCAFile: f.clientCAFile, ClientNames: f.clientNames,
		Publisher: s, Heart: s, SetAside: f.setAside, Log: p.log.With("part", "ingest-webhook"), Registerer: p.registry,
	})
	if err != nil {
		return nil, err
	}
	p.log.Info("receiving audit events", "address", receiver.Address().String())
	return []part{receiver.Run}, nil
}

func webhookCommand() *cobra.Command {
	where, receive := &natsFlags{}, &webhookFlags{}
	return running(&cobra.Command{
		Use:   "webhook",
		Short: "Receive audit events from kube-apiservers over HTTPS",
		Long: `webhook is the receiving end of kube-apiserver's --audit-webhook-config-file,
for which "mintlog ingest webhook-kubeconfig" prints the file. Each
kube-apiserver has a path of its own, /audit/<name>, and shows a certificate of
--client-ca-file.

It answers when the events of ours in a batch are durably published. While the
stream is down kube-apiserver holds on for about four minutes and then drops
batches: follow the audit log's files as well where an outage may be longer.`,
		Example: `  mintlog ingest webhook --tls-cert-file tls.crt --tls-private-key-file tls.key --client-ca-file ca.crt \
    --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.open(ctx, p)
		if err != nil {
			return nil, err
		}
		return receive.parts(p, s)
	}, where, receive)
}
