// Package ledger is the book that the mint server keeps on each account Secret: what happened to the password, when,
// and under which audit id. It never says who; that is for the audit log, and the caller's digest is there to check
// what the log says.
package ledger

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	jsonv2 "github.com/go-json-experiment/json"
)

// Annotation is the key under which a ledger stands on its account Secret, OriginAnnotation the key of the word for
// where the password came from.
const (
	Annotation       = "credentials.cozystack.io/ledger"
	OriginAnnotation = "credentials.cozystack.io/origin"
)

// MaxEntries is how many entries a ledger keeps; the oldest go.
const MaxEntries = 20

// The join of ledger and audit log relies on these.
const (
	// WriteBudget is how long after the mint server received a request it writes the operation, or gives it up.
	WriteBudget = 10 * time.Second
	// RequestLimit is kube-apiserver's deadline for a request, by its default.
	RequestLimit = time.Minute
	// ClockSkew is how far the clocks of kube-apiservers and mint servers may lie apart.
	ClockSkew = 5 * time.Second

	// memory is how long after an entry its event in the log could be taken for that of a later one under the same audit
	// id. The request may have been committed at once, by a clock that is behind, and end without an answer at its
	// deadline; then it fits what is written within the budget after that, by a clock that is ahead.
	memory = ClockSkew + RequestLimit + WriteBudget + ClockSkew
)

// An Operation is what changes a password.
type Operation string

const (
	// Create is the platform's seeding of a new account with random bytes that nobody saw.
	Create Operation = "Create"
	// Migrate is the platform's taking over of a password that existed before.
	Migrate Operation = "Migrate"
	// Mint is a request for a new password, answered once with its plaintext.
	Mint Operation = "Mint"
	// Revoke is a Mint whose plaintext was thrown away.
	Revoke Operation = "Revoke"
)

// ByPlatform reports whether the operation is the platform's own doing and so has no audit event.
func (o Operation) ByPlatform() bool { return o == Create || o == Migrate }

func (o Operation) known() bool {
	return o == Create || o == Migrate || o == Mint || o == Revoke
}

// Where a password came from, as OriginAnnotation and the credential view say it.
const (
	OriginNotIssued = "NotIssued"
	OriginMigrated  = "Migrated"
	OriginMinted    = "Minted"
	OriginRevoked   = "Revoked"
)

// Origin is where a password came from.
func (o Operation) Origin() string {
	switch o {
	case Mint:
		return OriginMinted
	case Revoke:
		return OriginRevoked
	case Migrate:
		return OriginMigrated
	default:
		return OriginNotIssued
	}
}

// An Entry is one operation that took effect.
type Entry struct {
	ID        string    `json:"id"`       // 128 random bits in hex
	Revision  int64     `json:"revision"` // one more than the entry before; the first is 1
	Operation Operation `json:"operation"`
	At        time.Time `json:"at"`                // the mint server's clock before its write, UTC, microseconds
	AuditID   string    `json:"auditID,omitempty"` // absent on Create and Migrate
	Caller    string    `json:"caller,omitempty"`  // Ledger.CallerDigest of who asked; absent on Create and Migrate
	Sender    string    `json:"sender,omitempty"`  // a digest of the caller's groups, credential ID and address; absent before 0.5.0
	Logged    bool      `json:"logged,omitempty"`  // the audit log had the request, by that caller, before the write
	Stored    string    `json:"stored,omitempty"`  // Ledger.StoredDigest of the password; on the newest entry only
	Format    string    `json:"format,omitempty"`  // how that password is stored; on the newest entry only
	After     Version   `json:"after,omitzero"`    // what its write replaced, zero if nothing; on the newest entry only
}

// A Version is one state of an account Secret. Each later one of the same UID holds the password of the entry that was
// written after it, until another entry comes: by that an engine's word can be held against the ledger.
type Version struct {
	UID             string `json:"uid"`
	ResourceVersion string `json:"resourceVersion"`
}

// A Ledger holds the newest MaxEntries operations of one account, newest first.
type Ledger struct {
	// Account is 128 random bits in hex, drawn at the first write: the salt of the digests, and what tells this
	// account from another of the same name.
	Account string  `json:"account"`
	Entries []Entry `json:"entries"`
}

// ErrBroken is returned by Parse for an annotation that is no ledger.
var ErrBroken = errors.New("broken ledger")

// ErrNewerVersion is returned by Parse, together with ErrBroken, for a ledger that must not be overwritten.
var ErrNewerVersion = errors.New("it was written by a newer release of mintlog")

// formatVersion is the stored format that a ledger without a "version" field has.
const formatVersion = 2

// Parse reads a ledger annotation. Every error wraps ErrBroken and quotes nothing of the annotation. Fields that a later
// version may add are passed over.
func Parse(annotation string) (Ledger, error) {
	type versioned struct {
		Ledger
		Version int `json:"version"`
	}
	var stored versioned
	err := jsonv2.Unmarshal([]byte(annotation), &stored, jsonv2.RejectUnknownMembers(true))
	if err != nil { // that decoder is faster, but accepts only what this release writes
		stored = versioned{}
		err = json.Unmarshal([]byte(annotation), &stored)
	}
	if err != nil { // a newer format may have changed any other field
		_ = json.Unmarshal([]byte(annotation), &struct{ Version *int }{&stored.Version})
	}
	if stored.Version > formatVersion {
		return Ledger{}, fmt.Errorf("%w: %w", ErrBroken, ErrNewerVersion)
	}
	l := stored.Ledger
	if err != nil {
		return Ledger{}, fmt.Errorf("%w: it is not the JSON of a ledger", ErrBroken)
	}
	if err := l.check(); err != nil {
		return Ledger{}, fmt.Errorf("%w: %w", ErrBroken, err)
	}
	return l, nil
}

