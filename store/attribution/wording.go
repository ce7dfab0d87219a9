package attribution

import "github.com/mintlog/mintlog/internal/cozystack"

// Phrases that "mintlog who" and the dashboard share.
const (
	Perhaps          = ", perhaps"
	Platform         = "the platform"
	NotLoggedYet     = "not in the log yet"
	Nobody           = "NOBODY IN THE LOG"
	Intrusion        = "treat it as an intrusion"
	DeletedWithOwner = "deleted with its application"
	DeletedByMintlog = "deleted, no longer declared"
)

// A Wording describes a kind of change. Attempt is followed by "refused" or "failed".
type Wording struct{ Done, Attempt string }

var wordings = map[Kind]Wording{
	KindMint:         {"new password", "mint"},
	KindRevoke:       {"revoked", "revoke"},
	KindCommit:       {"new password", "write"},
	KindCreate:       {"new account", "write"},
	KindForeignWrite: {"written, not by mintlog", "write"},
	KindMetadata:     {"written, password unchanged", "write"},
	KindMigrate:      {"migrated, password unchanged", "write"},
	KindDelete:       {"deleted by hand", "delete"},
	KindBulkDelete:   {"deleted by deletecollection", "deletecollection"},

	cozystack.KindPlatformWrite: {"written by Cozystack", "write"},
}

// Wording returns the description of a kind.
func (k Kind) Wording() Wording { return wordings[k] }

// Describe says in a few words what happened.
func (c *Change) Describe() string {
	kind := c.Class.Kind()
	words := kind.Wording()
	switch {
	case kind == KindDelete && c.Class.Origin == OriginCollector:
		words.Done = DeletedWithOwner
	case kind == KindDelete && c.Class.Origin == OriginMintlog:
		words.Done = DeletedByMintlog
	case c.Class.Origin == cozystack.OriginUnrequested:
		words.Done = "written, no request in the log"
	}
	switch c.Effect {
	case EffectRefused:
		return words.Attempt + " refused"
	case EffectFailed:
		return words.Attempt + " failed"
	case EffectUndone:
		return words.Attempt + " undone by a restore"
	case EffectUnknown:
		return words.Done + Perhaps
	}
	return words.Done
}
