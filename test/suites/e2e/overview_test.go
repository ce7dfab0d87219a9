package e2e

import (
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// overviewRanksNamespaces enrolls a namespace by name, which changes the tenants that an administrator is offered.
func overviewRanksNamespaces(t *testing.T, b *browser) {
	const shop = "shop"
	overwritten := shared.application(t, "overview")
	shared.mint(t, sandbox.Jane, overwritten)
	shared.awaitBy(t, overwritten, "jane", "")
	shared.overwrite(t, overwritten)
	shared.awaitFinding(t, overwritten, "OutOfBand")
	require.NoError(t, shared.AddNamespace(t.Context(), shop))
	_, err := shared.Apply(t.Context(), shop, sandbox.AccountSet("Postgres", "orders", "blue", "green"))
	require.NoError(t, err)
	out, err := shared.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", "enroll", shop, "--accounts=orders.blue")
	require.NoError(t, err, out)
	require.NoError(t, shared.AwaitServed(t.Context(), shop, []string{"orders.blue"}))

	w := b.ui(t, sandbox.ClusterAdmin)
	w.see("main [role=status]", "the worst first")
	w.see(".overview li:first-child .badge", "finding")
	w.see(`.overview a[href="#/shop"]`, "1 AccountSet not ready")
	w.see(`.overview a[href="#/tenant-root"]`, "0 credentials")
	order := evaluate[[]string](w, `[...document.querySelectorAll('.overview b')].map((b) => b.innerText)`)
	assert.Less(t, slices.Index(order, acme), slices.Index(order, shop), "findings weigh most: %v", order)
	assert.Less(t, slices.Index(order, shop), slices.Index(order, sandbox.TenantRootNamespace), order)
	w.picture("overview")
	evaluate[bool](w, `{ const e = document.querySelector('input[type=number]'); e.value = '0'; e.dispatchEvent(new Event('input')) }`)
	w.see(`.overview a[href="#/tenant-acme"] .badge`, "overdue")

	w.do(chromedp.Click(chromedp.CSS(`.overview a[href="#/shop"]`)))
	w.see(".warning", "mintlog enroll shop --accounts orders.green --add")
	w.picture("unlisted")
	evaluate[string](w, `location.hash = '#/shop/orders.green'`)
	w.see(".notice code", "mintlog enroll shop --accounts orders.green --add")
	w.picture("ungranted")
	evaluate[string](w, `location.hash = '#/*'`)
	w.see("main", "Deleted accounts are not shown")
	assert.Empty(t, evaluate[string](w, `document.querySelector('.tenant input').value`), "the view is of all tenants")

	w = b.ui(t, sandbox.Jane)
	w.credential(overwritten)
	assert.Regexp(t, `^\d+ \w+ 20\d\d, \d\d:\d\d:\d\d \S+$`, evaluate[string](w, `document.querySelector('.history time').innerText`))
	w.do(chromedp.Click(chromedp.CSS(".home")))
	w.see("h1", "Credentials in tenant-acme") // her only namespace
}
