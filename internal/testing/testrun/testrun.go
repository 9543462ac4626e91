// Package testrun sets up test binaries, and tells tests how much to run.
//
// make passes its variables LEVEL, FIRST and SEEDS as TEST_LEVEL, TEST_SEED and TEST_SEEDS. Ask for them only while a test
// runs: Go's test cache does not notice a variable that is read before m.Run.
package testrun

import (
	"flag"
	"runtime/debug"
	"slices"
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
	// Run half as many tests at once with the race detector, which makes them use more processor time.
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		n = max(1, n/2)
	}
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err)
	}
}
