package match

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// The query parameters of a commit that hold CallerDigest and SenderDigest. kube-apiserver ignores them and logs them.
const (
	CallerParameter = "mintlogCaller"
	SenderParameter = "mintlogSender"
)

// CallerDigest identifies the request that the mint server commits. user is the effective user, because the mint server
// never sees an impersonator. The digest is stored in the archive, so its computation must not change.
func CallerDigest(auditID string, operation ledger.Operation, user string) string {
	return digest(auditID, string(operation), user)
}

// SenderDigest tells apart two requests that ran as one user, by the rest of what both the mint server and the audit log
// know: the effective user's groups and credential ID, and the last source address. Its computation must not change either.
func SenderDigest(auditID string, effective event.User, addresses []string) string {
	address := ""
	if len(addresses) > 0 {
		address = addresses[len(addresses)-1]
	}
	credential := strings.Join(effective.Extra[credentialIDKey], ",")
	return digest(append([]string{auditID, address, credential}, countedGroups(effective.Groups)...)...)
}

// countedGroups returns the groups that a SenderDigest covers, in a new slice.
func countedGroups(groups []string) (counted []string) {
	for _, group := range groups {
		isDroppedByHTTP := strings.Trim(group, " \t") == ""
		if !isDroppedByHTTP && len(counted) < senderGroups {
			counted = append(counted, group)
		}
	}
	return counted
}

// DropUncountedGroups frees the groups of a request that Confirm does not read.
func DropUncountedGroups(request *event.Event) {
	for _, user := range []*event.User{&request.User, request.ImpersonatedUser} {
		if user == nil || len(user.Groups) <= senderGroups {
			continue
		}
		user.Groups = countedGroups(user.Groups)
		for i, group := range user.Groups {
			user.Groups[i] = strings.Clone(group) // it is a part of the whole list's text
		}
	}
}

func senderDigestOf(request *event.Event) string {
	return SenderDigest(request.AuditID, *cmp.Or(request.ImpersonatedUser, &request.User), request.SourceIPs)
}

const credentialIDKey = "authentication.kubernetes.io/credential-id"

// senderGroups is how many groups count. Ingest keeps only the first 8 KiB of a user's groups.
const senderGroups = 32

func digest(values ...string) string {
	sum := sha256.New()
	for _, value := range values {
		value = strings.Trim(value, " \t") // HTTP drops outer white space
		fmt.Fprintf(sum, "%d:%s", len(value), value)
	}
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

type addressesKey struct{}

// WithAddresses returns a context with the addresses in a request's X-Forwarded-For headers. kube-apiserver adds the last.
func WithAddresses(ctx context.Context, forwardedFor []string) context.Context {
	return context.WithValue(ctx, addressesKey{}, strings.Split(strings.Join(forwardedFor, ","), ","))
}

// Addresses returns what WithAddresses stored.
func Addresses(ctx context.Context) []string {
	addresses, _ := ctx.Value(addressesKey{}).([]string)
	return addresses
}

// EndsWithLoggedAddress reports whether kube-apiserver logs the last of the addresses. It omits one that has an IPv6 zone, and
// the client can choose the one before.
func EndsWithLoggedAddress(addresses []string) bool {
	return len(addresses) > 0 && net.ParseIP(strings.TrimSpace(addresses[len(addresses)-1])) != nil
}

// A Confirmation is what a commit says about a request with its audit ID.
type Confirmation int

const (
	NoDigest      Confirmation = iota // a release before 0.5.0 made the commit
	Confirmed                         // it was made for this user, operation and sender
	OtherSender                       // it was made for this user and operation, but the sender differs or a shipper has dropped its fields
	Undecided                         // a RequestReceived event names another user, who may have impersonated the caller
	SomebodyElses                     // it was made for another user or operation
)

// Confirm compares a request with the digest in a commit. The caller must have checked that mintlog sent the commit.
func Confirm(commit, request *event.Event) Confirmation {
	values := parametersOf(commit)
	operation, _ := request.Operation()
	caller := values.Get(CallerParameter)
	isCaller := caller == CallerDigest(request.AuditID, operation, request.EffectiveUser())
	switch {
	case caller == "":
		return NoDigest
	case isCaller && values.Get(SenderParameter) == senderDigestOf(request):
		return Confirmed
	case isCaller:
		return OtherSender
	case request.Stage == event.RequestReceived:
		return Undecided
	}
	return SomebodyElses
}

// CommittedSender returns the SenderDigest in the URI of a write, or "". It means something only if mintlog sent the write.
func CommittedSender(write *event.Event) string { return parametersOf(write).Get(SenderParameter) }

func parametersOf(e *event.Event) url.Values {
	_, query, _ := strings.Cut(e.RequestURI, "?")
	values, _ := url.ParseQuery(query) // it keeps the parts that parse
	return values
}
