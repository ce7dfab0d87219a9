package logsql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Scope selects the changes to list. The values are inserted into the query as they are, so they may be Grafana
// variables and must not come from untrusted input.
type Scope struct {
	// Cluster, Namespace, Credential and MintlogNamespace are regular expressions.
	Cluster, Namespace, Credential, MintlogNamespace string
	// Deadline is the attribution deadline as a LogsQL duration.
	Deadline string
}

const auditRows = `_stream:{log_source="audit_log"}`

// newest sorts rows newest first. After a stats or uniq pipe _time is text, whose fractions do not sort correctly.
const newest = "math _time as position | sort by (position desc) | delete position"

var (
	isRequest  = kind(attribution.KindMint, attribution.KindRevoke)
	isCommit   = kind(attribution.KindCommit, attribution.KindCreate)
	byPlatform = oneOf(attribution.FieldOrigin, attribution.OriginMintlog, attribution.OriginCollector) + " " +
		kind(attribution.KindCommit, attribution.KindCreate, attribution.KindDelete, attribution.KindBulkDelete)

	byCozystackPlatform = oneOf(attribution.FieldOrigin, cozystack.OriginController, cozystack.OriginMigration)
	isCozystackCommit   = oneOf(attribution.FieldOrigin, cozystack.OriginAPI) + " " + kind(attribution.KindCommit)
	isCozystackRequest  = isRequest + " " + oneOf("objectRef.apiGroup", attribution.CozystackGroup)
	// cozystackTotals stand in for pairing by time, which LogsQL cannot do. Rows can be duplicated, so they count audit IDs.
	cozystackTotals = "count_uniq(auditID) if (" + isCozystackRequest + " " + outcome(attribution.Succeeded) + ") cozystack_requests,\n    " +
		"count_uniq(auditID) if (" + isCozystackCommit + ") cozystack_writes"
)

// Changes returns a query without a time filter that lists what "mintlog who" lists, newest first, one line each.
func Changes(s Scope) string {
	return slices.Concat(
		// Grafana escapes dots with a backslash, which LogsQL accepts only between backquotes.
		pipeline{
			fmt.Sprintf("%s cluster:~`^(%s)?$` objectRef.namespace:~`^(%s)$`\n(%s\nor %s)", auditRows, s.Cluster, s.Namespace, requests, writes),
			set("credential", "<objectRef.name>", ""),
			`replace_regexp if (objectRef.resource:=secrets) ("[.]account$", "") at credential`,
			fmt.Sprintf("filter verb:=deletecollection or credential:~`^(%s)$`", s.Credential),
			fill("credential", "*", ""),
		},
		withClass(s.MintlogNamespace),
		pipeline{"filter -" + kind(attribution.KindHousekeeping)},
		withActor(), joined(), withoutRequestedCozystackWrites(), described(s.Deadline),
		pipeline{
			"uniq by (_time, auditID, objectRef.namespace, credential, what, who, client)",
			set("_msg", "<objectRef.namespace>/<credential>: <what>, by <who><client>", ""),
			newest,
		},
	).String()
}

// quoteUnusual quotes a field that a client may have chosen to look like other text.
func quoteUnusual(field string) string {
	return set(field, "<q:"+field+">", field+`:~"[^A-Za-z0-9:@._/+*-]"`)
}

// withActor computes attribution.ActorOf as the field who, and describes the client.
func withActor() pipeline {
	p := pipeline{"delete person, person_source, program, address"}
	for _, user := range [][2]string{{"user_", "user."}, {"impersonatedUser.", "impersonatedUser."}} {
		for _, key := range attribution.PersonKeys() {
			field := user[0] + "extra." + key
			p = append(p, fill("person_source", user[1]+"extra."+key, field+":*"), fill("person", "<"+field+">", ""))
		}
	}
	return append(p,
		`extract "[<person>]" from person`,
		`extract_regexp "^(?P<program>[^/]{1,40})" from userAgent`,
		"extract_regexp `\"(?P<address>[^\"]+)\"\\]$` from sourceIPs",
		quoteUnusual("user_username"), quoteUnusual("impersonatedUser.username"), quoteUnusual("person"), quoteUnusual("program"), quoteUnusual("credential"),
		set("who", "<user_username>", ""),
		set("who", "<who>, acting as <impersonatedUser.username>", "impersonatedUser.username:* -impersonatedUser.username:eq_field(user_username)"),
		set("who", "<who> (<person_source>: <person>)", "person:* -person:eq_field(user_username) -person:eq_field(impersonatedUser.username)"),
		set("client", " from <address> with <program>", ""),
	)
}

