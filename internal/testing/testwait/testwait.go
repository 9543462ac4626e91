// Package testwait polls for a condition that a test expects. It works in real time and in the virtual time of testing/synctest.
package testwait

import (
	"testing"
	"time"
)

// Until polls condition every 5 ms until it returns true. After timeout, it fails the test with a message that names what the
// test waited for, such as "one open connection".
func Until(t testing.TB, timeout time.Duration, what string, condition func() bool) {
	t.Helper()
	Poll(t, timeout, 5*time.Millisecond, what, condition)
}

// Poll is like Until, but sleeps for interval between two checks.
func Poll(t testing.TB, timeout, interval time.Duration, what string, condition func() bool) {
	t.Helper()
	if !holdsWithin(timeout, interval, condition) {
		t.Fatalf("waited %v for: %s", timeout, what)
	}
}

// UntilNoError polls check every 5 ms until it returns nil. After timeout, it fails the test with the last error.
func UntilNoError(t testing.TB, timeout time.Duration, check func() error) {
	t.Helper()
	var err error
	succeeds := func() bool {
		err = check()
		return err == nil
	}
	if !holdsWithin(timeout, 5*time.Millisecond, succeeds) {
		t.Fatalf("after %v: %v", timeout, err)
	}
}

func holdsWithin(timeout, interval time.Duration, condition func() bool) bool {
	deadline := time.Now().Add(timeout)
	for !condition() {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(interval)
	}
	return true
}
