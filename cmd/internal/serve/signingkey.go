package serve

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/archive"
)

func signingKeyCommand() *cobra.Command {
	var from connect.ClusterFlags
	var namespace, name, importFile string
	c := &cobra.Command{
		Use:   "signing-key",
		Short: "Generate the archive signing key in a Secret",
		Long: `signing-key generates an Ed25519 key for the archiver and stores it under "key"
in an existing Secret. It never replaces a key.`,
		Example: "  mintlog signing-key --namespace mintlog --secret mintlog-archive-key",
		RunE: func(c *cobra.Command, _ []string) error {
			cluster, err := from.Connect("signing-key")
			if err != nil {
				return err
			}
			var result string
			if err := retry.RetryOnConflict(retry.DefaultRetry, func() (err error) {
				result, err = ensureSigningKey(c.Context(), cluster.Client.CoreV1().Secrets(namespace), name, importFile)
				return err
			}); err != nil {
				return fmt.Errorf("store the signing key in Secret %s/%s: %w", namespace, name, err)
			}
			_, err = fmt.Fprintln(c.OutOrStdout(), "secret", name, result)
			return err
		},
	}
	from.Bind(c.Flags())
	c.Flags().StringVar(&namespace, "namespace", "mintlog", "namespace of the Secret")
	c.Flags().StringVar(&name, "secret", "mintlog-archive-key", "name of the Secret")
	c.Flags().StringVar(&importFile, "import", "", "store the key in this file instead of a new one, if the file exists")
	return cli.NoArguments(c)
}

// ensureSigningKey writes conditionally, so that concurrent runs agree on one key.
func ensureSigningKey(ctx context.Context, secrets corev1client.SecretInterface, name, importFile string) (result string, err error) {
	secret, err := secrets.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	if len(secret.Data["key"]) > 0 {
		return "unchanged", nil
	}
	key, err := importOrGenerateKey(importFile)
	if err != nil {
		return "", err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return "", err
	}
	secret.StringData = map[string]string{"key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))}
	_, err = secrets.Update(ctx, secret, metav1.UpdateOptions{})
	return "updated", err
}

// importOrGenerateKey fails if the file exists and cannot be read, so that the key never changes by mistake.
func importOrGenerateKey(file string) (ed25519.PrivateKey, error) {
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return archive.OpenKey(file)
	}
	_, key, err := ed25519.GenerateKey(nil)
	return key, err
}
