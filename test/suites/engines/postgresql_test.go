package engines_test

import (
	"regexp"
	"strings"
	"testing"
)

func TestPostgreSQLLetsInWhoHasTheNewestPasswordAlone(t *testing.T) {
	proof{
		engine: running.postgresql(), format: "scram-sha-256", username: "Report.Reader",
		shape:  regexp.MustCompile(`^SCRAM-SHA-256\$4096:[+/0-9A-Za-z]{22}==\$[+/0-9A-Za-z]{43}=:[+/0-9A-Za-z]{43}=\z`),
		salted: true, verifier: true,
		mutants: map[string]mutant{
			"a trailing newline": aTrailingNewline, "a hashed newline": aHashedNewline, "no prefix": replaced("SCRAM-SHA-256$", ""),
			"a count of rounds that were not done": replaced("$4096:", "$4097:"), "the same salt": sameSalt,
			"the verifier of the verifier": twice, "its two keys exchanged": of(func(stored string) string {
				head, keys := stored[:strings.LastIndex(stored, "$")+1], stored[strings.LastIndex(stored, "$")+1:]
				storedKey, serverKey, _ := strings.Cut(keys, ":")
				return head + serverKey + ":" + storedKey
			}),
		},
	}.run(t)
}
