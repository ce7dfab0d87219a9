package who

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

func TestChangingAddressesAreFolded(t *testing.T) {
	from := func(user string, addresses int) (events []event.Event) {
		for n := range addresses {
			e := request(n, user, "list", "", "")
			e.SourceIPs = []string{fmt.Sprint("10.0.0.", n)}
			events = append(events, e)
		}
		return events
	}
	const job = "system:serviceaccount:ops:job"
	require.Len(t, collect(db, from(job, maxAutomatedAddresses)...), maxAutomatedAddresses)
	require.Len(t, collect(db, from("ada", maxPersonAddresses)...), maxPersonAddresses)
	c := newMergingCollector(db)
	for _, e := range slices.Backward(from(job, 200)) {
		c.Add(e)
	}
	rows, err := c.Rows(0)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	require.Equal(t, []any{200, true, "10.0.0.199", accessStart}, []any{rows[0].Count, rows[0].ManyAddresses, rows[0].Address, rows[0].FirstTime.Truncate(time.Second)})
}

// With EveryAddress, the rows count each user's requests from each address exactly.
func TestEveryAddress(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := newMergingCollector(AccessQuery{Namespace: "shop", Name: "db", EveryAddress: true})
		want, got := map[[2]string]int{}, map[[2]string]int{}
		addresses := 1 + random.IntN(3*maxPersonAddresses)
		for _, n := range random.Perm(1000) {
			user := []string{"ada", "system:serviceaccount:ops:job"}[random.IntN(2)]
			e := request(n, user, "get", "db", "")
			e.SourceIPs = []string{fmt.Sprintf("2001:db8::%x", 1+random.IntN(addresses))}
			want[[2]string{user, e.SourceIPs[0]}]++
			c.Add(e)
		}
		rows, err := c.Rows(0)
		require.NoError(t, err)
		for _, r := range rows {
			got[[2]string{r.Who, r.Address}] += r.Count
		}
		require.Equal(t, want, got, "seed %d", seed)
		require.False(t, c.AddressesOmitted())
	}
}

func TestRepeatsOfManyPeopleAreBounded(t *testing.T) {
	c := newMergingCollector(db)
	for n := range 2 * maxUnfolded {
		c.Add(request(n, fmt.Sprint("user", n%500), "get", "db", ""))
	}
	c.Add(request(1, "ada", "get", "db", ""))
	c.Add(request(2, "ada", "get", "db", ""))
	rows, err := c.Rows(0)
	require.NoError(t, err)
	require.Len(t, rows, 500+2)
	total := 0
	for _, r := range rows {
		total += r.Count
	}
	require.Equal(t, 2*maxUnfolded+2, total)
}

func TestAddressOverflow(t *testing.T) {
	c := newMergingCollector(AccessQuery{Namespace: "shop", Name: "db", EveryAddress: true})
	c.rows.extra = MaxExtraAddresses - 1
	const addresses = maxAutomatedAddresses + 4
	for n := range 2 * addresses {
		e := request(n, "system:serviceaccount:ops:job", "get", "db", "")
		e.SourceIPs = []string{fmt.Sprint("10.0.0.", n%addresses)}
		c.Add(e)
	}
	rows, err := c.Rows(0)
	require.NoError(t, err)
	require.True(t, c.AddressesOmitted())
	require.Len(t, rows, maxAutomatedAddresses+2)
	require.Equal(t, []any{true, 2 * 3}, []any{rows[0].ManyAddresses, rows[0].Count})
	for _, r := range rows[1:] {
		require.Equal(t, []any{false, 2}, []any{r.ManyAddresses, r.Count})
	}
}
