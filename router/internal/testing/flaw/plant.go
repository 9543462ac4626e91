package flaw

import (
	"sync/atomic"
	"testing"
)

var (
	planted atomic.Uint32
	// reached is true if Is has returned true since the latest call of Plant.
	reached atomic.Bool
)

// Plant switches the defect f on in the whole process, until the test ends or calls [Remove]. It panics in a parallel test.
// The test fails if the defective code never runs, as in a build without the defects.
func Plant(t testing.TB, f Flaw) {
	t.Helper()
	t.Setenv("PLANTED_FLAW", t.Name()) // Setenv refuses parallel tests, which would share the defect.
	reached.Store(false)
	planted.Store(uint32(f))
	t.Cleanup(func() {
		Remove()
		if !reached.Load() {
			t.Error("the code of the planted flaw did not run; only make test-flaws compiles it in")
		}
	})
}

// Remove switches the planted defect off.
func Remove() { planted.Store(uint32(None)) }

// Is reports whether f is the planted defect.
func Is(f Flaw) bool {
	if planted.Load() != uint32(f) {
		return false
	}
	if f != None {
		reached.Store(true)
	}
	return true
}
