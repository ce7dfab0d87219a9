package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBareNameAdvice(t *testing.T) {
	for _, name := range []string{"jane", "maria.lopez"} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, "who "+name+" --log LOGS", patch+"\n")
			require.ErrorContains(t, err, "has no credential "+name)
			assert.Contains(t, out, "use secret/"+name+". To ask about a user, use --by "+name+".")
		})
	}
}
