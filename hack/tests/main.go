// Command tests summarizes the results of make test, and repeats new and changed tests for make test-repeat.
//
//	tests summary FILE...
//	tests repeat -since COMMIT [-count 30] [-within 4m] [-seed 1] [-run PATTERN] [-exclude DIR,...] [PACKAGE...]
//
// Both run in the root of the repository. Each FILE has the output of go test -json.
package main

import (
	"errors"
	"fmt"
	"os"
)

// errTestsFailed means that the printed report names failed tests.
var errTestsFailed = errors.New("tests failed")

func main() {
	err := errors.New("usage: tests summary FILE... | tests repeat -since COMMIT [FLAGS] [PACKAGE...]")
	if len(os.Args) > 1 && os.Args[1] == "summary" {
		err = summaryCommand(os.Args[2:])
	}
	if len(os.Args) > 1 && os.Args[1] == "repeat" {
		err = repeatCommand(os.Args[2:])
	}
	if err == nil {
		return
	}
	if !errors.Is(err, errTestsFailed) {
		fmt.Fprintln(os.Stderr, "tests:", err)
	}
	os.Exit(1)
}
