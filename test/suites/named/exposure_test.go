package named

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// testExposure takes logins out of the Credential view while their passwords keep working.
func (c *cluster) testExposure(t *testing.T) {
	for namespace, hide := range map[string]func(*testing.T){
		"ungranted":  func(t *testing.T) { c.must(t, "mintlog enroll ungranted --accounts billing.blue") },
		"unenrolled": func(t *testing.T) { c.must(t, "mintlog unenroll unenrolled") },
		"unminted": func(t *testing.T) {
			c.await(t, "kubectl get configmap mintlog-logins -n unminted -o jsonpath={.data}", "orders.blue")
			c.must(t, "kubectl delete accountset orders -n unminted")
			assert.NoError(t, c.Sync(t.Context()))
			c.must(t, "kubectl delete secret orders.blue.account orders.green.account -n unminted") // there is no garbage collector
			c.declare(t, "unminted", "blue", "green")
		},
	} {
		t.Run(namespace, func(t *testing.T) {
			const exposure = "mintlog exposure maria --victorialogs="
			c.newShop(t, namespace, both)
			c.change(t, namespace, "orders.blue", "mint")
			assert.NotContains(t, c.must(t, exposure+" -n "+namespace), "may lack logins")
			hide(t)
			c.await(t, exposure, "Not covered: .*may lack logins: .* "+namespace+"/orders")
			c.must(t, "kubectl delete accountset orders -n "+namespace)
		})
	}
}
