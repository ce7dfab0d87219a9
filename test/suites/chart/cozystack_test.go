package chart

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestDoctorDetectsCozystack(t *testing.T) {
	useCluster(t)
	i := &installation{installable(), t}
	i.install()
	_, err := i.Output(t.Context(), admin, "mintlog", "enroll", sandbox.TenantAcme)
	require.NoError(t, err)
	_, err = i.InstallRelease(t.Context(), sandbox.TenantAcme, "Redis", "detected", map[string]any{})
	require.NoError(t, err)
	kubectl := func(manifest string, arguments ...string) error {
		c := i.Command(t.Context(), admin, "kubectl", arguments...)
		c.Stdin = strings.NewReader(manifest)
		if out, err := c.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	serve := func(group, kind, plural string) {
		require.NoError(t, kubectl(fmt.Sprintf(`{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "%[3]s.%[1]s"},
			"spec": {"group": %[1]q, "scope": "Namespaced", "names": {"kind": %[2]q, "plural": %[3]q},
			"versions": [{"name": "v1alpha1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}`, group, kind, plural), "apply", "-f", "-"))
		t.Cleanup(func() {
			ctx, cancel := contextOf()
			defer cancel()
			_, err := i.Output(ctx, admin, "kubectl", "delete", "crd", plural+"."+group)
			require.NoError(t, err)
		})
	}
	report := func() string {
		out, _ := i.Command(t.Context(), admin, "mintlog", "doctor", "--wait=1s", "--timeout=20s", "-o", "json").Output() // no component runs, so it fails
		return string(out)
	}
	const upcoming, present = "would stop its upgrade at the admission policies in: " + sandbox.TenantAcme, "both Cozystack and mintlog manage account Secrets in: " + sandbox.TenantAcme

	// The chart's ApplicationDefinition CRD is in the group cozystack.io, and must not count.
	without := report()
	require.Regexp(t, "namespaces? (is|are) enrolled", without)
	require.NotContains(t, without, upcoming)

	serve("core.cozystack.io", "TenantSecret", "tenantsecrets")
	wait.True(t, func() bool { return strings.Contains(report(), upcoming) }, "doctor warns before the upgrade")

	serve("cozystack.io", "CredentialTemplate", "credentialtemplates")
	wait.For(t, func() error {
		return kubectl(`{"apiVersion": "cozystack.io/v1alpha1", "kind": "CredentialTemplate", "metadata": {"name": "redis"}}`, "apply", "--namespace", sandbox.TenantAcme, "-f", "-")
	})
	with := report()
	require.Contains(t, with, present)
	require.NotContains(t, with, upcoming)

	const namespace, refusal = "minted-by-cozystack", "has CredentialTemplates"
	require.NoError(t, kubectl("", "create", "namespace", namespace))
	require.NoError(t, kubectl(`{"apiVersion": "cozystack.io/v1alpha1", "kind": "CredentialTemplate", "metadata": {"name": "orders.app"}}`, "apply", "--namespace", namespace, "-f", "-"))
	for name, c := range map[string]struct{ command, want string }{
		"enroll":             {"mintlog enroll " + namespace, refusal},
		"enroll by name":     {"mintlog enroll --accounts=orders.blue " + namespace, refusal},
		"the chart":          {"helm upgrade mintlog " + chartFolder() + " -n mintlog --reuse-values --set=enrolledNamespaces={" + namespace + "}", refusal},
		"the chart, by name": {"helm upgrade mintlog " + chartFolder() + " -n mintlog --reuse-values --set=enrolledAccounts." + namespace + "={orders.blue}", refusal},
	} {
		t.Run(name, func(t *testing.T) {
			words := strings.Fields(c.command)
			out, err := i.Command(t.Context(), admin, words[0], words[1:]...).CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), c.want)
			bindings, err := i.Output(t.Context(), admin, "kubectl", "get", "rolebindings,roles", "-o", "name", "--namespace", namespace)
			require.NoError(t, err)
			require.Empty(t, bindings)
		})
	}
}
