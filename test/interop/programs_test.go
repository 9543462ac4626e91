package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// scratch is the temporary directory for the files that all tests share.
var scratch string

var (
	routerProgram  = sync.OnceValues(func() (string, error) { return givenOrBuilt("WAMP_ROUTER", "wamp-router") })
	commandProgram = sync.OnceValues(func() (string, error) { return givenOrBuilt("WAMP", "wamp") })
	// goExamples returns the folder with the programs of examples/go.
	goExamples = sync.OnceValues(func() (string, error) { return scratch, goBuild("./examples/go/...") })
)

// givenOrBuilt returns the program that an environment variable names. Without the variable, it builds the program.
func givenOrBuilt(variable, name string) (string, error) {
	if given := os.Getenv(variable); given != "" {
		return given, nil
	}
	return filepath.Join(scratch, name), goBuild("./cmd/" + name)
}

// goBuild builds programs of the main module into scratch. Without debug information, linking takes half the time.
func goBuild(pattern string) error {
	out, err := exec.Command("go", "build", "-C", "../..", "-ldflags=-s -w", "-o", scratch+"/", pattern).CombinedOutput()
	if err != nil {
		return fmt.Errorf("building %s: %w\n%s", pattern, err, out)
	}
	return nil
}

func built(t *testing.T, build func() (string, error)) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
