// Package queuetest_test tests the send queue of a session on whole routers.
//
// These tests are not in the directory of package session, because go test would then compile each package between session and
// router a second time.
package sendqueue_test

import (
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// softEventLimit is how many events may wait for conversion before a session slows their publishers down.
const softEventLimit = 64

// holdEncoders stops all deferred conversion and compression until release is called. The test must not be parallel.
func holdEncoders(t *testing.T) (release func()) {
	released := make(chan struct{})
	session.BeforeEncoding.Store(new(func() { <-released }))
	release = sync.OnceFunc(func() {
		session.BeforeEncoding.Store(nil)
		close(released)
	})
	t.Cleanup(release)
	return release
}
