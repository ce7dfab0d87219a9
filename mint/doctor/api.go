package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/server"
)

const apiServiceName = "v1alpha1." + v1alpha1.GroupName

// An apiService is what the doctor reads of an APIService.
type apiService struct {
	Spec struct {
		Service *struct {
			Namespace, Name string
			Port            int64
		}
		InsecureSkipTLSVerify bool
		CABundle              []byte // PEM
	}
	Status struct {
		Conditions []struct{ Type, Status, Reason, Message string }
	}
}

func (d *Doctor) readAPIService(ctx context.Context, c *cluster) error {
	text, err := d.client.Discovery().RESTClient().Get().AbsPath("/apis/apiregistration.k8s.io/v1/apiservices", apiServiceName).Do(ctx).Raw()
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	c.apiService = &apiService{}
	return json.Unmarshal(text, c.apiService)
}

// lookAtAPIService says what kube-apiserver says of it.
func (d *Doctor) lookAtAPIService(_ context.Context, c *cluster) []Finding {
	const install = "install mintlog's chart, which includes the APIService"
	switch {
	case c.apiService == nil:
		return []Finding{fail(install, "there is no APIService %s: the credentials API is not served", apiServiceName)}
	case c.apiService.Spec.Service == nil:
		return []Finding{fail(install, "the APIService names no Service")}
	}
	service := c.apiService.Spec.Service
	target := fmt.Sprintf("%s/%s:%d", service.Namespace, service.Name, service.Port)
	finding := fail("wait for kube-apiserver's availability check; if this persists, check kube-apiserver's log", "kube-apiserver has not reported whether %s is available", target)
	for _, condition := range c.apiService.Status.Conditions {
		switch {
		case condition.Type != "Available":
		case condition.Status == "True":
			finding = good("Available, served by %s", target)
		default:
			finding = fail("check that the mint server runs and is ready, that kube-apiserver reaches "+target+" through any NetworkPolicy, and that caBundle signs its certificate; until then namespace deletion hangs cluster-wide",
				"not Available, served by %s: %s: %s", target, condition.Reason, condition.Message)
		}
	}
	if !c.apiService.Spec.InsecureSkipTLSVerify {
		return []Finding{finding}
	}
	return []Finding{finding, fail("remove insecureSkipTLSVerify and set caBundle", "kube-apiserver does not verify the certificate: anyone on the network path can read minted passwords")}
}

func (d *Doctor) lookAtFrontProxy(_ context.Context, c *cluster) []Finding {
	names, err := server.FrontProxyWithNames(c.frontProxy, d.FrontProxyNames)
	if err != nil {
		why, mend, ok := strings.Cut(err.Error(), ": ")
		if !ok {
			mend = "set kube-apiserver's --requestheader-client-ca-file and --requestheader-allowed-names"
		}
		return []Finding{fail(mend, "%s", why)}
	}
	return []Finding{
		good("only %s can assert user identities, and its CA is separate from the client CA", strings.Join(names, ", ")),
		judgeCABundle("the front proxy's CA", []byte(c.frontProxy["requestheader-client-ca-file"]), d.now()),
	}
}

const groupPath = "/apis/" + v1alpha1.GroupName + "/v1alpha1"

// checkAPI calls the mint server through kube-apiserver: discovery, then a list in one enrolled namespace.
func (d *Doctor) checkAPI(ctx context.Context, c *cluster) []Finding {
	path := groupPath
	get := func() error { return d.client.Discovery().RESTClient().Get().AbsPath(path).Do(ctx).Error() }
	err := get()
	if err == nil && c.the(listBindings) == nil {
		if i := slices.IndexFunc(c.enrolled, func(e enrolment.Enrolment) bool { return e.Mint }); i >= 0 {
			path += "/namespaces/" + c.enrolled[i].Namespace + "/credentials"
			err = get()
		}
	}
	switch {
	case err == nil:
		return []Finding{good("the mint server responds through kube-apiserver")}
	case apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err):
		return []Finding{unseen(err, "list credentials."+v1alpha1.GroupName)}
	}
	return []Finding{fail("see the api-service check and the mint server's log", "GET %s failed: %s", path, words(err))}
}
