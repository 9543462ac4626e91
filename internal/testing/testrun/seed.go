package testrun

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Seed returns the seed of a test that generates its input. It is 1, so that each run has the same result, unless TEST_SEED sets another
// seed. A test that fails prints the command that repeats it.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := number(t, "TEST_SEED", 1)
	ReplayOnFailure(t, seed)
	return seed
}

// Seeds returns consecutive seeds, starting at TEST_SEED or 1. The arguments are their number at each level, which
// TEST_SEEDS overrides. If that number is 0, the test is skipped.
func Seeds(t testing.TB, short, gate, long uint64) []uint64 {
	t.Helper()
	first := number(t, "TEST_SEED", 1)
	seeds := make([]uint64, number(t, "TEST_SEEDS", ByLevel(short, gate, long)))
	if len(seeds) == 0 {
		t.Skipf("has no seeds at LEVEL=%s", current())
	}
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	t.Logf("%d seeds from %d", len(seeds), first)
	return seeds
}

// ReplayOnFailure prints the command that repeats a seed, if the test fails.
func ReplayOnFailure(t testing.TB, seed uint64) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(Replay(t, seed))
		}
	})
}

// Replay returns the make command that repeats a test of the main module with one seed. TEST_TARGET, if set, names the make target to use
// instead of test.
func Replay(t testing.TB, seed uint64) string {
	target := os.Getenv("TEST_TARGET")
	if target == "" {
		target = "test PKG=./" + packageDir()
	}
	test, _, _ := strings.Cut(t.Name(), "/")
	return fmt.Sprintf("replay it: make %s RUN='^%s$' LEVEL=%s FIRST=%d SEEDS=1", target, test, current(), seed)
}

// packageDir returns the working directory relative to its module, or the pattern of all packages if that is unknown.
func packageDir() string {
	dir, err := os.Getwd()
	for below := ""; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return below
		}
		below = path.Join(filepath.Base(dir), below)
	}
	return "..."
}

// number returns the positive number in an environment variable, or fallback if that is empty.
func number(t testing.TB, variable string, fallback uint64) uint64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		t.Fatalf("%s is %q, want a positive integer", variable, text)
	}
	return n
}
