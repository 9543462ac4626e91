//go:build flaws

package flaw

import "sync/atomic"

const built = true

var current atomic.Int32

// Is reports whether a flaw is in effect.
func Is(f Flaw) bool { return current.Load() == int32(f) }

// Set puts a flaw into effect in place of the current one. It reports false if flaws are not compiled in.
func Set(f Flaw) bool {
	current.Store(int32(f))
	return true
}
