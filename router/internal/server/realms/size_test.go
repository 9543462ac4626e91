package realms

import (
	"reflect"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// Every session has these, also an idle one. One more byte would take the allocator's next size class.
// Put what few sessions need behind a pointer.
func TestSessionKeepsItsSizeClasses(t *testing.T) {
	t.Parallel()
	const header = 8 // of objects above 512 bytes
	for typ, most := range map[reflect.Type]uintptr{
		reflect.TypeFor[dealer.Client]():   896 - header,
		reflect.TypeFor[session.Session](): 768 - header,
		reflect.TypeFor[broker.Client]():   352,
	} {
		if typ.Size() > most {
			t.Errorf("%v has %d bytes, want at most %d", typ, typ.Size(), most)
		}
	}
}
