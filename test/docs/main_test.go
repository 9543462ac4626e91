package docs

import (
	"log"
	"os"
	"testing"
)

// TestMain runs the tests in the folder of the pages, so that they name files as the links of a page do.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../docs"); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}
