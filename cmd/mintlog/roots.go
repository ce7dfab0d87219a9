package main

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// installRoots sets the CAs that TLS clients trust: the system's or, in the image, which has none, the built-in public
// roots; and in addition those in caDirectory. SSL_CERT_DIR cannot do that, because Go ignores the built-in roots as soon
// as it finds any other.
func installRoots(caDirectory string) error {
	roots, err := publicRoots()
	if err != nil {
		return err
	}
	if caDirectory != "" {
		if system, err := x509.SystemCertPool(); err == nil && !system.Equal(x509.NewCertPool()) {
			roots = system
		}
		if err := addCAs(roots, caDirectory); err != nil {
			return fmt.Errorf("MINTLOG_CA_DIR: %w", err)
		}
		if err := os.Setenv("GODEBUG", strings.TrimPrefix(os.Getenv("GODEBUG")+",x509usefallbackroots=1", ",")); err != nil {
			return err
		}
	}
	x509.SetFallbackRoots(roots)
	return nil
}

func publicRoots() (*x509.CertPool, error) {
	roots := x509.NewCertPool()
	for root := range bundle.Roots() {
		certificate, err := x509.ParseCertificate(root.Certificate)
		if err != nil {
			return nil, fmt.Errorf("parse a built-in root certificate: %w", err)
		}
		roots.AddCertWithConstraint(certificate, root.Constraint)
	}
	return roots, nil
}

func addCAs(roots *x509.CertPool, directory string) error {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return err
	}
	found := false
	for _, entry := range entries {
		path := filepath.Join(directory, entry.Name())
		if info, err := os.Stat(path); err == nil && info.IsDir() { // a ConfigMap volume has ..data
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		found = roots.AppendCertsFromPEM(text) || found
	}
	return cli.Unless(found, directory+" must contain a PEM certificate")
}
