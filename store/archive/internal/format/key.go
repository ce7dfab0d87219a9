package format

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// OpenKey reads the key that signs batches from a PEM file, which it makes in a folder that is there.
func OpenKey(path string) (ed25519.PrivateKey, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		text, err = makeKey(path)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s: must be a private key in PEM format", path)
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if key, ok := parsed.(ed25519.PrivateKey); ok {
		return key, nil
	}
	return nil, errors.Join(fmt.Errorf("%s: must be an ed25519 key", path), err)
}

// makeKey writes a new one. Of several processes that do so at once all use the one that was there first.
func makeKey(path string) ([]byte, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	whole, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*") // of mode 0600
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	defer os.Remove(whole.Name())
	err = pem.Encode(whole, &pem.Block{Type: "PRIVATE KEY", Bytes: der})
	if err = errors.Join(err, whole.Sync(), whole.Close()); err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	if err := os.Link(whole.Name(), path); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	return os.ReadFile(path)
}

// EncodePublicKey is a public key as people are given it.
func EncodePublicKey(key ed25519.PublicKey) string { return base64.StdEncoding.EncodeToString(key) }

// ParsePublicKeys reads public keys, separated by white space or commas.
func ParsePublicKeys(text string) ([]ed25519.PublicKey, error) {
	var keys []ed25519.PublicKey
	for _, word := range strings.Fields(strings.ReplaceAll(text, ",", " ")) {
		key, err := base64.StdEncoding.DecodeString(word)
		if err != nil || len(key) != ed25519.PublicKeySize {
			return nil, fmt.Errorf("%q is not a public key: must be 44 characters of base64", word)
		}
		keys = append(keys, key)
	}
	return keys, nil
}
