package format

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
)

const (
	mysqlSHA2Prefix = "$A$005$" // the rounds, in thousands
	mysqlSHA2Rounds = 5000
	mysqlSHA2Salt   = 20 // characters
)

// mysqlSHA2 is what MySQL's caching_sha2_password stores. MySQL's own salts can have control characters; these are text.
func mysqlSHA2(random io.Reader, _, password string) ([]byte, error) {
	salt := make([]byte, mysqlSHA2Salt)
	if _, err := io.ReadFull(random, salt); err != nil {
		return nil, fmt.Errorf("generate a salt: %w", err)
	}
	for i := range salt {
		salt[i] = crypt64[salt[i]&0x3f]
	}
	return mysqlSHA2Crypt([]byte(password), salt), nil
}

// mysqlSHA2Crypt follows "Unix crypt using SHA-256 and SHA-512" (Ulrich Drepper). Libraries cut the salt to the 16 bytes of
// that specification, and MySQL does not.
func mysqlSHA2Crypt(password, salt []byte) []byte {
	alternate := sha256Of(password, salt, password)
	initial := slices.Concat(password, salt, repeatTo(alternate, len(password)))
	for bits := len(password); bits > 0; bits >>= 1 {
		if bits&1 == 1 {
			initial = append(initial, alternate...)
		} else {
			initial = append(initial, password...)
		}
	}
	sum := sha256Of(initial)
	passwordBytes := repeatTo(sha256Of(bytes.Repeat(password, len(password))), len(password))
	saltBytes := repeatTo(sha256Of(bytes.Repeat(salt, 16+int(sum[0]))), len(salt))
	for round := range mysqlSHA2Rounds {
		sum = sha256CryptRound(round, sum, passwordBytes, saltBytes)
	}
	return slices.Concat([]byte(mysqlSHA2Prefix), salt, sha256CryptEncode(sum))
}

func sha256CryptRound(round int, sum, password, salt []byte) []byte {
	first, last := sum, password
	if round%2 == 1 {
		first, last = password, sum
	}
	if round%3 == 0 {
		salt = nil
	}
	if round%7 == 0 {
		password = nil
	}
	return sha256Of(first, salt, password, last)
}

// sha256CryptEncode writes ten groups of three bytes in the specification's order, and then the last two bytes.
func sha256CryptEncode(sum []byte) (text []byte) {
	digits := func(value uint, count int) {
		for range count {
			text = append(text, crypt64[value&0x3f])
			value >>= 6
		}
	}
	for group := range 10 {
		first := group * 21 % 30
		digits(uint(sum[first])<<16|uint(sum[(first+10)%30])<<8|uint(sum[(first+20)%30]), 4)
	}
	digits(uint(sum[31])<<8|uint(sum[30]), 3)
	return text
}

func sha256Of(parts ...[]byte) []byte {
	sum := sha256.Sum256(slices.Concat(parts...))
	return sum[:]
}

func repeatTo(block []byte, length int) []byte {
	return bytes.Repeat(block, length/len(block)+1)[:length]
}
