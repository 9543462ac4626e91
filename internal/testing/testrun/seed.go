package testrun

import (
	"os"
	"strconv"
	"testing"
)

// Seed returns the seed of a test that generates its input. It is 1, so that each run has the same verdict,
// unless the environment variable TEST_SEED has another. A test that fails prints the command that repeats it.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if text := os.Getenv("TEST_SEED"); text != "" {
		var err error
		seed, err = strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatalf("TEST_SEED: %v", err)
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay it: make properties TEST_SEED=%d", seed)
		}
	})
	return seed
}
