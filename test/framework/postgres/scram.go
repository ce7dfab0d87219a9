package postgres

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/xdg-go/scram"
)

// Opens reports whether PostgreSQL would let a password in where SCRAM-SHA-256$<iterations>:<salt>$<StoredKey>:<ServerKey> is
// stored for it.
func Opens(password, stored string) bool {
	parts := strings.FieldsFunc(stored, func(r rune) bool { return r == '$' || r == ':' })
	if len(parts) != 5 || parts[0] != "SCRAM-SHA-256" {
		return false
	}
	iterations, err := strconv.Atoi(parts[1])
	if err != nil {
		return false
	}
	salt, err := base64.StdEncoding.DecodeString(parts[2])
	if err != nil {
		return false
	}
	client, err := scram.SHA256.NewClient("", password, "")
	if err != nil {
		return false
	}
	made, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: string(salt), Iters: iterations})
	return err == nil && base64.StdEncoding.EncodeToString(made.StoredKey) == parts[3]
}
