// Package client is a typed Go client for the credentials.cozystack.io API.
//
// Errors from the server are Kubernetes status errors; inspect them with k8s.io/apimachinery/pkg/api/errors.
// At klog verbosity 8 and above, client-go logs response bodies. Mint disables that logging for its request.
package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	k8sjson "sigs.k8s.io/json"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// ReadRetries is how often a read is repeated while the server responds with Retry-After.
const ReadRetries = 3

// A Client accesses the credentials of one namespace. It is safe for concurrent use.
type Client struct {
	rest      rest.Interface
	namespace string
}

// New returns a client for a namespace. With metav1.NamespaceAll, only List works.
func New(config *rest.Config, namespace string) (*Client, error) {
	statuses := runtime.NewScheme()
	metav1.AddToGroupVersion(statuses, schema.GroupVersion{Version: "v1"})

	config = rest.CopyConfig(config)
	config.APIPath = "/apis"
	config.GroupVersion = &v1alpha1.SchemeGroupVersion
	config.ContentType = runtime.ContentTypeJSON
	config.AcceptContentTypes = runtime.ContentTypeJSON
	config.NegotiatedSerializer = serializer.NewCodecFactory(statuses).WithoutConversion()
	if config.UserAgent == "" {
		config.UserAgent = rest.DefaultKubernetesUserAgent()
	}
	r, err := rest.RESTClientFor(config)
	if err != nil {
		return nil, err
	}
	return &Client{rest: r, namespace: namespace}, nil
}

// RESTClient returns the underlying client, for raw responses such as server-side tables.
func (c *Client) RESTClient() rest.Interface { return c.rest }

// Get returns one credential. The server reads from a cache, so the result can briefly lag behind a mint.
//
// NotFound does not mean that the account is unused: an account that predates mintlog has a working password, but no
// credential until it is migrated or minted.
func (c *Client) Get(ctx context.Context, name string) (*v1alpha1.Credential, error) {
	var credential v1alpha1.Credential
	if err := do(ctx, c.read().Name(name), &credential); err != nil {
		return nil, err
	}
	if credential.Kind != v1alpha1.CredentialKind {
		return nil, errors.New("the server's response is not a credential")
	}
	return &credential, nil
}

// List returns the credentials that match the label and field selectors in options.
func (c *Client) List(ctx context.Context, options metav1.ListOptions) (*v1alpha1.CredentialList, error) {
	var list v1alpha1.CredentialList
	if err := do(ctx, c.read().SpecificallyVersionedParams(&options, metav1.ParameterCodec, metav1.SchemeGroupVersion), &list); err != nil {
		return nil, err
	}
	if list.Kind != v1alpha1.CredentialListKind {
		return nil, errors.New("the server's response is not a list of credentials")
	}
	return &list, nil
}

func (c *Client) read() *rest.Request {
	return c.rest.Get().Namespace(c.namespace).Resource(v1alpha1.CredentialResource).MaxRetries(ReadRetries)
}

// ChangeOptions apply to Mint and Revoke.
type ChangeOptions struct {
	// Preconditions must hold, or the call fails with Conflict. See Unchanged. If nil, any password is replaced.
	Preconditions *v1alpha1.Preconditions
	// DryRun runs all checks, changes nothing and returns no password.
	DryRun bool
}

// Mint replaces the password and returns the new one, which cannot be retrieved again.
//
// The request is never retried. After a timeout, a 5xx status or ErrInvalidResponse, the password may have changed.
func (c *Client) Mint(ctx context.Context, name string, options ChangeOptions) (v1alpha1.MintStatus, error) {
	var response v1alpha1.CredentialMint
	ctx = logr.NewContext(ctx, logr.Discard())
	if err := c.change(ctx, name, v1alpha1.MintSubresource, v1alpha1.CredentialMintKind, options, &response); err != nil {
		return v1alpha1.MintStatus{}, err
	}
	if !options.DryRun && response.Status.Password == "" {
		return v1alpha1.MintStatus{}, fmt.Errorf("%w: it reports success without a password", ErrInvalidResponse)
	}
	return response.Status, nil
}

// Revoke replaces the password with one that is never shown. Like Mint, it is never retried.
func (c *Client) Revoke(ctx context.Context, name string, options ChangeOptions) (v1alpha1.RevokeStatus, error) {
	var response v1alpha1.CredentialRevoke
	if err := c.change(ctx, name, v1alpha1.RevokeSubresource, v1alpha1.CredentialRevokeKind, options, &response); err != nil {
		return v1alpha1.RevokeStatus{}, err
	}
	if !options.DryRun && response.Status.ID == "" {
		return v1alpha1.RevokeStatus{}, fmt.Errorf("%w: it reports success without an operation ID", ErrInvalidResponse)
	}
	return response.Status, nil
}

func (c *Client) change(ctx context.Context, name, subresource, kind string, options ChangeOptions, response any) error {
	body, err := json.Marshal(map[string]any{
		"apiVersion": v1alpha1.SchemeGroupVersion.String(),
		"kind":       kind,
		"spec":       v1alpha1.MintSpec{Preconditions: options.Preconditions},
	})
	if err != nil {
		return fmt.Errorf("encoding the request: %w", err)
	}
	request := c.rest.Post().Namespace(c.namespace).Resource(v1alpha1.CredentialResource).Name(name).SubResource(subresource).
		Param("fieldValidation", metav1.FieldValidationStrict).
		SetHeader("Content-Type", runtime.ContentTypeJSON).Body(body).MaxRetries(0)
	if options.DryRun {
		request.Param("dryRun", metav1.DryRunAll)
	}
	return do(ctx, request, response)
}

func do(ctx context.Context, request *rest.Request, into any) error {
	result := request.Do(ctx)
	if err := result.Error(); err != nil {
		return err
	}
	body, _ := result.Raw()
	if k8sjson.UnmarshalCaseSensitivePreserveInts(body, into) != nil {
		return ErrInvalidResponse // the decoder's error could quote the password
	}
	return nil
}
