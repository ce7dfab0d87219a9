package connect

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
)

// Discover selects the installation's VictoriaLogs, through kube-apiserver, unless a flag names one. It uses none of the
// installation's credentials. If a query fails, it changes nothing and returns the reason.
func (f *ArchiveFlags) Discover(ctx context.Context, i *Installation) error {
	if f.URL != "" {
		return nil
	}
	found := *f
	found.URL = withoutCredentials(i.ArchiveURL)
	if found.URL == "" {
		return errors.New("no mintlog workload that you can read names a VictoriaLogs")
	}
	found.Access.InsertURL = withoutCredentials(i.ArchiveInsertURL)
	found.client = &http.Client{Transport: &http.Transport{DialContext: i.dialService}}
	archived, err := found.OpenOf(i)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*kubernetesTimeout)
	defer cancel()
	lastSecond := archive.Query{Start: time.Now().Add(-time.Second), End: time.Now()}
	if err := archived.Query(ctx, lastSecond, func(event.Event) error { return nil }); err != nil {
		return fmt.Errorf("cannot query the installation's VictoriaLogs through kube-apiserver: %w", err)
	}
	*f = found
	return nil
}

// DiscoverAndOpen is for commands that cannot work without the archive.
func (f *ArchiveFlags) DiscoverAndOpen(ctx context.Context, i *Installation) (*archive.Archive, error) {
	if err := f.Discover(ctx, i); err != nil {
		return nil, fmt.Errorf("--victorialogs is required: %w", err)
	}
	return f.OpenOf(i)
}

// withoutCredentials returns "" for an invalid URL.
func withoutCredentials(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	u.User = nil
	return u.String()
}

// AllowAuto lets --nats be "auto", which connects as the given user of the built-in stream.
func (f *NATSFlags) AllowAuto(flags *pflag.FlagSet, user string) {
	f.autoSecret = "mintlog-stream-" + user
	flags.Lookup("nats").Usage += `; "auto" reaches the built-in stream through kube-apiserver, and reads the Secret ` + f.autoSecret
}

// IsAuto reports whether --nats asks for the installation's built-in stream.
func (f *NATSFlags) IsAuto() bool { return f.autoSecret != "" && f.URL == "auto" }

// Discover resolves --nats auto to the built-in stream, through kube-apiserver. After ErrNoReadyPod, it can still be opened.
func (f *NATSFlags) Discover(ctx context.Context, i *Installation) error {
	if !f.IsAuto() {
		return nil
	}
	if cmp.Or(f.credentials, f.nkey, f.caFile, f.domain) != "" {
		return errors.New("--nats auto cannot be combined with --nats-credentials, --nats-nkey-file, --nats-ca-file or --nats-domain")
	}
	address := "mintlog-stream." + i.Namespace + ".svc:4222"
	if i.StreamURL != "tls://"+address {
		return errors.New("--nats auto requires the built-in stream of mode parts, and no mintlog workload that you can read uses it")
	}
	secret, err := i.Client.CoreV1().Secrets(i.Namespace).Get(ctx, f.autoSecret, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("--nats auto: %w", err)
	}
	tunnel := &streamTunnel{installation: i, roots: x509.NewCertPool()}
	if tunnel.key, err = nkeys.ParseDecoratedNKey(secret.Data["nkey"]); err != nil || !tunnel.roots.AppendCertsFromPEM(secret.Data["ca.crt"]) {
		return fmt.Errorf("--nats auto: the Secret %s must have a valid nkey and ca.crt; helm upgrade generates them", secret.Name)
	}
	f.URL, f.connector = "tls://"+address, tunnel
	trial, err := tunnel.Dial("tcp", address) // the NATS client would retry a refusal without reporting it
	if err != nil {
		return fmt.Errorf("--nats auto: %w", err)
	}
	return trial.Close()
}

// A streamTunnel connects the NATS client to the built-in stream. The key stays in memory.
type streamTunnel struct {
	installation *Installation
	key          nkeys.KeyPair
	roots        *x509.CertPool
}

func (t *streamTunnel) Dial(network, address string) (net.Conn, error) {
	return t.installation.dialService(context.Background(), network, address)
}

func (t *streamTunnel) Configure(o *nats.Options) (err error) {
	o.CustomDialer, o.SkipHostLookup = t, true
	o.TLSConfig = &tls.Config{RootCAs: t.roots}
	o.SignatureCB = t.key.Sign
	o.Nkey, err = t.key.PublicKey()
	return err
}
