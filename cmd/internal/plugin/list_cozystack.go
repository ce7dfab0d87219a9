package plugin

import (
	"context"
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/cozystack"
)

// excludesCozystack reports whether Cozystack confirms that a selector matches none of its accounts. The labels are those
// of its Secrets, which only its credentials API can select, one namespace at a time.
func (c *client) excludesCozystack(ctx context.Context, selector string) bool {
	if selector == "" {
		return false
	}
	templates, err := listMetadata(ctx, c.rest.Get().AbsPath(cozystack.TemplatesAPI).Resource(cozystack.Templates))
	if err != nil {
		return false
	}
	namespaces := map[string]bool{}
	for _, template := range templates {
		namespaces[template.Namespace] = true
	}
	for namespace := range namespaces {
		request := c.rest.Get().AbsPath(cozystack.CredentialsAPI).Namespace(namespace).Resource("credentials").Param("labelSelector", selector)
		if selected, err := listMetadata(ctx, request); err != nil || len(selected) > 0 {
			return false
		}
	}
	return true
}

func listMetadata(ctx context.Context, request *rest.Request) ([]metav1.PartialObjectMetadata, error) {
	body, err := request.SetHeader("Accept", "application/json").MaxRetries(0).DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var list metav1.PartialObjectMetadataList
	err = json.Unmarshal(body, &list)
	return list.Items, err
}
