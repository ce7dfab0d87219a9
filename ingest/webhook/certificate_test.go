package webhook

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// certify returns a client certificate, or a CA if there is no issuer.
func certify(t *testing.T, issuer *tls.Certificate, name string, from, until time.Time) *tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: until,
		IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	require.NoError(t, err)
	leaf, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// certified is a receiver that trusts a CA of the test's making.
type certified struct {
	*bench
	heart *heart
	ca    *tls.Certificate
	now   time.Time
}

func newCertified(t *testing.T, caLifetime time.Duration) *certified {
	c := &certified{bench: newBench(t), heart: &heart{}}
	c.now = c.options.Now().Truncate(time.Second)
	c.ca = certify(t, nil, "ca", c.now.AddDate(-2, 0, 0), c.now.Add(caLifetime))
	require.NoError(t, os.WriteFile(c.options.ClientCAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.ca.Certificate[0]}), 0o600))
	c.options.Heart, c.options.ClientNames, c.limits.beat = c.heart, []string{"kube-apiserver"}, 0
	c.start()
	return c
}

func (c *certified) issue(t *testing.T, lifetime time.Duration) *tls.Certificate {
	return certify(t, c.ca, "kube-apiserver", c.now.AddDate(-1, 0, 0), c.now.Add(lifetime))
}

// postWith posts a batch over a new connection, and returns the status, or 0 if the handshake fails.
func (c *certified) postWith(certificate *tls.Certificate, name string) int {
	client := c.caller(nil, sandbox.Identity{}, true)
	defer client.CloseIdleConnections()
	client.Transport.(*http.Transport).TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return certificate, nil
	}
	a, _ := c.send(client, http.MethodPost, "/audit/"+name, "", []byte(listOf(mintItem("1"))))
	return a.status
}

// expiries returns the exported expiry of each sender.
func (c *certified) expiries() map[string]int64 {
	expiries := map[string]int64{}
	for sender, expiry := range metrictest.Gauges(c, c.registry, "mintlog_ingest_webhook_client_certificate_expiry_timestamp_seconds") {
		expiries[sender] = int64(expiry)
	}
	return expiries
}

func TestClientCertificateExpiry(t *testing.T) {
	const day = 24 * time.Hour
	t.Run("is exported for a bounded number of senders", func(t *testing.T) {
		c := newCertified(t, 100*day)
		require.Equal(t, 200, c.postWith(c.issue(t, day), "cp-1"))
		require.Equal(t, 200, c.postWith(c.issue(t, 200*day), "cp-2"))
		assert.Equal(t, map[string]int64{"cp-1": c.now.Add(day).Unix(), "cp-2": c.now.Add(100 * day).Unix()}, c.expiries())
		certificate := c.issue(t, day)
		for n := range maxNames {
			require.Equal(t, 200, c.postWith(certificate, fmt.Sprint("other-", n)))
		}
		assert.Len(t, c.expiries(), maxNames)
		assert.Empty(t, c.heart.recorded())
	})
	for name, test := range map[string]struct{ ca, certificate time.Duration }{
		"of the certificate is one gap": {100 * day, -day}, "of the CA is one gap": {-day, 100 * day},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCertified(t, test.ca)
			certificate := c.issue(t, test.certificate)
			require.Equal(t, 503, c.postWith(certificate, "cp-1"))
			c.ahead.Add(int64(time.Hour))
			require.Equal(t, 503, c.postWith(certificate, "cp-1"))
			assert.Empty(t, c.published.ids())
			gaps := c.heart.recorded()
			require.Len(t, gaps, 2)
			assert.Equal(t, gaps[0].Identity(), gaps[1].Identity())
			assert.Equal(t, "webhook:cp-1", gaps[1].Source)
			assert.True(t, gaps[1].Explains(c.now) && gaps[1].Explains(c.options.Now()))
			assert.False(t, gaps[1].Explains(c.now.Add(-time.Hour)), "an old key must not excuse the past")
			assert.Equal(t, map[string]int64{"cp-1": c.now.Add(-day).Unix()}, c.expiries())
			assert.Equal(t, 2.0, c.rejected("expired"))
			assert.Equal(t, 1, strings.Count(c.log.String(), `level=ERROR msg="A sender's client certificate has expired`))
		})
	}
	t.Run("after a renewal is another gap", func(t *testing.T) {
		c := newCertified(t, 100*day)
		require.Equal(t, 503, c.postWith(c.issue(t, -day), "cp-1"))
		renewed := c.issue(t, day)
		require.Equal(t, 200, c.postWith(renewed, "cp-1"))
		c.ahead.Add(int64(2 * day))
		require.Equal(t, 503, c.postWith(renewed, "cp-1"))
		gaps := c.heart.recorded()
		require.Len(t, gaps, 2)
		assert.False(t, gaps[1].Explains(c.now.Add(day)))
	})
}

func TestRefusedHandshakes(t *testing.T) {
	c := newCertified(t, time.Hour)
	probe, err := net.Dial("tcp", c.receiver.Address().String())
	require.NoError(t, err)
	require.NoError(t, probe.Close())

	yesterday, lastYear := c.now.AddDate(0, 0, -1), c.now.AddDate(-1, 0, 0)
	withoutKey := c.issue(t, -time.Hour)
	withoutKey.PrivateKey = c.issue(t, -time.Hour).PrivateKey
	strangers := map[string]*tls.Certificate{
		"no certificate":           {},
		"expired, of another CA":   certify(t, certify(t, nil, "ca", lastYear, c.now.Add(time.Hour)), "kube-apiserver", lastYear, yesterday),
		"expired, without its key": withoutKey,
		"not yet valid":            certify(t, c.ca, "kube-apiserver", c.now.Add(time.Minute), c.now.Add(time.Hour)),
	}
	for name, certificate := range strangers {
		assert.Zero(t, c.postWith(certificate, "cp-1"), name)
	}
	assert.Equal(t, 401, c.postWith(certify(t, c.ca, "jane", lastYear, yesterday), "cp-1"), "expired, with a name that is not allowed")
	wait.Equal(t, float64(len(strangers)), func() float64 { return c.rejected("handshake") })
	assert.Equal(t, 1, strings.Count(c.log.String(), `level=WARN msg="A TLS handshake`))
	assert.Empty(t, c.heart.recorded())
	assert.Empty(t, c.expiries())
	assert.Empty(t, c.published.ids())
}