// joined does the work of attribution.Joiner. It gives each row the totals of the rows that share its audit ID, and
// drops the rows that another one stands for.
func joined() pipeline {
	succeeded, received := outcome(attribution.Succeeded), outcome(attribution.Received)
	ours := isRequest + " " + oneOf("objectRef.apiGroup", event.Group)
	ourCommit := isCommit + " " + oneOf(attribution.FieldOrigin, attribution.OriginMintlog)
	kept := []string{
		"_time", "who", "client", "admitted", "objectRef.apiGroup",
		attribution.FieldAction, attribution.FieldOrigin, attribution.FieldOutcome, attribution.FieldKind,
	}
	return pipeline{
		"copy " + annotation(event.PasswordWrittenAnnotation) + " as admitted",
		"pack_json fields (" + strings.Join(kept, ", ") + ") as event",
		"stats by (_time, auditID, objectRef.namespace, credential) uniq_values(event) event, count() if (" + isRequest + " -" + received + ") finished",
		"unroll by (event)",
		"unpack_json from event",
		"filter " + outcome(attribution.Succeeded, attribution.Indeterminate) + " or " + received + " finished:=0",
		"stats by (auditID, objectRef.namespace, credential) " + strings.Join([]string{
			"uniq_values(event) event",
			"count_uniq(_time) if (" + ours + ") requests",
			"count() if (" + ours + " " + succeeded + ") succeeded",
			"count() if (" + ourCommit + " " + succeeded + ") commits",
			"count() if (" + ourCommit + " " + outcome(attribution.Indeterminate) + ") uncertain",
			"min(_time) if (" + ours + ") first_request",
			"max(_time) if (" + ours + ") last_request",
		}, ",\n    "),
		"unroll by (event)",
		"unpack_json from event",
		"math (first_request - _time) / 1s as early, (_time - last_request) / 1s as late",
		"filter !(" + byPlatform + " -" + succeeded + ")",
		fmt.Sprintf("filter !(%s requests:>0 early:<=%g late:<=%g)", ourCommit, attribution.CommitBefore.Seconds(), attribution.CommitAfter.Seconds()),
	}
}

// withoutRequestedCozystackWrites drops the writes of Cozystack's API from each hour in which an account has as many
// successful requests. It must follow joined.
func withoutRequestedCozystackWrites() pipeline {
	return pipeline{
		"pack_json fields (auditID, event, requests, succeeded, commits, uncertain) as change",
		"stats by (_time:1h, objectRef.namespace, credential) uniq_values(change) change,\n    " + cozystackTotals,
		"unroll by (change)",
		"unpack_json from change",
		"unpack_json from event",
		"math cozystack_writes - cozystack_requests as surplus",
		"filter !(" + isCozystackCommit + " surplus:<=0)",
	}
}

// described computes Change.Describe as the field what, and replaces the names of mintlog's own users.
func described(deadline string) pipeline {
	pending := "!_time:offset " + deadline
	inconclusive := "-" + outcome(attribution.Succeeded)
	settled := inconclusive + " " + oneOf("objectRef.apiGroup", event.Group) + " _time:offset " + deadline
	deleted := kind(attribution.KindDelete) + " "
	p := pipeline{
		fill("what", attribution.DeletedWithOwner, deleted+oneOf(attribution.FieldOrigin, attribution.OriginCollector)),
		fill("what", attribution.DeletedByMintlog, deleted+oneOf(attribution.FieldOrigin, attribution.OriginMintlog)),
		fill("what", attribution.KindDelete.Wording().Done+" (or a dry run)", deleted+`admitted:=""`),
	}
	for _, rule := range attribution.KindRules() {
		if words := rule.Kind.Wording(); words.Done != "" {
			p = append(p, fill("what", words.Done, kind(rule.Kind)))
		}
	}
	p = append(p, set("what", "<what>"+attribution.Perhaps,
		oneOf(attribution.FieldAction, attribution.ActionDeleteUnknown)+" or "+inconclusive+" !("+settled+" commits:>0 requests:=1)"))
	for _, k := range []attribution.Kind{attribution.KindMint, attribution.KindRevoke} {
		p = append(p, set("what", k.Wording().Attempt+" failed", kind(k)+" "+settled+" (succeeded:>0 or commits:=0 uncertain:=0)"))
	}
	return append(p,
		set("client", "", byPlatform+" or "+byCozystackPlatform+" or "+isCozystackCommit),
		set("who", attribution.Platform, byPlatform+" or "+byCozystackPlatform),
		set("who", attribution.Nobody+": check with mintlog who", kind(attribution.KindCommit)),
		set("who", attribution.NotLoggedYet, kind(attribution.KindCommit)+" "+pending),
	)
}
