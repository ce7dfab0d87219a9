package archive

import (
	"crypto/ed25519"

	"github.com/mintlog/mintlog/store/archive/internal/format"
)

// A Seal is what the last row of a batch says of the batch, signed. All rows of one are of one day by UTC, as VictoriaLogs
// forgets them: seals are numbered within a series, and every series is of one day.
type Seal = format.Seal

// Rows are the times of rows in microseconds, and their digests in the same order.
type Rows = format.Rows

// Heads are the newest seals by series.
type Heads = format.Heads

// A Head is the newest seal of a series.
type Head = format.Head

// ErrNewerFormat is returned for a seal or batch that a newer release wrote.
var ErrNewerFormat = format.ErrNewerFormat

// OpenKey reads the key that signs batches from a PEM file, which it makes in a folder that is there.
func OpenKey(path string) (ed25519.PrivateKey, error) {
	return format.OpenKey(path)
}

// EncodePublicKey is a public key as people are given it.
func EncodePublicKey(key ed25519.PublicKey) string {
	return format.EncodePublicKey(key)
}

// ParsePublicKeys reads public keys, separated by white space or commas.
func ParsePublicKeys(text string) ([]ed25519.PublicKey, error) {
	return format.ParsePublicKeys(text)
}
