// Package cozystack describes Cozystack's own credentials API. The offline commands import it, so it has no client.
package cozystack

// The paths of the APIs that serve CredentialTemplates and Cozystack's credentials.
const (
	TemplatesAPI   = "/apis/cozystack.io/v1alpha1"
	CredentialsAPI = "/apis/core.cozystack.io/v1alpha1"
)

// Templates is the resource of CredentialTemplates.
const Templates = "credentialtemplates"

// ByAnnotation names the user of the last operation on Cozystack's account Secrets. mintlog never sets it.
const ByAnnotation = "credentials.cozystack.io/by"

// Credentials is Cozystack's resource, as kubectl names it.
const Credentials = "credentials.core.cozystack.io"

// RequestBody is the body of a mint or revoke.
const RequestBody = `{"apiVersion": "core.cozystack.io/v1alpha1", "kind": "CredentialRequest"}`

// RequestPath returns the path to which a mint or revoke is posted.
func RequestPath(namespace, credential, operation string) string {
	return CredentialsAPI + "/namespaces/" + namespace + "/credentials/" + credential + "/" + operation
}
