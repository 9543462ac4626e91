package docs

import (
	"log"
	"os"
	"testing"
)

// TestMain changes to the docs directory, so that the tests use the same relative paths as the manual's links.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../docs"); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}
