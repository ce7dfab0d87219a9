package serve

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// webhookFiles are a CA, a client's certificate and its key.
func webhookFiles(t *testing.T) (ca, certificate, key string) {
	t.Helper()
	authority, err := sandbox.NewAuthority("webhook")
	require.NoError(t, err)
	certificateText, keyText, err := authority.Issue(sandbox.Identity{Name: "kube-apiserver"})
	require.NoError(t, err)
	directory := t.TempDir()
	write := func(name string, text []byte) string {
		path := filepath.Join(directory, name)
		require.NoError(t, os.WriteFile(path, text, 0o600))
		return path
	}
	return write("ca.crt", authority.PEM()), write("tls.crt", certificateText), write("tls.key", keyText)
}

func TestTheWebhookKubeconfigIsOneThatKubeAPIServerReadsOrTheWrongFlagIsNamed(t *testing.T) {
	ca, certificate, key := webhookFiles(t)
	print := func(instead, value string) (string, error) {
		arguments := []string{"ingest", "webhook-kubeconfig"}
		for flag, usual := range map[string]string{"--server": "https://mintlog-ingest:9443/", "--name": "cp-1", "--certificate-authority": ca, "--client-certificate": certificate, "--client-key": key} {
			if flag == instead {
				usual = value
			}
			arguments = append(arguments, flag+"="+usual)
		}
		return program.Output(t, arguments...)
	}
	text, err := print("", "")
	require.NoError(t, err)
	config, err := clientcmd.RESTConfigFromKubeConfig([]byte(text))
	require.NoError(t, err)
	require.Equal(t, "https://mintlog-ingest:9443/audit/cp-1", config.Host)
	for path, data := range map[string][]byte{ca: config.CAData, certificate: config.CertData, key: config.KeyData} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, data)
	}
	for _, wrong := range [][2]string{
		{"--server", ""}, {"--server", "http://a:1"}, {"--server", "https://a:1/audit/x"}, {"--server", "https://user:secret@a:1"}, {"--name", "CP/1"},
		{"--certificate-authority", ""}, {"--certificate-authority", key}, {"--client-certificate", "/no/such/file"}, {"--client-key", ca},
	} {
		_, err := print(wrong[0], wrong[1])
		require.ErrorContains(t, err, wrong[0])
		require.NotContains(t, err.Error(), "BEGIN")
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestTheWebhookKubeconfigCanReferToPathsAndNameTheServer(t *testing.T) {
	f := func(ca, certificate, key string, more ...string) {
		t.Helper()
		text, err := program.Output(t, append([]string{"ingest", "webhook-kubeconfig", "--server=https://10.96.0.50:9443", "--name=cp-1",
			"--tls-server-name=mintlog-ingest.mintlog.svc", "--certificate-authority=" + ca, "--client-certificate=" + certificate, "--client-key=" + key}, more...)...)
		require.NoError(t, err)
		config, err := clientcmd.Load([]byte(text))
		require.NoError(t, err)
		require.Equal(t, "mintlog-ingest.mintlog.svc", config.Clusters["mintlog"].TLSServerName)
		require.Equal(t, key, config.AuthInfos["mintlog"].ClientKey)
		require.Empty(t, config.AuthInfos["mintlog"].ClientKeyData)
	}
	f("/other/host/ca.crt", "/other/host/tls.crt", "/other/host/tls.key")
	ca, certificate, key := webhookFiles(t)
	f(ca, certificate, key, "--embed=false")
}
