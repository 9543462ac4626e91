package realms

import (
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// Every session has these structs, also an idle one. Put what few sessions need behind a pointer.
func TestSessionStaysSmall(t *testing.T) {
	t.Parallel()
	const budget = 2500
	size := reflect.TypeFor[dealer.Client]().Size() + reflect.TypeFor[session.Session]().Size() + reflect.TypeFor[broker.Client]().Size()
	if size > budget {
		t.Errorf("the structs of a session have %d bytes, want at most %d", size, budget)
	}
}

// One more word would put each session's handler into the allocator's next size class.
func TestHandlerStaysSmall(t *testing.T) {
	t.Parallel()
	const budget = 96
	if size := reflect.TypeFor[handler]().Size(); size > budget {
		t.Errorf("the handler of a session has %d bytes, want at most %d", size, budget)
	}
}
