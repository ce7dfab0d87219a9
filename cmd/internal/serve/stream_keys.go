package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/nats-io/nkeys"
	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
)

// streamService names the Service of the built-in stream, and is the prefix of its Secrets.
const streamService = "mintlog-stream"

var peerCertificate = Serving{Secret: streamPeerName, Hosts: []string{streamPeerName}}

func streamKeysCommand() *cobra.Command {
	var kubernetes connect.ClusterFlags
	var users []string
	var hasPeers bool
	options := CertificateOptions{Now: time.Now}
	c := &cobra.Command{
		Use:   "stream-keys",
		Short: "Generate the keys and renew the certificate of stream-server",
		Long: `stream-keys fills the existing mintlog-stream-* Secrets, and renews certificates
that are due. It never replaces an nkey.`,
		Example: `  mintlog stream-keys --namespace mintlog --users ingest,projector`,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := cli.Unless(len(users) > 0, "--users is required"); err != nil {
				return err
			}
			cluster, err := kubernetes.Connect("stream-keys")
			if err != nil {
				return err
			}
			options.Client = cluster.Client
			if hasPeers {
				options.Serving = []Serving{peerCertificate}
			}
			updated, err := ensureStreamKeys(c.Context(), options, users)
			for _, object := range updated {
				fmt.Fprintln(c.OutOrStdout(), object, "updated")
			}
			return err
		},
	}
	kubernetes.Bind(c.Flags())
	c.Flags().StringVar(&options.Namespace, "namespace", "mintlog", "namespace of the Secrets")
	c.Flags().StringSliceVar(&users, "users", nil, "users of deploy/nats/accounts.conf, in lower case")
	c.Flags().BoolVar(&hasPeers, "peers", false, "also fill "+streamPeerName+", by which the servers of a cluster or a move authenticate each other")
	return cli.NoArguments(c)
}

// ensureStreamKeys gives each user's Secret an nkey and the CA, and the server only the public keys. The CA is not that of
// the credentials API, so that every tls.source works.
func ensureStreamKeys(ctx context.Context, o CertificateOptions, users []string) (updated []string, err error) {
	o.Authority = streamService + "-ca"
	ca, renewed, err := o.authority(ctx)
	if err != nil {
		return nil, err
	}
	note := func(secret string, changed bool) {
		if changed {
			updated = append(updated, "secret "+secret)
		}
	}
	note(o.Authority, renewed)
	publicKeys := map[string]string{}
	for _, user := range users {
		name := streamService + "-" + user
		changed, err := o.update(ctx, name, func(data map[string][]byte) (err error) {
			data[authorityKey] = ca.bundle
			data["nkey"], publicKeys[user], err = ensureNKey(data["nkey"])
			return err
		})
		if err != nil {
			return updated, err
		}
		note(name, changed)
	}
	changed, err := o.update(ctx, streamService+"-users", func(data map[string][]byte) (err error) {
		data["users.json"], err = json.Marshal(publicKeys)
		return err
	})
	if err != nil {
		return updated, err
	}
	note(streamService+"-users", changed)
	// localhost is for kubectl port-forward.
	serving := Serving{Secret: streamService + "-tls", Hosts: []string{streamService + "." + o.Namespace + ".svc", "localhost"}}
	for _, certificate := range append([]Serving{serving}, o.Serving...) {
		changed, err := o.serving(ctx, ca, certificate)
		if err != nil {
			return updated, err
		}
		note(certificate.Secret, changed)
	}
	return updated, nil
}

// update stores a Secret if edit changes its data.
func (o CertificateOptions) update(ctx context.Context, name string, edit func(map[string][]byte) error) (changed bool, err error) {
	secret, err := o.secret(ctx, name)
	if err != nil {
		return false, err
	}
	data := map[string][]byte{}
	maps.Copy(data, secret.Data)
	if err := edit(data); err != nil {
		return false, fmt.Errorf("the Secret %s: %w", name, err)
	}
	if maps.EqualFunc(data, secret.Data, bytes.Equal) {
		return false, nil
	}
	return true, o.store(ctx, secret, data)
}

// ensureNKey generates a seed if there is none.
func ensureNKey(existing []byte) (seed []byte, public string, err error) {
	var pair nkeys.KeyPair
	if len(existing) == 0 {
		pair, err = nkeys.CreateUser()
	} else {
		pair, err = nkeys.ParseDecoratedUserNKey(existing)
	}
	if err != nil {
		return nil, "", fmt.Errorf("nkey must be empty or a user's seed: %w", err)
	}
	if seed, err = pair.Seed(); err == nil {
		public, err = pair.PublicKey()
	}
	return seed, public, err
}
