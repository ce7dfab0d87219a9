package e2e

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestAMintIsAttributedToJaneWhicheverApiserverTookIt(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "whichever")
	for apiserver := range 2 {
		minted := shared.minted(t, call{Person: sandbox.Jane, Server: apiserver, Path: credential + "/mint"})
		assert.GreaterOrEqual(t, len(minted.Password), 32)
		c := shared.awaitBy(t, credential, "jane", "")
		assert.Equal(t, minted.ID, c.Status.History[0].ID)
		assert.Equal(t, "Success", c.Status.History[0].Response)
		assert.Empty(t, c.Status.Findings)
	}
}

func TestAMintByImpersonationIsAttributedToJaneThroughRoot(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "through")
	shared.minted(t, call{Person: sandbox.TenantRoot, As: "jane", Path: credential + "/mint"})
	shared.awaitBy(t, credential, "jane", "root")
}

func TestAViewerMayReadAndNotMint(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "viewer")
	before := shared.secret(t, credential)
	for _, operation := range []string{"/mint", "/revoke"} {
		shared.refused(t, http.StatusForbidden, "", call{Person: sandbox.Ivan, Path: credential + operation})
	}
	_, err := shared.View(t.Context(), call{Person: sandbox.Ivan, Path: credential})
	require.NoError(t, err)
	shared.refused(t, http.StatusForbidden, "", call{Person: sandbox.Olga, Path: credential})
	assert.Equal(t, before.ResourceVersion, shared.secret(t, credential).ResourceVersion)
}

func TestEachPersonListsWhatItMayRead(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "listed")
	list := func(person string, arguments ...string) (string, error) {
		return shared.Output(t.Context(), person, "kubectl", append([]string{"credentials", "list"}, arguments...)...)
	}
	out, err := list(sandbox.Ivan)
	require.NoError(t, err)
	assert.Contains(t, out, credential)
	_, err = list(sandbox.Olga, "-n", acme)
	assert.ErrorContains(t, err, "exit status 3")
	_, err = list(sandbox.Jane, "-A")
	assert.ErrorContains(t, err, "kubectl credentials list -n NAMESPACE")
	out, err = shared.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "get", "credentials", "-A")
	require.NoError(t, err)
	assert.Contains(t, out, credential)
}

func TestOfTwentyConcurrentMintsOfOneRevisionExactlyOneWins(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "race")
	var codes [600]atomic.Int64
	var clients sync.WaitGroup
	for n := range 20 {
		clients.Go(func() {
			answer, err := shared.Do(t.Context(), call{Person: sandbox.Jane, Server: n % 2, Path: credential + "/mint", Body: `{"spec": {"preconditions": {"revision": 1}}}`})
			assert.NoError(t, err)
			codes[answer.Code].Add(1)
		})
	}
	clients.Wait()
	assert.Equal(t, int64(1), codes[http.StatusCreated].Load())
	assert.Equal(t, int64(19), codes[http.StatusConflict].Load())
	assert.Equal(t, int64(2), shared.ledger(t, credential).Newest().Revision)
}

func TestARepeatedAuditIDIsRefusedAndBothEventsAreKept(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "repeated")
	again := call{Person: sandbox.Jane, Path: credential + "/mint", AuditID: uuid.NewString()}
	shared.minted(t, again)
	shared.refused(t, http.StatusConflict, "Audit-ID", again)
	uid := string(shared.secret(t, credential).UID)
	shared.awaitArchived(t, credential, func(events []event.Event) error {
		kept := map[string]int{}
		for _, e := range events {
			if _, asked := e.Operation(); asked && e.AuditID == again.AuditID && e.Stage == event.ResponseComplete {
				kept[fmt.Sprint(e.ResponseStatus.Code)]++
			}
			if e.IsWrite() && e.AuditID == again.AuditID && e.ObjectRef.UID == uid { // the commit, under the caller's id
				kept["commit"]++
			}
		}
		if kept["201"] != 1 || kept["409"] != 1 || kept["commit"] != 1 {
			return fmt.Errorf("kept are %v", kept)
		}
		return nil
	})
	shared.awaitBy(t, credential, "jane", "")
}

