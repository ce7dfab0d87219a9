// Package detect recognizes namespaces whose accounts Cozystack mints itself. mintlog must stay out of them: both use the
// same Secret names, so mintlog's admission policies would deny Cozystack's writes.
package detect

import (
	"context"
	"encoding/json"
	"time"

	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/cozystack"
)

const timeout = 5 * time.Second

// Cozystack reports whether the caller can see an account of Cozystack's in a namespace. Administrators can list
// CredentialTemplates, and tenants the credentials that those declare.
func Cozystack(ctx context.Context, client rest.Interface, namespace string) bool {
	return client != nil && namespace != "" && hasAccount(ctx, client, namespace)
}

// CozystackAnywhere is Cozystack for all namespaces, which the caller must be allowed to list at once.
func CozystackAnywhere(ctx context.Context, client rest.Interface) bool {
	return hasAccount(ctx, client, "")
}

func hasAccount(ctx context.Context, client rest.Interface, namespace string) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, source := range []struct{ api, resource string }{{cozystack.TemplatesAPI, cozystack.Templates}, {cozystack.CredentialsAPI, "credentials"}} {
		body, err := client.Get().AbsPath(source.api).NamespaceIfScoped(namespace, namespace != "").Resource(source.resource).Param("limit", "1").
			SetHeader("Accept", "application/json").MaxRetries(0).DoRaw(ctx)
		var list struct{ Items []json.RawMessage }
		if err == nil && json.Unmarshal(body, &list) == nil {
			return len(list.Items) > 0
		}
	}
	return false
}
