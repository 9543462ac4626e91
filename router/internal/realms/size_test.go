package realms

import (
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

// Every session, even an idle one, allocates the structs that this test measures. If it fails, move rarely used fields behind a
// pointer.
func TestSessionStaysSmall(t *testing.T) {
	t.Parallel()
	const budget = 2500
	size := reflect.TypeFor[dealer.Client]().Size() + reflect.TypeFor[session.Session]().Size() + reflect.TypeFor[broker.Client]().Size()
	if size > budget {
		t.Errorf("the structs of a session have %d bytes, want at most %d", size, budget)
	}
}

// The handler struct must not grow: one more machine word would move it into the allocator's next size class, for every session.
func TestHandlerStaysSmall(t *testing.T) {
	t.Parallel()
	const budget = 96
	if size := reflect.TypeFor[handler]().Size(); size > budget {
		t.Errorf("the handler of a session has %d bytes, want at most %d", size, budget)
	}
}