func (l Ledger) check() error {
	if !isRandom(l.Account) {
		return errors.New("account is not 128 bits in hex")
	}
	if len(l.Entries) == 0 || len(l.Entries) > MaxEntries {
		return fmt.Errorf("it has %d entries, not 1 to %d", len(l.Entries), MaxEntries)
	}
	for i, e := range l.Entries {
		if err := e.check(i == 0); err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
		if i > 0 && e.Revision != l.Entries[i-1].Revision-1 {
			return fmt.Errorf("entry %d: its revision does not precede the one above", i)
		}
	}
	return nil
}

func (e Entry) check(newest bool) error {
	switch {
	case !isRandom(e.ID):
		return errors.New("id is not 128 bits in hex")
	case e.Revision < 1:
		return errors.New("revision is below 1")
	case !e.Operation.known():
		return errors.New("operation is unknown")
	case e.At.IsZero():
		return errors.New("at is missing")
	case e.Operation.ByPlatform() != (e.AuditID == ""), e.Operation.ByPlatform() != (e.Caller == ""):
		return errors.New("auditID and caller must be set on requested operations, and only on those")
	case newest != (e.Stored != ""):
		return errors.New("stored must be set on the newest entry, and only on that")
	}
	return nil
}

func isRandom(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == 16
}

// NewID draws 128 bits from random and returns them in hex.
func NewID(random io.Reader) (string, error) {
	var b [16]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", fmt.Errorf("draw an id: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}

// Encode is the annotation that Parse reads.
func (l Ledger) Encode() string {
	b, err := json.Marshal(l)
	if err != nil {
		panic(err) // strings, numbers and times of this century always marshal
	}
	return string(b)
}

// Newest is the entry of the last operation, the zero Entry if there is none.
func (l Ledger) Newest() Entry {
	if len(l.Entries) == 0 {
		return Entry{}
	}
	return l.Entries[0]
}

// Oldest is the last entry that is kept, the zero Entry if there is none.
func (l Ledger) Oldest() Entry {
	if len(l.Entries) == 0 {
		return Entry{}
	}
	return l.Entries[len(l.Entries)-1]
}

// HasAuditID reports whether an entry kept bears the audit id.
func (l Ledger) HasAuditID(id string) bool {
	for _, e := range l.Entries {
		if e.AuditID == id {
			return true
		}
	}
	return false
}

// RetryAfter is how long an account must wait until one more requested operation may be written, 0 if it need not: a full
// ledger forgets its oldest audit id then, and a client could use it again while the log's event of it still fits.
func (l Ledger) RetryAfter(now time.Time) time.Duration {
	if len(l.Entries) < MaxEntries {
		return 0
	}
	oldest := l.Oldest()
	if oldest.AuditID == "" || oldest.At.After(now.Add(ClockSkew)) { // a clock that was wrong locks nobody out
		return 0
	}
	return max(0, oldest.At.Add(memory).Sub(now))
}

// Append returns the ledger with e on top: its revision set, what the others say of their passwords taken away, and at most
// MaxEntries kept. After the largest revision that there is, a ledger begins again. l is left as it was.
func (l Ledger) Append(e Entry) Ledger {
	if l.Newest().Revision == math.MaxInt64 {
		l.Entries = nil
	}
	e.Revision = l.Newest().Revision + 1
	e.At = e.At.UTC().Truncate(time.Microsecond)
	entries := append([]Entry{e}, l.Entries...)
	entries = entries[:min(len(entries), MaxEntries)]
	for i := range entries[1:] {
		entries[i+1].Stored, entries[i+1].Format, entries[i+1].After = "", "", Version{}
	}
	return Ledger{Account: l.Account, Entries: entries}
}

// CallerDigest commits to the effective user of the request that bore the audit id, as the mint server sees the name:
// HTTP takes outer white space off on the way.
func (l Ledger) CallerDigest(auditID, username string) string {
	return digest("caller", l.Account, auditID, strings.Trim(username, " \t"))
}

// Confirms reports whether username is who asked for the entry.
func (l Ledger) Confirms(e Entry, username string) bool {
	return !e.Operation.ByPlatform() && l.CallerDigest(e.AuditID, username) == e.Caller
}

// StoredDigest commits to the stored form of a password.
func (l Ledger) StoredDigest(auditID string, stored []byte) string {
	return digest("stored", l.Account, auditID, string(stored))
}

// digest is SHA-256 over its parts, each behind its length, so that no two lists of parts look alike.
func digest(parts ...string) string {
	text := make([]byte, 0, 256)
	for _, p := range parts {
		text = append(strconv.AppendInt(text, int64(len(p)), 10), ':')
		text = append(text, p...)
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}
