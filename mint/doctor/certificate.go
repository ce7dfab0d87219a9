package doctor

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"
)

// renewalOverdue is the remaining lifetime below which a certificate should already have been renewed.
const renewalOverdue = 14 * 24 * time.Hour

const defaultServingSecret = "mintlog-mint-tls"

func (d *Doctor) checkCertificate(ctx context.Context, c *cluster) []Finding {
	if c.apiService == nil || c.apiService.Spec.Service == nil {
		return []Finding{warn("see the api-service check", "not checked: no APIService refers to the mint server")}
	}
	spec := c.apiService.Spec
	findings := []Finding{judgeCABundle("the APIService's CA", spec.CABundle, d.now())}
	chain, err := d.servingChain(ctx, c.apiService)
	if err != nil {
		return append(findings, warn("pass --serving-secret or --mint-address", "the serving certificate could not be read: %s", words(err)))
	}
	return append(findings, judgeChain(chain, spec.CABundle, spec.Service.Name+"."+spec.Service.Namespace+".svc", d.now()))
}

// servingChain connects to the mint server if it has an address outside the cluster, and otherwise reads its TLS Secret.
func (d *Doctor) servingChain(ctx context.Context, api *apiService) ([]*x509.Certificate, error) {
	if d.MintAddress != "" {
		return presentedChain(ctx, d.MintAddress)
	}
	target := api.Spec.Service
	service, err := d.client.CoreV1().Services(target.Namespace).Get(ctx, target.Name, metav1.GetOptions{})
	if err == nil && service.Spec.Type == corev1.ServiceTypeExternalName && d.ServingSecret == "" {
		return presentedChain(ctx, net.JoinHostPort(service.Spec.ExternalName, fmt.Sprint(target.Port)))
	}
	secret, err := d.client.CoreV1().Secrets(target.Namespace).Get(ctx, cmp.Or(d.ServingSecret, defaultServingSecret), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return cert.ParseCertsPEM(secret.Data[corev1.TLSCertKey])
}

// presentedChain skips verification during the handshake: it sends no data, and judgeChain verifies the result.
func presentedChain(ctx context.Context, address string) ([]*x509.Certificate, error) {
	dialer := &tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}
	connection, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	return connection.(*tls.Conn).ConnectionState().PeerCertificates, nil
}

func judgeCABundle(name string, bundle []byte, now time.Time) Finding {
	certificates, err := cert.ParseCertsPEM(bundle)
	if err != nil {
		return fail("check the chart's tls values, or cert-manager's CA injector", "%s bundle contains no certificate", name)
	}
	last := slices.MaxFunc(certificates, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	return judgeExpiry(name, last.NotAfter, now, "add a new CA to the bundle before issuing certificates from it")
}

func judgeChain(chain []*x509.Certificate, bundle []byte, host string, now time.Time) Finding {
	const reissue = "reissue it from the APIService's CA (docs/alerts.md, MintlogCertificateExpires)"
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), DNSName: host, CurrentTime: now}
	options.Roots.AppendCertsFromPEM(bundle)
	for _, intermediate := range chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	if _, err := chain[0].Verify(options); err != nil {
		return fail(reissue, "the serving certificate is not valid for %s: %s", host, err)
	}
	return judgeExpiry("the serving certificate", chain[0].NotAfter, now, reissue)
}

func judgeExpiry(name string, expiry, now time.Time, fix string) Finding {
	date := expiry.UTC().Format(time.DateOnly)
	switch left := expiry.Sub(now); {
	case left <= 0:
		return fail(fix, "%s expired on %s", name, date)
	case left < renewalOverdue:
		return warn(fix, "%s expires on %s", name, date)
	}
	return good("%s is valid until %s", name, date)
}
