package wire

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
)

// The keys of a Secret with credentials, or the files of a folder.
const (
	CertificateKey = "tls.crt"
	PrivateKeyKey  = "tls.key"
	AuthorityKey   = "ca.crt"
	ClientIDKey    = "clientId"
)

// Credentials are as whom to connect. The zero ones are a name of chance over plain TCP.
type Credentials struct {
	// NodeID is the connection's name. A KMS closes the second connection of a name without a word.
	NodeID string
	TLS    *tls.Config // nil: plain TCP
}

// ReadCredentials reads them from the data of a Secret. What else is in it, such as a clientSecret, has no place on this
// wire.
func ReadCredentials(data map[string][]byte) (Credentials, error) {
	c := Credentials{NodeID: strings.TrimSpace(string(data[ClientIDKey]))}
	if len(c.NodeID) > maxNodeID {
		return c, fmt.Errorf("%s must be at most %d bytes", ClientIDKey, maxNodeID)
	}
	certificate, key, authority := data[CertificateKey], data[PrivateKeyKey], data[AuthorityKey]
	if len(certificate)+len(key)+len(authority) == 0 {
		return c, nil
	}
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	if len(certificate)+len(key) > 0 {
		pair, err := tls.X509KeyPair(certificate, key)
		if err != nil {
			return c, fmt.Errorf("%s and %s must be a key pair: %w", CertificateKey, PrivateKeyKey, err)
		}
		c.TLS.Certificates = []tls.Certificate{pair}
	}
	if len(authority) > 0 {
		c.TLS.RootCAs = x509.NewCertPool()
		if !c.TLS.RootCAs.AppendCertsFromPEM(authority) {
			return c, fmt.Errorf("%s must hold a PEM certificate", AuthorityKey)
		}
	}
	return c, nil
}

const defaultPort = "9999"

// Address is the host and port that a KMS is reached at by what people write: HOST, HOST:PORT and zap://HOST:PORT mean
// themselves, with port 9999 if there is none. The port in http://HOST:PORT is another one's, of the same host.
func Address(written string) (string, error) {
	scheme, rest, found := strings.Cut(written, "://")
	if !found {
		scheme, rest = "zap", written
	}
	u, err := url.Parse("//" + rest)
	if err != nil || u.Hostname() == "" || u.User != nil {
		return "", errors.New("must be HOST, HOST:PORT or URL")
	}
	port := u.Port()
	switch scheme {
	case "http", "https":
		port = defaultPort
	case "zap":
	default:
		return "", errors.New("the scheme must be zap, http or https")
	}
	if port == "" {
		port = defaultPort
	}
	return net.JoinHostPort(strings.ToLower(strings.TrimSuffix(u.Hostname(), ".")), port), nil
}
