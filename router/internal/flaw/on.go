//go:build flaws

package flaw

import "sync/atomic"

const built = true

var current atomic.Int32

// Is reports whether a test has planted the defect f.
func Is(f Flaw) bool { return current.Load() == int32(f) }

// Set plants the defect f for the whole process, and replaces the previous one. It returns true, since defects are compiled
// in.
func Set(f Flaw) bool {
	current.Store(int32(f))
	return true
}
