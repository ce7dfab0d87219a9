package archive

import (
	"crypto/ed25519"

	"github.com/mintlog/mintlog/store/archive/internal/format"
)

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
