package testrun

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

// Level is the extent of a test run. Each level includes the lower ones.
type Level int

const (
	// Short is the level that contributors run after every change. go test -short selects it.
	Short Level = iota
	// Gate is what each pull request has to pass. It is the level of a plain go test.
	Gate
	// Long is for the nightly run, on an idle machine.
	Long
)

var levelNames = []string{"short", "gate", "long"}

func (l Level) String() string { return levelNames[l] }

// current returns the level of this run. It panics if TEST_LEVEL names none.
func current() Level {
	name := os.Getenv("TEST_LEVEL")
	level := slices.Index(levelNames, name)
	switch {
	case name != "" && level < 0:
		panic(fmt.Sprintf("TEST_LEVEL is %q: write short, gate or long", name))
	case testing.Short():
		return Short
	case name == "":
		return Gate
	}
	return Level(level)
}

// AtLeast reports whether this run includes a level.
func AtLeast(level Level) bool { return current() >= level }

// Need skips the test if the level of this run is lower than level.
func Need(t testing.TB, level Level) {
	t.Helper()
	if !AtLeast(level) {
		t.Skipf("needs LEVEL=%s", level)
	}
}

// ByLevel returns the value for the level of this run.
func ByLevel[T any](short, gate, long T) T { return []T{short, gate, long}[current()] }

// ToolsRequired reports whether a missing tool is a failure. It is if TEST_LEVEL asks for Gate or Long. A plain go test
// may do without tools, since only make provides them.
func ToolsRequired() bool { return os.Getenv("TEST_LEVEL") != "" && AtLeast(Gate) }

// Missing ends a test that lacks a tool. The test fails if [ToolsRequired], and is skipped otherwise.
func Missing(t testing.TB, why any) {
	t.Helper()
	if ToolsRequired() {
		t.Fatal(why)
	} else {
		t.Skip(why)
	}
}
