package peer

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Link transports frames of calls, answers and events to another replica, in order.
type Link interface {
	registry.Link
	// Version returns the version of the link protocol.
	Version() int
	// Send appends a frame. It never blocks. It reports false if the link is closed and the frame
	// was not sent.
	Send(f *wire.Frame) bool
}

// frames recycles frames. Each one would be allocated otherwise, since a link is an interface.
var frames = sync.Pool{New: func() any { return new(wire.Frame) }}

// Send sends a frame to a member. It reports false if there is no link.
func Send(m *registry.Member, f *wire.Frame) bool {
	link := m.Link.Load()
	if link == nil {
		return false
	}
	return SendOn((*link).(Link), f)
}

// SendOn sends a frame on a certain link. It reports false if that is closed.
func SendOn(link Link, f *wire.Frame) bool {
	out := frames.Get().(*wire.Frame)
	*out = *f
	sent := link.Send(out)
	*out = wire.Frame{}
	frames.Put(out)
	return sent
}