func TestOneAuditIDOnTwoAccountsAttributesBoth(t *testing.T) {
	t.Parallel()
	credentials, err := shared.LayApplication(t.Context(), acme, "twice", "a", "b")
	require.NoError(t, err)
	id := uuid.NewString()
	for _, credential := range credentials {
		shared.minted(t, call{Person: sandbox.Jane, Path: credential + "/mint", AuditID: id})
	}
	for _, credential := range credentials {
		shared.awaitBy(t, credential, "jane", "")
	}
}

func TestAPasswordChangedByHandIsOutOfBandAndBearsItsAuthorsName(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "byhand")
	shared.mint(t, sandbox.Jane, credential)
	shared.awaitBy(t, credential, "jane", "")
	shared.patch(t, credential, aPassword)
	shared.await(t, credential, func(c *v1alpha1.Credential) error {
		if f := finding(c, "OutOfBand"); f == nil || !strings.Contains(f.Message, `"cluster-admin"`) {
			return fmt.Errorf("the findings are %v", c.Status.Findings)
		}
		return nil
	})
	shared.awaitBy(t, credential, "jane", "") // the history stands as it was
	shared.awaitMetric(t, `mintlog_findings{type="OutOfBand"}`)

	shared.mint(t, sandbox.Jane, credential)
	assert.Nil(t, finding(shared.awaitBy(t, credential, "jane", ""), "OutOfBand"), "a mint mends it")
}

// forged is a mint by somebody who has the front proxy's key.
func (h house) forged(credential string) call {
	return call{Config: h.FrontProxy(h.MintAddress(), "jane", "tenant-acme-admin", "system:authenticated"), Path: credential + "/mint"}
}

func TestAnOperationThatBypassedTheLogIsPendingAndThenUnattributedInViewAndMetric(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "forged")
	shared.minted(t, shared.forged(credential))
	c := shared.await(t, credential, func(*v1alpha1.Credential) error { return nil })
	assert.Equal(t, "Pending", c.Status.History[0].Attribution)
	assert.Empty(t, c.Status.History[0].By)

	book := shared.ledger(t, credential)
	for i := range book.Entries { // as if the time for its event had passed
		book.Entries[i].At = book.Entries[i].At.Add(-5 * time.Minute)
	}
	shared.annotate(t, credential, ledger.Annotation, book.Encode())
	c = shared.awaitFinding(t, credential, "Unattributed")
	assert.Equal(t, "Unattributed", c.Status.History[0].Attribution)
	assert.Empty(t, c.Status.History[0].By)
	shared.awaitMetric(t, `mintlog_findings{type="Unattributed"}`)
}

func TestAClientThatGoesAwayInMidMintLeavesNoTraceOrAnUnknownAnswerUnderHerName(t *testing.T) {
	t.Parallel()
	h := takeParts(t)
	credential := h.application(t, "away")
	for attempt := 1; ; attempt++ {
		require.Less(t, attempt, 5, "no mint is done when its client has left")
		if id := uuid.NewString(); h.leavesInMidMint(t, credential, id, time.Duration(attempt)*time.Second) {
			require.Equal(t, id, h.ledger(t, credential).Newest().AuditID)
			break
		}
	}
	assert.Equal(t, "Unknown", h.awaitBy(t, credential, "jane", "").Status.History[0].Response)
}

// leavesInMidMint asks for a mint as jane and goes away while the mint server stands still with the request in its hands, for
// as long as kube-apiserver is given to hand it on. It says whether the mint was done all the same: kube-apiserver may not
// have handed the request on yet.
func (h *partsHouse) leavesInMidMint(t *testing.T, credential, id string, handedOn time.Duration) (done bool) {
	t.Helper()
	h.mint(t, sandbox.Jane, credential) // connections and authorization are warm
	resume := h.hang(t, "mint")
	staying, leave := context.WithCancel(t.Context())
	defer leave()
	left := make(chan error, 1)
	go func() {
		_, err := h.Do(staying, call{Person: sandbox.Jane, Path: credential + "/mint", AuditID: id})
		left <- err
	}()
	h.awaitLogged(t, id, event.RequestReceived)
	time.Sleep(handedOn)
	leave()
	require.ErrorIs(t, <-left, context.Canceled)
	h.awaitLogged(t, id, event.ResponseComplete)
	resume()
	for deadline := time.Now().Add(15 * time.Second); !done && time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		done = h.ledger(t, credential).HasAuditID(id)
	}
	require.NoError(t, h.LayAPI(t.Context())) // a kube-apiserver that looked meanwhile takes it for gone
	return done
}
