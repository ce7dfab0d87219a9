// Package layout checks the rules about imports, ARCHITECTURE.md and the Dockerfiles.
package layout

import (
	"log"
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
