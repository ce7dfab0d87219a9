package match

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strings"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// CallerParameter is the query parameter of a commit that holds CallerDigest. kube-apiserver ignores it and logs it.
const CallerParameter = "mintlogCaller"

// CallerDigest identifies the request that the mint server commits. user is the effective user, because the mint server
// never sees an impersonator. The digest is stored in the archive, so its computation must not change.
func CallerDigest(auditID string, operation ledger.Operation, user string) string {
	user = strings.Trim(user, " \t") // HTTP drops outer white space
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s%d:%s%d:%s", len(auditID), auditID, len(operation), operation, len(user), user))
	return hex.EncodeToString(sum[:16])
}

// A Confirmation is what a commit says about a request with its audit ID.
type Confirmation int

const (
	NoDigest      Confirmation = iota // a release before 0.5.0 made the commit
	Confirmed                         // it was made for this user and operation
	Undecided                         // a RequestReceived event names another user, who may have impersonated the caller
	SomebodyElses                     // it was made for another user or operation
)

// Confirm compares a request with the digest in a commit. The caller must have checked that mintlog sent the commit.
func Confirm(commit, request *event.Event) Confirmation {
	_, query, _ := strings.Cut(commit.RequestURI, "?")
	values, _ := url.ParseQuery(query) // it keeps the parts that parse
	operation, _ := request.Operation()
	switch digest := values.Get(CallerParameter); {
	case digest == "":
		return NoDigest
	case digest == CallerDigest(request.AuditID, operation, request.EffectiveUser()):
		return Confirmed
	case request.Stage == event.RequestReceived:
		return Undecided
	}
	return SomebodyElses
}
