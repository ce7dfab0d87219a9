package named

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// combined runs a command line that must succeed, and returns both of its streams.
func (c *cluster) combined(t *testing.T, line string) string {
	t.Helper()
	words := strings.Fields(line)
	out, err := c.Command(t.Context(), admin, words[0], words[1:]...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

// onTerminal runs mintlog on a pseudo-terminal on which the user has typed an answer.
func (c *cluster) onTerminal(t *testing.T, arguments, answer string) (string, error) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	defer master.Close()
	require.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	_, err = master.WriteString(answer + "\n")
	require.NoError(t, err)
	command := c.Command(t.Context(), admin, "mintlog", strings.Fields(arguments)...)
	command.Stdin, command.Stderr = terminal, terminal
	err = command.Run()
	require.NoError(t, terminal.Close())
	shown, _ := io.ReadAll(master) // ends with EIO
	return string(shown), err
}

func TestEnrollmentChanges(t *testing.T) {
	c := install(t, "all")
	granted := func(t *testing.T, namespace string) string {
		return c.must(t, "kubectl get role mintlog-named-mint -o jsonpath={.rules[0].resourceNames[*]} -n "+namespace)
	}
	const orders = "orders.blue.account orders.green.account"

	t.Run("a second database", func(t *testing.T) {
		c.newShop(t, "twice", both)
		const replace = "enroll twice --accounts billing.blue"
		for _, flag := range []string{" --dry-run", " --add", " --yes"} {
			shown, err := c.onTerminal(t, replace+flag, "n")
			assert.NoError(t, err, shown)
			assert.Equal(t, flag != " --add", strings.Contains(shown, "warning"), "%s: %s", flag, shown)
		}
		require.NoError(t, c.Sync(t.Context()))
		_, err := c.try(t, "kubectl credentials revoke orders.blue -n twice --yes")
		require.ErrorContains(t, err, "an administrator must run")
		assert.NotContains(t, err.Error(), "You need")

		assert.NotContains(t, c.combined(t, "mintlog enroll twice "+both), "warning", "billing.blue was never declared")
		shown, err := c.onTerminal(t, "enroll twice --accounts orders.blue", "n")
		assert.NotContains(t, shown, "[y/N]")
		assert.NoError(t, err, shown)
		c.follow(t, c.combined(t, "mintlog enroll twice --accounts orders.green"))
		assert.Equal(t, orders, granted(t, "twice"))
	})
	t.Run("concurrent additions", func(t *testing.T) {
		require.NoError(t, c.AddNamespace(t.Context(), "parallel"))
		var want []string
		var group sync.WaitGroup
		for i := range 6 {
			want = append(want, fmt.Sprintf("db%d.app.account", i))
			group.Go(func() {
				_, err := c.try(t, fmt.Sprintf("mintlog enroll parallel --add --accounts db%d.app", i))
				assert.NoError(t, err)
			})
		}
		group.Wait()
		for _, role := range namedaccess.Roles {
			assert.Equal(t, want, strings.Fields(c.must(t, "kubectl get role -n parallel -o jsonpath={.rules[0].resourceNames[*]} "+role)), role)
		}
	})
	t.Run("the names that enrolled prints", func(t *testing.T) {
		c.newShop(t, "pasted", both)
		assert.Equal(t, 7, strings.Count(c.combined(t, "mintlog enroll pasted --accounts orders.blue.account,orders.green.account"), "unchanged"))
		_, err := c.Apply(t.Context(), "pasted", sandbox.AccountSet("Postgres", "db.prod", "account"))
		require.NoError(t, err)
		c.must(t, "mintlog enroll pasted --add --accounts db.prod.account,other.account")
		assert.Equal(t, "db.prod.account.account "+orders+" other.account.account", granted(t, "pasted"))
	})
	t.Run("a Secret that is not deleted yet", func(t *testing.T) {
		c.newShop(t, "removed", both)
		c.must(t, "mintlog enroll removed --accounts orders.blue")
		require.NoError(t, c.Sync(t.Context()))
		c.declare(t, "removed", "blue")
		c.must(t, "kubectl create secret generic orders.red.account -n removed")
		c.must(t, "mintlog enroll removed --add --accounts orders.red")
		assert.Regexp(t, "cannot delete those.*--accounts orders.red --add", c.combined(t, "mintlog enroll removed --accounts orders.blue"))
		c.must(t, "mintlog enroll removed --add --accounts orders.green")
		c.await(t, "kubectl get secret orders.green.account -n removed --ignore-not-found", "^$")
	})
	t.Run("narrowing what Helm manages", func(t *testing.T) {
		c.newShop(t, "helm", "")
		c.must(t, "kubectl create secret generic orders-credentials -n helm --from-literal=legacy=theirs")
		c.declare(t, "helm", "blue", "green", "legacy")
		c.must(t, "kubectl annotate rolebinding mintlog-mint -n helm meta.helm.sh/release-name=mintlog")
		out := c.combined(t, "mintlog enroll helm --add "+both)
		assert.Contains(t, out, "helm is enrolled as a whole")
		assert.Contains(t, out, "Helm manages the rolebinding mintlog-mint")
		assert.Contains(t, out, "--accounts orders.legacy --add")
		c.must(t, "kubectl annotate role mintlog-named-mint -n helm meta.helm.sh/release-name=mintlog")
		assert.NotContains(t, c.combined(t, "mintlog enroll helm "+both), "warning")
		assert.Contains(t, c.combined(t, "mintlog enroll helm --add --accounts orders.legacy"), "Helm manages the role mintlog-named-mint")
	})
	t.Run("narrowing a HelmRelease without Secrets", func(t *testing.T) {
		require.NoError(t, c.AddNamespace(t.Context(), "legacy"))
		c.must(t, "mintlog enroll legacy")
		c.must(t, "kubectl create secret generic postgres-shop-credentials -n legacy --from-literal=app=theirs")
		_, err := c.InstallRelease(t.Context(), "legacy", "Postgres", "shop", sandbox.Values("app"))
		require.NoError(t, err)
		c.await(t, "kubectl get role credentials-postgres-shop -n legacy -o yaml", "postgres-shop.app.account")
		c.fails(t, "mintlog enroll legacy --accounts orders.blue --add", "the HelmRelease postgres-shop")
	})
	t.Run("an unprotected namespace", func(t *testing.T) {
		c.newShop(t, "unguarded", both)
		c.must(t, `kubectl patch rolebinding mintlog-named -n unguarded --type json -p [{"op":"replace","path":"/subjects/0/name","value":"mint"}]`)
		require.NoError(t, c.Sync(t.Context()))
		assert.Equal(t, http.StatusForbidden, c.request(t, "unguarded", "orders.blue/mint").Code)
		c.awaitReason(t, "unguarded", "NamespaceNotEnrolled")
		assert.Regexp(t, `(?m)^unguarded +no +no `, c.must(t, "mintlog enrolled"))
		doctor, _ := c.try(t, "mintlog doctor --wait 1s")
		assert.Contains(t, doctor, "unguarded is partially enrolled")
	})
	t.Run("bindings to the Roles", func(t *testing.T) {
		require.NoError(t, c.AddNamespace(t.Context(), "bound"))
		c.must(t, "kubectl create role rbac -n bound --verb * --resource roles,rolebindings") // including bind
		c.must(t, "kubectl create rolebinding rbac -n bound --role rbac --user dana")
		for _, enrolled := range []bool{false, true} {
			if enrolled {
				c.must(t, "mintlog enroll bound "+both)
			}
			require.NoError(t, c.Sync(t.Context()))
			for _, role := range namedaccess.Roles {
				bind := "kubectl create rolebinding mine -n bound --dry-run=server --role " + role
				c.fails(t, bind+" --user dana --as dana", "requires get and patch on Secrets")
				c.fails(t, bind+" --serviceaccount bound:mintlog --as dana", "requires get and patch on Secrets")
				c.must(t, bind+" --serviceaccount mintlog:mintlog --as dana")
			}
		}
		c.must(t, "kubectl create rolebinding mine -n bound --dry-run=server --role mintlog-named-mint --user dana --as "+operator)
		c.fails(t, `kubectl patch rolebinding mintlog-named-projector -n bound --as dana --type json -p [{"op":"add","path":"/subjects/-","value":{"kind":"User","name":"dana"}}]`,
			"requires get and patch on Secrets")
	})
}
