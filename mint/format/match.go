package format

import (
	"bytes"
	"crypto/subtle"
	"encoding/base64"
	"strconv"
	"strings"

	"golang.org/x/crypto/bcrypt"
)

// Matches reports whether stored is the stored form of password in the named built-in format. Salt and cost are taken from
// stored. An unknown format or a malformed stored form matches no password.
func Matches(name string, stored []byte, username, password string) bool {
	fields := strings.FieldsFunc(string(stored), func(r rune) bool { return r == '$' || r == ':' })
	var parameters Parameters
	var salt []byte
	switch {
	case name == "bcrypt":
		return len(password) <= maxBcrypt && bcrypt.CompareHashAndPassword(stored, []byte(password)) == nil
	case name == "apr1" && len(fields) == 3:
		return subtle.ConstantTimeCompare(stored, []byte(apr1Crypt(password, fields[1]))) == 1
	case name == "mysql.sha2" && len(stored) > len(mysqlSHA2Prefix)+mysqlSHA2Salt:
		return subtle.ConstantTimeCompare(stored, mysqlSHA2Crypt([]byte(password), stored[len(mysqlSHA2Prefix):][:mysqlSHA2Salt])) == 1
	case name == "scram-sha-256" && len(fields) == 5: // a malformed field fails the comparison below
		parameters.Iterations, _ = strconv.Atoi(fields[1])
		salt, _ = base64.StdEncoding.DecodeString(fields[2])
	}
	formatter, err := New(name, parameters)
	if err != nil {
		return false
	}
	expected, err := formatter.Format(bytes.NewReader(salt), username, password)
	return err == nil && subtle.ConstantTimeCompare(stored, expected) == 1
}
