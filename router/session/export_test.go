package session

import (
	"sync"
	"testing"
)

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
