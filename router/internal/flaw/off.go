//go:build !flaws

package flaw

const built = false

// Is reports whether a test has planted the given defect. Without the build tag "flaws", it always returns false.
func Is(Flaw) bool { return false }

// Set would plant a defect for a test. Without the build tag "flaws", it does nothing and returns false.
func Set(Flaw) bool { return false }
