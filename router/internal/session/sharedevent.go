package session

import (
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SharedEvent is an EVENT that several sessions of one serialization get. They share the work of encoding, checking and
// compressing it. It must be used by one goroutine at a time.
type SharedEvent struct {
	transport.Shared
	// checked is true once the event has been scanned for Autobahn|Python. unreadable is then the reason why that library
	// cannot read it, or nil.
	checked    bool
	unreadable error
}

// Set encodes the EVENT m, whose parts must be in the serialization f. e must be empty.
func (e *SharedEvent) Set(f wamp.Format, m *wamp.Message) {
	e.Shared.Set(f, m)
	e.checked = false
}

// checkForAutobahn returns an error if Autobahn|Python would end its session on receiving the event.
func (e *SharedEvent) checkForAutobahn() error {
	if !e.checked {
		e.unreadable = checkForAutobahn(&e.Message)
		e.checked = true
	}
	return e.unreadable
}
