package webhook

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

// identity is what the receiver shows and whom it believes, as the files have it now.
type identity struct {
	options *Options
	metrics *metrics

	mu     sync.Mutex
	looked time.Time
	loaded *tls.Config
	stale  bool // the files have changed to something that cannot be used
}

// lookInterval is how far apart two looks at the files are at least.
const lookInterval = time.Second

// current looks at the files if it is time to. While they cannot be used, as when one of two has been written, what was
// loaded before stands.
func (i *identity) current() *tls.Config {
	i.mu.Lock()
	defer i.mu.Unlock()
	now := i.options.Now()
	if now.Sub(i.looked) < lookInterval {
		return i.loaded
	}
	i.looked = now
	loaded, err := i.options.loadTLS()
	if err == nil {
		i.loaded = loaded
	} else {
		i.metrics.reloadFailures.Inc()
		if !i.stale {
			i.options.Log.Error("Changed certificates cannot be used; keeping the previous ones", "error", err)
		}
	}
	i.stale = err != nil
	return i.loaded
}

func (o *Options) loadTLS() (*tls.Config, error) {
	certificate, err := tls.LoadX509KeyPair(o.CertFile, o.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("using the serving certificate %s: %w", o.CertFile, err)
	}
	text, err := os.ReadFile(o.ClientCAFile)
	if err != nil {
		return nil, fmt.Errorf("reading the client CA: %w", err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("using the client CA %s: no certificate in it", o.ClientCAFile)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2", "http/1.1"},
		Certificates: []tls.Certificate{certificate},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: authorities,
		SessionTicketsDisabled: true, Time: o.Now,
	}, nil
}

// check tells what is wrong with the caller of a request. The handshake has verified the certificate once; a connection
// lives on when that has run out, or its CA is no longer believed.
func (i *identity) check(state *tls.ConnectionState) error {
	if state == nil || len(state.PeerCertificates) == 0 {
		return errors.New("no client certificate")
	}
	certificate, intermediates := state.PeerCertificates[0], x509.NewCertPool()
	for _, c := range state.PeerCertificates[1:] {
		intermediates.AddCert(c)
	}
	_, err := certificate.Verify(x509.VerifyOptions{
		Roots: i.current().ClientCAs, Intermediates: intermediates, CurrentTime: i.options.Now(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return fmt.Errorf("verifying the client certificate: %w", err)
	}
	if names := i.options.ClientNames; len(names) > 0 && !slices.Contains(names, certificate.Subject.CommonName) {
		return errors.New("the client certificate's common name is not allowed")
	}
	return nil
}
