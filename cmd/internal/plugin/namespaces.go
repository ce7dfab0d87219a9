package plugin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/json"

	"github.com/mintlog/mintlog/cmd/printable"
)

const (
	atOnce       = 8  // namespaces that are asked at the same time
	namedSkipped = 10 // namespaces named among those passed over
)

// namespacePaths list what namespaces there are: Kubernetes' own list, which tenants rarely may read, and Cozystack's of
// those in which the caller is somebody.
var namespacePaths = []string{"/api/v1/namespaces", "/apis/core.cozystack.io/v1alpha1/tenantnamespaces"}

// namespaces are the namespaces that the caller may see, in order.
func (c *client) namespaces(ctx context.Context) ([]string, error) {
	var refused error
	for _, path := range namespacePaths {
		request := c.rest.Get().AbsPath(path).SetHeader("Accept", runtime.ContentTypeJSON).MaxRetries(readRetries)
		body, err := c.answer(ctx, request, c.call(""))
		if apierrors.IsForbidden(err) || refused != nil && apierrors.IsNotFound(err) {
			refused = errors.Join(refused, err)
			continue
		}
		if err != nil {
			return nil, err
		}
		all, err := names(body)
		if err != nil {
			return nil, other("", "%w", err)
		}
		slices.Sort(all)
		return all, nil
	}
	return nil, &failure{
		err: errors.New("--all-namespaces requires permission to list credentials cluster-wide or to list namespaces"), code: exitRefused,
		hint: "List one namespace: " + c.call("").kubectl("credentials", "list", "-n", "NAMESPACE"),
	}
}

// listAll prefers the cluster-wide list. Servers before 0.3.0 reject it as a bad request. It also returns how many
// namespaces were skipped: those that are forbidden, or those that the server left out with a warning.
func (c *client) listAll(ctx context.Context, t terminal, selector, accept string) ([]page, int, error) {
	body, err := c.list(ctx, metav1.NamespaceAll, selector, accept)
	if apierrors.IsForbidden(err) || apierrors.IsBadRequest(err) || apierrors.IsNotFound(err) {
		return c.listEach(ctx, t, selector, accept)
	}
	return []page{{body: body}}, int(c.warnings.count.Load()), err
}

// listEach lists every namespace that the caller may see. Those in which it may not list credentials, and those that are
// not enrolled, are passed over and told of.
func (c *client) listEach(ctx context.Context, t terminal, selector, accept string) ([]page, int, error) {
	namespaces, err := c.namespaces(ctx)
	if err != nil {
		return nil, 0, err
	}
	pages := make([]page, len(namespaces))
	refusals := make([]error, len(namespaces))
	var done atomic.Int64
	at, stop := printable.Progress(t.err)
	defer stop()
	at("0 of %d namespaces read", len(namespaces))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for i, n := range namespaces {
		group.Go(func() error {
			defer func() { at("%d of %d namespaces read", done.Add(1), len(namespaces)) }()
			body, err := c.list(ctx, n, selector, accept)
			if apierrors.IsForbidden(err) {
				refusals[i] = err
				return nil
			}
			pages[i] = page{n, body}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, 0, err
	}
	var forbidden, strangers []string
	for i, err := range refusals {
		if err != nil && isNotEnrolled(err) {
			strangers = append(strangers, namespaces[i])
		} else if err != nil {
			forbidden = append(forbidden, namespaces[i])
		}
	}
	tellSkipped(t, "not enrolled", strangers)
	tellSkipped(t, "forbidden", forbidden)
	return slices.DeleteFunc(pages, func(p page) bool { return p.body == nil }), len(forbidden), nil
}

func tellSkipped(t terminal, why string, skipped []string) {
	if len(skipped) == 0 {
		return
	}
	more := ""
	if hidden := len(skipped) - namedSkipped; hidden > 0 {
		skipped, more = skipped[:namedSkipped], fmt.Sprintf(" and %d more", hidden)
	}
	fmt.Fprintf(t.err, "Skipped (%s): %s%s.\n", why, printable.Escape(strings.Join(skipped, ", ")), more)
}

// names are the names of a list's objects.
func names(body []byte) ([]string, error) {
	var list struct {
		Items []metav1.PartialObjectMetadata `json:"items"`
	}
	if err := json.UnmarshalCaseSensitivePreserveInts(body, &list); err != nil {
		return nil, fmt.Errorf("decoding a list: %w", err)
	}
	var names []string
	for _, item := range list.Items {
		names = append(names, item.Name)
	}
	return names, nil
}
