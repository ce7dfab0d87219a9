package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func pageShowsARotation(t *testing.T, b *browser) {
	logins, err := shared.LayApplication(t.Context(), acme, "shop", "blue", "green")
	require.NoError(t, err)
	blue, green := logins[0], logins[1]
	_, err = shared.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "annotate", "-n", acme, "helmrelease", "postgres-shop",
		fmt.Sprintf(`mintlog.github.io/rotations=[{"credentials": [%q, %q], "secret": "apps/orders-db", "every": "30d"}]`, blue, green))
	require.NoError(t, err)
	for _, login := range logins {
		shared.mint(t, sandbox.Jane, login)
		shared.awaitBy(t, login, "jane", "")
	}

	w := b.ui(t, sandbox.Jane)
	row := func(login string) string { return fmt.Sprintf(`.list a[href$=%q]`, login) }
	w.see(row(blue), "older login")
	w.see(row(green), "newer login")
	w.see(row(green), "rotates with "+blue+" in apps/orders-db, due ")
	evaluate[bool](w, `{ const e = document.querySelector('input[type=search]'); e.value = 'postgres-shop'; e.dispatchEvent(new Event('input')) }`)
	w.picture("rotation-list")

	w.credential(green)
	for _, text := range []string{"Rotates every 30d", green + " (newer)", "the Secret orders-db in namespace apps", "by jane", "Next due"} {
		w.see(".rotation", text)
	}
	assert.NotContains(t, evaluate[string](w, `document.querySelector('main').innerText`), "shown once")
	assert.Zero(t, evaluate[int](w, `document.querySelectorAll('.actions .main').length`), "the main button would lock the clients out")
	w.picture("rotation")
	for _, button := range []string{"New password", "Revoke"} {
		w.press(button)
		w.see("dialog", "Its clients that have this password are locked out")
		w.see("dialog .command", fmt.Sprintf("kubectl credentials switch %s %s --to-secret orders-db --target-namespace apps --restart auto -n %s", blue, green, acme))
		w.picture("rotation-" + button[:3])
		w.press("Cancel")
	}
}
