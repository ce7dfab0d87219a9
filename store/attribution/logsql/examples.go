package logsql

import (
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/store/attribution"
)

// An Example is a file of deploy/queries.
type Example struct{ Title, Description, Query string }

// DefaultDeadline returns attribution.DefaultDeadline as a LogsQL duration.
func DefaultDeadline() string { return fmt.Sprintf("%gm", attribution.DefaultDeadline.Minutes()) }

// Examples returns the queries for archives that have no change rows.
func Examples() []Example {
	const (
		month  = "_time:30d " + auditRows + ` cluster:in("root-cluster","")` + "\n"
		listed = "uniq by (_time, auditID, objectRef.namespace, objectRef.name, "
		users  = "user_username, impersonatedUser.username"
		asked  = listed + "objectRef.subresource, " + users + ", responseStatus.code, " + attribution.FieldOutcome + ")"
		pod    = `"user_extra.authentication.kubernetes.io/pod-name"`
	)
	ofRequests := func(filter string, pipes ...string) string {
		final := "filter -" + outcome(attribution.DryRun, attribution.Received)
		return slices.Concat(pipeline{month + requests + filter}, withOutcome(), pipeline{final}, pipes).String()
	}
	ofWrites := func(filter string, pipes ...string) string {
		succeeded := "filter " + outcome(attribution.Succeeded) + " " + filter
		return slices.Concat(pipeline{month + writes}, withClass("mintlog"), pipeline{succeeded}, pipes).String()
	}
	one := Scope{Cluster: "root-cluster", Namespace: "tenant-acme", Credential: `postgres-orders\.app`, MintlogNamespace: "mintlog", Deadline: DefaultDeadline()}
	return []Example{
		{"Changes to one credential", "Pairs requests with commits and prints one line per change.", "_time:30d " + Changes(one)},
		{"Mint and revoke requests", "All requests except dry runs, including refused ones.", ofRequests("", asked, newest)},
		{"Requests by one user", "Includes requests in which the user impersonated someone or was impersonated.",
			ofRequests("\n"+`(user_username:="jane" or impersonatedUser.username:="jane")`, asked, newest)},
		{"Impersonated requests", "Requests sent with `--as` or through an impersonating proxy.", ofRequests("\nimpersonatedUser.username:*", asked, newest)},
		{"Refused requests", "Requests that kube-apiserver or the mint server rejected.", ofRequests("", "filter "+outcome(attribution.Refused), asked, newest)},
		{"Requests from pods", "The pod and the token ID of each request that used a pod's ServiceAccount token.",
			ofRequests("\n"+pod+":*", "uniq by (_time, user_username, "+pod+`, "user_extra.authentication.kubernetes.io/credential-id")`, newest)},
		{"Requests per day", "Successful requests, by operation.",
			ofRequests("", "filter "+outcome(attribution.Succeeded), "stats by (_time:1d, objectRef.subresource) count_uniq(auditID) requests", newest)},
		{"Passwords stored by mintlog", "Commits and new accounts. `objectRef.uid` changes when an account is deleted and recreated.",
			ofWrites(isCommit+" "+oneOf(attribution.FieldOrigin, attribution.OriginMintlog), listed+"objectRef.uid, "+attribution.FieldKind+")", newest)},
		{"Last change of each password", "When mintlog or Cozystack last stored each password within the time range, oldest first.",
			ofWrites(isCommit, "stats by (objectRef.namespace, objectRef.name) max(_time) last_change", "sort by (last_change)")},
		{"Direct writes of account Secrets", "Writes and deletions by anyone except mintlog, Cozystack and garbage collection. The kinds `Metadata` and `Migrate` left the password unchanged.",
			ofWrites(oneOf(attribution.FieldOrigin, attribution.OriginUser), listed+"verb, "+users+", "+attribution.FieldKind+")", newest)},
		{"Cozystack writes without a request", "The hours in which Cozystack's API wrote an account Secret more often than users asked it to. `mintlog who` shows those writes.",
			slices.Concat(pipeline{month + "(" + requests + "\nor " + writes + ")"}, withClass("mintlog"), pipeline{
				"filter " + outcome(attribution.Succeeded, attribution.Indeterminate),
				`replace_regexp if (objectRef.resource:=secrets) ("[.]account$", "") at objectRef.name`,
				"stats by (_time:1h, objectRef.namespace, objectRef.name) " + cozystackTotals,
				"math cozystack_writes - cozystack_requests as surplus", "filter surplus:>0", newest,
			}).String()},
	}
}
