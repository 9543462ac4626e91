//go:build !flaws

package flaw

const built = false

// Is reports whether a flaw is in effect.
func Is(Flaw) bool { return false }

// Set puts a flaw into effect in place of the current one. It reports false if flaws are not compiled in.
func Set(Flaw) bool { return false }
