package session

import (
	"sync"
	"testing"
)

// SoftEvents is how many deferred events a session takes before it slows publishers down.
const SoftEvents = softEventLimit

// HoldEncoders stops all deferred conversion and compression until release is called. The test must not be parallel.
func HoldEncoders(t *testing.T) (release func()) {
	released := make(chan struct{})
	beforeEncoding.Store(new(func() { <-released }))
	release = sync.OnceFunc(func() {
		beforeEncoding.Store(nil)
		close(released)
	})
	t.Cleanup(release)
	return release
}
