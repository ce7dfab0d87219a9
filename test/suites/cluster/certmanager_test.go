//go:build cluster

package cluster

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCertManager(t *testing.T) {
	i := newInstallation(t)
	module, err := exec.Command("go", "-C", filepath.Join(i.Root, "test/tools/cert-manager"), "list", "-m", "-f", "{{.Dir}}", "github.com/cert-manager/cert-manager").Output()
	require.NoError(t, err)
	i.do(t, fmt.Sprintf(`kubectl apply --server-side -f %q/deploy/crds
		kubectl wait crds --all --for condition=Established
		cert-manager >/var/log/cert-manager.log 2>&1 &`, strings.TrimSpace(string(module))))
	i.addValues(t, "tls: {source: certManager}")
	i.installWithBuiltInStream(t)

	read := func(secret string) string {
		return "kubectl get secret " + secret + ` --namespace mintlog -o jsonpath='{.data.tls\.crt}' | base64 -d`
	}
	i.do(t, read("mintlog-ca")+" >copied-ca.crt") // as in kube-apiserver's webhook kubeconfig
	for _, name := range []string{"mintlog-ca", "mintlog-mint-tls"} {
		i.step(t, "renew "+name, func(t *testing.T) {
			i.do(t, "kubectl patch certificate "+name+` --namespace mintlog --subresource status --type json \
				--patch '[{"op": "add", "path": "/status/conditions/-", "value": {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered"}}]'
				kubectl wait certificate `+name+" --namespace mintlog --for jsonpath='{.status.revision}'=2 --timeout 2m")
		})
	}
	i.step(t, "the copy of the CA verifies the new certificate", func(t *testing.T) {
		i.do(t, read("mintlog-mint-tls")+" | openssl verify -CAfile copied-ca.crt")
		i.do(t, "kubectl rollout restart deployment/mintlog-mint --namespace mintlog") // instead of waiting for kubelet to update the volume
	})
}
