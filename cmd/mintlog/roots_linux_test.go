package main

import (
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// Roots can be installed only once per process, so the test runs itself as a child: with system roots, and without any,
// as in the image.
func TestOwnCAsAreTrustedBesideTheOtherRoots(t *testing.T) {
	if directory := os.Getenv("TEST_CA_DIR"); directory != "" {
		want, err := publicRoots()
		require.NoError(t, err)
		if system, _ := os.ReadFile(os.Getenv("SSL_CERT_FILE")); len(system) > 0 {
			want = x509.NewCertPool()
			want.AppendCertsFromPEM(system)
		}
		require.NoError(t, addCAs(want, directory))
		require.NoError(t, installRoots(directory))
		installed, err := x509.SystemCertPool()
		require.NoError(t, err)
		assert.True(t, installed.Equal(want))
		return
	}
	newCA := func() string {
		ca, err := sandbox.NewAuthority("test")
		require.NoError(t, err)
		return fileWith(t, string(ca.PEM()))
	}
	directory := filepath.Dir(newCA())
	require.NoError(t, os.Symlink(t.TempDir(), filepath.Join(directory, "..data")))
	for _, system := range []string{os.DevNull, newCA()} {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), "TEST_CA_DIR="+directory, "SSL_CERT_FILE="+system, "SSL_CERT_DIR="+t.TempDir())
		out, err := child.CombinedOutput()
		assert.NoError(t, err, "%s", out)
	}
	assert.ErrorContains(t, installRoots(t.TempDir()), "must contain a PEM certificate")
}
