// Package testrun sets up test binaries.
package testrun

import (
	"flag"
	"strconv"
)

// Parallel sets the default of -parallel, for tests that mostly wait: go test's own default is the
// number of processors. Call it in TestMain. Fuzzing keeps its number of workers.
func Parallel(n int) {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" || f.Name == "test.fuzz" })
	if given {
		return
	}
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err)
	}
}
