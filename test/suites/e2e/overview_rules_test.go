package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// overviewRows is the text of the overview's rows.
const overviewRows = `[...document.querySelectorAll('.overview li')].map((li) => li.innerText.replace(/\s+/g, ' '))`

// overviewOfSurvey renders a survey that has one namespace in each state, named so that alphabetical order is wrong.
const overviewOfSurvey = `Promise.all([import('/overview.js'), import('/dom.js')]).then(([{ overview }, { render }]) => {
	const credential = (age, days, findings) => ({ status: { findings, password: { age, changedAt: days && new Date(Date.now() - days * 864e5).toISOString() } } });
	const namespaces = new Map([
		['a-clean', { credentials: [credential('Known', 89), credential('None', 200)], unready: [] }],
		['b-unknown', { credentials: [credential('Unknown')], unready: [] }],
		['c-unready', { credentials: [], unready: [{}] }],
		['d-overdue', { credentials: [credential('Known', 91)], unready: [] }],
		['e-finding', { credentials: [credential('Known', 1, [{}])], unready: [] }],
		['f-stale', { credentials: [], unready: [] }],
	]);
	const survey = { namespaces, of: 6, read: 6, passed: 0, silent: ['f-stale'], clusterWide: true };
	document.body.replaceChildren(document.createElement('main'));
	render(overview({ survey, tenants: [], filter: '', overdueDays: %q }, {}), document.body.firstChild);
	return ` + overviewRows + `;
})`

func overviewOrdersByState(t *testing.T, b *browser) {
	w := b.ui(t, sandbox.Jane)
	w.see("h1", "Credentials in")
	for _, overdueDays := range []string{"90", ""} {
		assert.Equal(t, []string{
			"f-stale could not be read findings unknown ages unknown",
			"e-finding 1 credential 1 finding none overdue",
			"d-overdue 1 credential no findings 1 overdue",
			"c-unready 0 credentials 1 AccountSet not ready no findings none overdue",
			"b-unknown 1 credential no findings 1 of unknown age",
			"a-clean 2 credentials no findings none overdue",
		}, evaluate[[]string](w, fmt.Sprintf(overviewOfSurvey, overdueDays)), "overdue after %q days", overdueDays)
	}
}

// kubectl runs as the cluster administrator.
func (h house) kubectl(t *testing.T, arguments ...string) {
	t.Helper()
	out, err := h.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", arguments...)
	require.NoError(t, err, out)
	require.NoError(t, h.Sync(t.Context()))
}

func overviewFollowsPermissions(t *testing.T, b *browser) {
	const view = "--clusterrole=mintlog-credentials-view"
	w := b.ui(t, sandbox.ClusterAdmin, "--as=newcomer")
	w.see("h1", "Select a tenant")
	w.picture("no-permissions")

	shared.kubectl(t, "create", "clusterrole", "list-enrollments", "--verb=list", "--resource=rolebindings")
	shared.kubectl(t, "create", "clusterrolebinding", "newcomer", "--clusterrole=list-enrollments", "--user=newcomer")
	shared.kubectl(t, "create", "rolebinding", "newcomer", view, "--user=newcomer", "--namespace", acme)
	w.do(chromedp.Reload())
	w.see("h1", "Credentials in tenant-acme")

	shared.kubectl(t, "create", "rolebinding", "newcomer", view, "--user=newcomer", "--namespace", sandbox.TenantBeta)
	w.do(chromedp.Click(chromedp.CSS(".home")))
	w.see("main [role=status]", "2 namespaces, the worst first. Not shown:")
	w.picture("two-namespaces")
	assert.Equal(t, "#/", evaluate[string](w, `location.hash`))
}

func overviewShowsUnreadableNamespace(t *testing.T, b *browser) {
	const unreadable = "unreadable"
	shared.kubectl(t, "create", "clusterrolebinding", "auditor", "--clusterrole=mintlog-credentials-view", "--user=auditor")
	shared.kubectl(t, "create", "namespace", unreadable)
	kubectl := func(arguments ...string) (string, error) {
		return shared.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", append(arguments, "--namespace", unreadable)...)
	}
	_, err := kubectl("create", "rolebinding", "mintlog-mint", "--clusterrole=mintlog-mint", "--serviceaccount=mintlog:other")
	require.NoError(t, err)
	defer shared.kubectl(t, "delete", "rolebinding", "mintlog-mint", "--namespace", unreadable)
	wait.For(t, func() error {
		if _, err := kubectl("get", "credentials"); !strings.Contains(fmt.Sprint(err), "RBAC denies mintlog") {
			return fmt.Errorf("the mint server does not report the denial: %v", err)
		}
		return nil
	})

	for name, arguments := range map[string][]string{"administrator": nil, "auditor": {"--as=auditor"}} {
		t.Run(name, func(t *testing.T) {
			w := b.ui(t, sandbox.ClusterAdmin, arguments...)
			w.see("main [role=status]", "the worst first")
			w.picture("unreadable-" + name)
			status := evaluate[string](w, `document.querySelector('main [role=status]').innerText`)
			assert.Contains(t, status, "Could not read unreadable.")
			assert.Equal(t, name == "auditor", strings.Contains(status, "Accounts without a Secret were not checked"), status)
			require.Equal(t, "unreadable could not be read findings unknown ages unknown", evaluate[[]string](w, overviewRows)[0])
			w.do(chromedp.Click(chromedp.CSS(".overview a")))
			w.see("h1", "mintlog cannot read unreadable")
			w.picture("unreadable")
		})
	}
}

func revokeIsNotAnAlarm(t *testing.T, b *browser) {
	credential := shared.application(t, "calm")
	shared.minted(t, call{Person: sandbox.Jane, Path: credential + "/revoke"})
	shared.awaitBy(t, credential, "jane", "")
	w := b.ui(t, sandbox.Jane)
	style := func(selector, pseudoElement, property string) string {
		return evaluate[string](w, fmt.Sprintf(`getComputedStyle(document.querySelector(%q), %q)[%q]`, selector, pseudoElement, property))
	}
	w.see(".state .Revoked", "revoked")
	neutral := style(".quiet", "", "color")
	assert.Equal(t, neutral, style(".state .Revoked", "", "color"))
	w.credential(credential)
	assert.Equal(t, neutral, style(".history .revoke", "::before", "borderTopColor"))
	assert.Equal(t, neutral, style(".history .revoke", "::before", "backgroundColor"))
}
