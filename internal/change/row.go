package change

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	// Source is the value of the stream label log_source.
	Source = "mintlog_change"
	// Version is the format of a row.
	Version = "1"

	maxValue = 512 // bytes of a value that a client can choose
)

// signedFields are what a signature covers. Other fields, such as those that a proxy adds, are ignored. None has the name
// and value of a field of the raw rows, so a query for those finds no change rows even without a stream filter.
var signedFields = []string{
	"_time", "_msg", "log_source", "version", "cluster", "change_id", "revision", "namespace", "credential", "operation", "kind", "effect",
	"user", "effective_user", "person", "address", "program", "token", "pod", "audit_id",
}

// A Row is a change as VictoriaLogs stores it. An empty value is an absent one.
type Row map[string]string

// Conclusive reports whether an event is a change whose row no other event can alter.
func Conclusive(c attribution.Class) bool {
	kind := c.Kind()
	return c.Outcome == attribution.Succeeded && kind != "" && c.Origin != cozystack.OriginUnrequested &&
		kind != attribution.KindCommit && kind != attribution.KindCreate && kind != attribution.KindHousekeeping
}

// First returns the first revision of a change's row.
func First(cluster string, c *attribution.Change) Row {
	return render(cluster, c, changeID(cluster, &c.Event), 1)
}

// changeID is the same for all events of one HTTP request. The audit ID alone is not enough, because clients choose it.
func changeID(cluster string, e *event.Event) string {
	namespace, credential := e.Account()
	sum := hash(cluster, namespace, credential, e.AuditID, e.User.Username, strconv.FormatBool(e.IsWrite()), timeOf(e))
	return hex.EncodeToString(sum[:12])
}

func timeOf(e *event.Event) string {
	return e.RequestReceivedTimestamp.UTC().Truncate(time.Microsecond).Format(time.RFC3339Nano)
}

func render(cluster string, c *attribution.Change, id string, revision int) Row {
	e, what, effect := &c.Event, c.Describe(), c.Effect
	switch alone := attribution.NewChange(c.Record); {
	case alone.MayBeDryRun(): // only a write at any later time tells, and a row depends on nearby events alone
		what, effect = alone.Describe()+" (or a dry run)", attribution.EffectUnknown
	case c.Effect == attribution.EffectDryRun:
		what = c.Class.Kind().Wording().Attempt + " was a dry run"
	}
	namespace, credential := e.Account()
	r := Row{
		"_time": timeOf(e), "log_source": Source, "version": Version, "cluster": cluster, "change_id": id, "revision": strconv.Itoa(revision),
		"namespace": limit(namespace), "credential": limit(cmp.Or(credential, "*")), "audit_id": limit(e.AuditID),
		"operation": strings.ToLower(c.What()), "kind": string(c.Class.Kind()), "effect": string(effect),
	}
	by := r.addSender(c)
	r["_msg"] = word(r["namespace"]) + "/" + word(r["credential"]) + ": " + what + ", by " + by
	if revision > 1 {
		r["_msg"] = "Correction: " + r["_msg"]
	}
	return r
}

// addSender sets the fields that say who made the change, and returns the same as text.
func (r Row) addSender(c *attribution.Change) string {
	if c.Class.Kind() == attribution.KindCommit { // its event names only the API server that wrote
		if c.InGap {
			return attribution.Nobody + ": the request may be missing"
		}
		return attribution.Nobody + ": " + attribution.Intrusion
	}
	e := &c.Event
	actor := attribution.ActorOf(e)
	program, _, _ := strings.Cut(e.UserAgent, "/")
	r["user"], r["effective_user"], r["person"] = limit(actor.User), limit(e.EffectiveUser()), limit(actor.Person)
	r["address"], r["program"] = limit(attribution.Address(e)), limit(program)
	r["token"], r["pod"] = limit(attribution.TokenID(e)), limit(attribution.Authentication(e, "pod-name"))
	if c.ByPlatform() {
		return attribution.Platform
	}
	text := word(r["user"])
	if actor.ActingAs != "" {
		text += ", acting as " + word(r["effective_user"])
	}
	if actor.Person != "" {
		text += " (" + actor.PersonSource + ": " + word(r["person"]) + ")"
	}
	return text + " from " + word(r["address"]) + " with " + word(r["program"])
}

func limit(value string) string {
	if len(value) > maxValue {
		value = value[:maxValue] + "…"
	}
	return strings.ToValidUTF8(value, "\ufffd")
}

var plainWord = regexp.MustCompile(`^[A-Za-z0-9:@._/+*-]+$`)

// word quotes a name that could pass for other text: one with spaces, line breaks or look-alike letters.
func word(name string) string {
	if plainWord.MatchString(name) {
		return name
	}
	return strconv.QuoteToASCII(name)
}

// Identity tells the revisions of all changes apart.
func Identity(changeID, revision string) string { return changeID + "/" + revision }

// Time is when kube-apiserver received the request. It is zero if the row has no valid time.
func (r Row) Time() time.Time {
	at, _ := time.Parse(time.RFC3339Nano, r["_time"])
	return at.UTC()
}

// Sign adds the public key and the signature.
func (r Row) Sign(key ed25519.PrivateKey) {
	digest := r.digest()
	r["key"] = base64.StdEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
	r["signature"] = base64.StdEncoding.EncodeToString(ed25519.Sign(key, signedText(digest)))
}

// signedText cannot be read as a seal, which the same key signs.
func signedText(digest [sha256.Size]byte) []byte { return append([]byte(Source+":"), digest[:]...) }

func (r Row) digest() [sha256.Size]byte {
	values := make([]string, len(signedFields))
	for i, name := range signedFields {
		if values[i] = r[name]; name == "_time" {
			values[i] = r.Time().Format(time.RFC3339Nano)
		}
	}
	return hash(values...)
}

func hash(values ...string) [sha256.Size]byte {
	text := make([]byte, 0, 1024)
	for _, value := range values {
		text = append(append(strconv.AppendInt(text, int64(len(value)), 10), ':'), value...)
	}
	return sha256.Sum256(text)
}
