package serve

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/util/cert"
)

// watchExpiry tells at every scrape when the certificate in a file ends, PEM, as a changed file is taken over without a
// restart. Ends picks its moment out of those in the file. One that cannot be used is not told of.
func (p runtime) watchExpiry(name, file string, ends func([]*x509.Certificate) time.Time) {
	metric := prometheus.NewDesc("mintlog_certificate_expiry_timestamp_seconds",
		"Expiry time of a certificate file, in Unix seconds.", nil, prometheus.Labels{"certificate": name})
	p.Registry.MustRegister(prometheus.CollectorFunc(func(metrics chan<- prometheus.Metric) {
		if certificates, err := cert.CertsFromFile(file); err == nil {
			metrics <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, float64(ends(certificates).Unix()))
		}
	}))
}

// first is the end of what is shown: the leaf stands first.
func first(certificates []*x509.Certificate) time.Time { return certificates[0].NotAfter }

// last is when the last of several authorities ends: those before it stand there until all trust the next.
func last(certificates []*x509.Certificate) time.Time {
	return slices.MaxFunc(certificates, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}
