// Package peer sends frames to another router.
//
// A member has at most one [Link] in use. Frames on it arrive in the order in which they were sent, or the link
// breaks; then any number of the last ones are lost, and both routers learn of the break. Sending never blocks.
// Backpressure is up to the sender, which asks Member.Full first where it has a choice.
//
// The protocols above rely on that order. The simplest one is here: see [Fences].
package peer

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
)

// Link transports frames of calls, answers and events to another router, in order.
type Link interface {
	registry.Link
	// Version returns the version of the link protocol.
	Version() int
	// Send appends a frame, which it may modify and must not keep. It never blocks. It reports false if the link
	// is closed and the frame was not sent.
	Send(f *wire.Frame) bool
}

// frames recycles frames. Each one would be allocated otherwise, since Link is an interface.
var frames = sync.Pool{New: func() any { return new(wire.Frame) }}

// Send sends a message to a member. It reports false if there is no link. via is the connection that the calling
// goroutine reads, or nil; the frame is written with its next flush.
//
// The type parameter keeps the message off the heap.
func Send[M wire.Message](to *registry.Member, via *backlog.Via, message M) bool {
	link := to.Link.Load()
	if link == nil {
		return false
	}
	return SendOn((*link).(Link), via, message)
}

// SendOn is Send for a certain link.
func SendOn[M wire.Message](link Link, via *backlog.Via, message M) bool {
	f := frames.Get().(*wire.Frame)
	*f = message.Frame()
	f.Via = via
	sent := link.Send(f)
	*f = wire.Frame{}
	frames.Put(f)
	return sent
}
